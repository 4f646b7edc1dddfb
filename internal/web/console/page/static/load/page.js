// SPDX-License-Identifier: Apache-2.0

// The Load and space page. Its address names the subtree of the map.

import { fill, h } from '../lib/dom.js';
import { latest } from '../lib/tasks.js';
import { spaceCard } from './space.js';
import { topTables } from './top.js';

/** @import { Context, View } from '../frame/pages.js' */

/**
 * @param {Context} context
 * @returns {View}
 */
export function open({ signal }) {
  const next = latest(signal);
  const space = h('div');
  return {
    element: h('div', { class: 'page' }, h('header', {}, h('h1', {}, 'Load and space')), space, topTables(signal)),
    show: ({ path }) => fill(space, spaceCard(next(), path)),
  };
}
