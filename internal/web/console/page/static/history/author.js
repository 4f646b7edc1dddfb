// SPDX-License-Identifier: Apache-2.0

// Who made a change.

import { h } from '../lib/dom.js';

/** @import { Change } from './change.js' */

/** @param {Partial<Change>} change */
export function authorOf({ login, loginAddress, user, address, session }) {
  const [name, place] = loginAddress ? [login && shownLogin(login), loginAddress] : [user, address];
  if (!name && !place) return session && h('span', { class: 'muted' }, `session ${session}`);
  const way = login?.startsWith('token:') ? ' with the console’s token' : ' in the console'; // such a name proves nothing
  const isolated = name && h('bdi', {}, name); // a right-to-left override in it must not reverse the address
  return [isolated, h('span', { class: name && 'muted' }, name && place && ' at ', place), loginAddress && h('span', { class: 'hint' }, way)];
}

/**
 * Returns the same as text, without the port, so that the sessions of one author have one name.
 * @param {Partial<Change>} change
 */
export function nameOf({ login, loginAddress, user, address }) {
  const [name, place] = loginAddress ? [login && shownLogin(login), loginAddress] : [user, address];
  const isolated = name && `\u2068${name}\u2069`; // like <bdi>
  return [isolated, place?.replace(/:\d+$/, '')].filter(Boolean).join(' at ');
}

/** @param {string} login */
export function shownLogin(login) {
  return login.replace(/^token:/, '');
}
