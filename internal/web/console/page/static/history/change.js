// SPDX-License-Identifier: Apache-2.0

// What one transaction did to one znode: its diff, and the two values between which it lies.

import { call } from '../api/client.js';
import { addressOf } from '../frame/address.js';
import { h } from '../lib/dom.js';
import { join, parentOf } from '../lib/paths.js';
import { diff } from '../ui/code.js';
import { badge, button } from '../ui/controls.js';
import { addressWith } from './filters.js';
import { restoreValue } from './undo.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Listing } from './page.js' */
/** @typedef {Schemas['HistoryPage']['changes'][number]} Change */

export const operations = /** @type {const} */ ({ create: ['created', 'good'], setData: ['changed', 'info'], setACL: ['new ACL', 'warning'], delete: ['deleted', 'bad'] });

/** @param {Change} change */
export function kindBadge({ op }) {
  return badge(operations[op][0], operations[op][1]);
}

/** @param {Change} change */
export function shownPath({ path, label }) {
  return join(parentOf(path), label);
}

/**
 * @param {Listing} listing
 * @param {Change} change
 */
export async function changeDetails({ signal, writable, filter, reload }, { path, zxid, op }) {
  const { value, acl } = await call('get', '/api/v1/history/diff', { query: { path, zxid, indent: true }, signal });

  /**
   * @param {string} name
   * @param {string} at
   */
  const version = (name, at) => h('div', { class: 'version', role: 'group', 'aria-label': name },
    h('span', { class: 'muted' }, name),
    h('a', { class: 'button', href: addressOf('tree', path, { at }), 'aria-label': `View ${name.toLowerCase()}` }, 'View'),
    writable && op !== 'setACL' && button('Restore this value', () => restoreValue(path, at, reload)));

  return [
    !value.same && diff(value, 'Change of the value'),
    !acl.same && [h('h2', { class: 'hint' }, 'ACL'), diff(acl, 'Change of the ACL')],
    value.same && acl.same && h('p', { class: 'muted' }, 'The value and the ACL stayed the same.'),
    h('div', { class: 'versions' },
      op !== 'create' && version('Before', `${zxid}^`),
      op !== 'delete' && version('After', zxid),
      path !== filter.path && h('a', { class: 'button', href: addressWith(filter, { hide: [...filter.hide, path] }) }, 'Hide this path')),
  ];
}
