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
import { empty, load, noResults, notice } from '../ui/states.js';
import { filterForm, filterOf } from './filters.js';
import { momentHint, resolveMoment } from './moment.js';
import { transactionRow } from './transaction.js';
import { undoDeletions } from './undo.js';

/** @import { Context, View } from '../frame/pages.js' */
/** @import { Filter } from './filters.js' */
/** @typedef {{signal: AbortSignal, writable: boolean, filter: Filter, reload: () => void}} Listing What the rows of a list share. */

const pageSize = { transactions: 100, limit: 1000 };

/**
 * @param {Context} context
 * @returns {View}
 */
export function open(context) {
  const title = h('h1', {}, 'History');
  if (!context.ensemble.history) {
    const how = ['Start the console with ', h('code', {}, '--from'), ' and a server’s zoo.cfg or data directory. This page then shows who changed a znode and lets you view and restore previous values and deleted znodes.'];
    const why = context.lacksToken
      ? empty('history', 'History needs the token', 'Open the login link that the console printed or logged at startup.')
      : empty('history', 'The console has no files to read', how);
    return { element: h('div', { class: 'page' }, h('header', {}, title), why) };
  }

  const next = latest(context.signal);
  const filters = filterForm();
  const tools = h('div', { class: 'tools' });
  const body = h('div', { class: 'stack' });

  /** @param {Filter} filter */
  function list(filter) {
    const signal = next();
    load(body, signal, () => changes({ signal, writable: context.writable, filter, reload: () => list(filter) }), 'Reading the logs…');
  }

  return {
    element: h('div', { class: 'page' }, h('header', {}, title, tools), filters.element, body),
    show(address) {
      const filter = filterOf(address);
      filters.show(filter);
      fill(tools,
        button('View as of…', () => chooseMoment(filter.path), { icon: 'history' }),
        context.writable && button('Undo deletions', () => undoDeletions(filter), { icon: 'undo' }));
      list(filter);
    },
  };
}

/**
 * Returns the newest transactions, and a button for older ones.
 * @param {Listing} listing
 */
async function changes(listing) {
  const { signal, filter } = listing;
  const list = h('ul', { class: 'changes' });
  const warnings = h('div', { class: 'stack' });
  const none = h('div');
  const footer = h('footer', { class: 'row' });
  const warned = new Set();
  let authorsHint = '';

  /** @param {string | undefined} until */
  async function more(until) {
    const page = await call('get', '/api/v1/history', { query: { ...filter, until, ...pageSize }, signal });
    for (const steps of Map.groupBy(page.changes, ({ zxid }) => zxid).values()) {
      if (steps[0]) list.append(transactionRow(listing, steps[0], steps));
    }
    for (const warning of page.warnings) {
      if (warning !== page.unknownAuthors) warned.add(warning);
    }
    fill(warnings, [...warned].map((warning) => notice('warning', sentence(warning))));
    // A filter by author cannot find the changes of unknown ones.
    const matters = filter.author || page.changes.some(({ session, user, address, loginAddress }) => session && !user && !address && !loginAddress);
    if (page.unknownAuthors && matters) authorsHint = sentence(page.unknownAuthors);
    const gaps = [page.older && 'The newest changes have none that you can read. There are older ones.', warned.size > 0 && 'See the warnings above.', filter.author && authorsHint];
    fill(none, list.children.length === 0 && noResults('history', 'No changes', 'No changes that you can read match the filters.', gaps));
    const older = button('Show older changes', () => {
      older.disabled = true;
      more(page.older).catch((error) => {
        older.disabled = false;
        fill(footer, older, describe(error).text);
      });
    });
    fill(footer, page.older && older, authorsHint && h('p', { class: 'hint' }, authorsHint)).hidden = !page.older && !authorsHint;
  }

  await more(filter.until);
  return [warnings, card('Changes', h('span', { class: 'muted' }, 'Newest first'), none, list, footer)];
}

/** @param {string} path */
function chooseMoment(path) {
  const moment = textInput({ required: true, placeholder: '1h' });

  /** @param {AbortSignal} signal */
  async function run(signal) {
    // An age would drift while the user browses, so the address gets its zxid.
    const { moment: resolved, text } = await resolveMoment(moment.value, signal);
    const at = resolved || 'now';
    const root = await call('get', '/api/v1/znode', { query: { path: '/', at }, signal }).catch((error) => {
      if (!hasCode(error, 'NoAuth')) throw error;
    });
    const view = async () => go(addressOf('tree', path, { at: root?.at?.zxid ?? at }));
    if (!root?.warnings) return view();
    return {
      content: [h('p', {}, `You asked for ${text}.`), root.warnings.map((warning) => notice('warning', sentence(warning)))].flat(),
      action: { label: 'View anyway', run: view },
    };
  }

  openDialog(`View ${path} as it was`, { content: field('Point in time', moment, momentHint), action: { label: 'View', run } });
}
