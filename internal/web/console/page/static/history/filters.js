// SPDX-License-Identifier: Apache-2.0

// What the list shows. The page's address holds it, and a form changes it.

import { addressOf, go } from '../frame/address.js';
import { fill, h } from '../lib/dom.js';
import { field, iconButton, select, textInput } from '../ui/controls.js';
import { endOfRange, momentHint } from './moment.js';

/** @import { Address } from '../frame/address.js' */
/** @import { Change } from './change.js' */
/** @typedef {{path: string, since?: string, until?: string, session?: string, author?: string, op: Change['op'][], hide: string[]}} Filter */

const kinds = { '': 'All', create: 'Created', setData: 'Changed value', setACL: 'New ACL', delete: 'Deleted' };

/**
 * @param {Address} address
 * @returns {Filter}
 */
export function filterOf({ path, query }) {
  const [since, until, session, author] = ['since', 'until', 'session', 'author'].map((name) => query.get(name) || undefined);
  return { path, since, until, session, author, op: /** @type {Filter['op']} */ (query.getAll('op')), hide: query.getAll('hide') };
}

/**
 * Returns the address of the list with some filters replaced.
 * @param {Filter} filter
 * @param {Partial<Filter>} replaced
 */
export function addressWith(filter, replaced) {
  const { path, ...query } = { ...filter, ...replaced };
  return addressOf('history', path, query);
}

export function filterForm() {
  const aPath = { pattern: '/.*', title: 'Paths must start with a slash.' };
  const path = textInput({ required: true, ...aPath });
  const hide = textInput({ placeholder: 'nothing', ...aPath });
  const kind = select(kinds, '');
  const author = textInput({ placeholder: 'anybody', title: 'Part of a login, username, address or session ID, or all of one in double quotes.' });
  const since = textInput({ placeholder: 'the beginning', title: momentHint });
  const until = textInput({ placeholder: 'now', title: momentHint });
  const chips = h('ul', { class: 'chips', 'aria-label': 'More filters' });
  /** @type {Filter} */
  let shown = { path: '/', op: [], hide: [] };

  /** @param {Event} event */
  function onsubmit(event) {
    event.preventDefault();
    go(addressWith(shown, {
      path: path.value,
      hide: [...new Set([...shown.hide, hide.value.replace(/(?<=.)\/$/, '')])],
      op: /** @type {Filter['op']} */ ([kind.value]),
      author: author.value.trim(),
      since: since.value.trim(),
      until: endOfRange(until.value),
    }));
  }

  /**
   * @param {string} label
   * @param {string} text
   * @param {Partial<Filter>} without
   */
  function chip(label, text, without) {
    const remove = iconButton('close', `Remove the filter for ${text}`, () => go(addressWith(shown, without)));
    return h('li', {}, h('span', {}, h('span', { class: 'muted' }, `${label} `), h('span', { class: 'path' }, text)), remove);
  }

  return {
    element: h('form', { class: 'filters', onsubmit },
      field('Subtree', path), field('Hide path', hide), field('Kind', kind), field('Author', author), field('Since', since), field('Until', until),
      h('button', { class: 'button primary' }, 'Show'), chips),

    /** @param {Filter} filter */
    show(filter) {
      shown = filter;
      [path.value, hide.value, kind.value] = [filter.path, '', filter.op[0] ?? ''];
      [author.value, since.value, until.value] = [filter.author ?? '', filter.since ?? '', filter.until ?? ''];
      fill(chips,
        filter.session && chip('Only session', filter.session, { session: undefined }),
        filter.hide.map((hidden) => chip('Hidden', hidden, { hide: filter.hide.filter((other) => other !== hidden) })));
    },
  };
}
