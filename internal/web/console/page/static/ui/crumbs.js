// SPDX-License-Identifier: Apache-2.0

// A path as a row of links to its parents.

import { h } from '../lib/dom.js';
import { lineOf, nameOf, parentOf } from '../lib/paths.js';

/**
 * @param {string} path
 * @param {(path: string) => string} addressOf
 * @param {boolean} named The path's own name ends the row.
 */
export function crumbs(path, addressOf, named) {
  const parents = path === '/' ? [] : lineOf(parentOf(path));
  return h('nav', { class: 'crumbs', 'aria-label': 'Parents' },
    parents.map((parent) => [h('a', { href: addressOf(parent), 'data-key': parent }, nameOf(parent) || 'root'), h('span', { 'aria-hidden': true }, '/')]),
    named && h('strong', {}, nameOf(path) || 'root'));
}
