// SPDX-License-Identifier: Apache-2.0

// The History page: who changed a subtree and when. Its address holds the path and the filters.

import { call } from '../api/client.js';
import { describe, hasCode } from '../api/failure.js';
import { addressOf, go } from '../frame/address.js';
import { fill, h } from '../lib/dom.js';
import { sentence } from '../lib/format.js';
import { latest } from '../lib/tasks.js';
import { button, card, field, textInput } from '../ui/controls.js';
import { openDialog } from '../ui/dialog.js';
import { empty, load, notice } from '../ui/states.js';
import { changeItem } from './change.js';
import { momentHint, momentOf } from './moment.js';
import { undoDeletions } from './undo.js';

/** @import { Context, View } from '../frame/pages.js' */
/** @typedef {{path: string, since?: string, until?: string, session?: string}} Filter */

/**
 * @param {Context} context
 * @returns {View}
 */
export function open(context) {
  const title = h('h1', {}, 'History');
  if (!context.ensemble.history) {
    const how = ['Start the console with ', h('code', {}, '--from'), ' and a server’s zoo.cfg or data directory. This page then shows who changed a znode, what it was at any moment, and brings back what was deleted.'];
    return { element: h('div', { class: 'page' }, h('header', {}, title), empty('history', 'The console has no files to read', how)) };
  }

  const next = latest(context.signal);
  const path = textInput({ required: true, pattern: '/.*', title: 'A path begins with a slash.' });
  const since = textInput({ placeholder: 'the beginning', title: momentHint });
  const until = textInput({ placeholder: 'now', title: momentHint });
  const session = textInput({ placeholder: 'any' });
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    go(addressOf('history', path.value, { since: momentOf(since.value), until: momentOf(until.value), session: session.value.trim() }));
  };
  const tools = h('div', { class: 'tools' });
  const body = h('div', { class: 'stack' });

  return {
    element: h('div', { class: 'page' },
      h('header', {}, title, tools),
      h('form', { class: 'filters', onsubmit }, field('Subtree', path), field('Since', since), field('Until', until), field('Session', session), h('button', { class: 'button primary' }, 'Show')),
      body),
    show(address) {
      const [from, to, by] = ['since', 'until', 'session'].map((name) => address.query.get(name) || undefined);
      [path.value, since.value, until.value, session.value] = [address.path, from ?? '', to ?? '', by ?? ''];
      const filter = { path: address.path, since: from, until: to, session: by };
      const signal = next();
      fill(tools,
        button('View at a moment', () => chooseMoment(filter.path), { icon: 'history' }),
        context.writable && button('Undo deletions', () => undoDeletions(filter), { icon: 'undo' }));
      load(body, signal, () => changes({ ...context, signal }, filter), 'Reading the logs…');
    },
  };
}

/**
 * Returns the newest changes, and a button for older ones.
 * @param {Context} context
 * @param {Filter} filter
 */
async function changes(context, filter) {
  const { signal } = context;
  const list = h('ul', { class: 'changes' });
  const warnings = h('div', { class: 'stack' });
  const footer = h('footer', { class: 'row' });
  const warned = new Set();

  /** @param {string | undefined} until */
  async function more(until) {
    const page = await call('get', '/api/v1/history', { query: { ...filter, until }, signal });
    list.append(...page.changes.map((change) => changeItem(context, change, filter.path)));
    fill(warnings, [...page.warnings.reduce((all, warning) => all.add(warning), warned)].map((warning) => notice('warning', sentence(warning))));
    const older = button('Show older changes', () => {
      older.disabled = true;
      more(page.older).catch((error) => {
        older.disabled = false;
        fill(footer, older, describe(error).text);
      });
    });
    fill(footer, page.older && older).hidden = !page.older;
  }

  await more(filter.until);
  const none = list.children.length === 0 && empty('history', 'No changes', 'The logs have no change in this range that you may read.');
  return [warnings, card('Changes', h('span', { class: 'muted' }, 'The newest first'), none || list, footer)];
}

/** @param {string} path */
function chooseMoment(path) {
  const moment = textInput({ required: true, placeholder: '1h' });

  /** @param {AbortSignal} signal */
  async function run(signal) {
    // An age would drift while the user browses, so the address gets its zxid.
    const at = momentOf(moment.value);
    const root = await call('get', '/api/v1/znode', { query: { path: '/', at }, signal }).catch((error) => {
      if (!hasCode(error, 'NoAuth')) throw error;
    });
    go(addressOf('tree', path, { at: root?.at?.zxid ?? at }));
  }

  openDialog(`View ${path} as it was`, { content: field('Moment', moment, momentHint), action: { label: 'View', run } });
}
