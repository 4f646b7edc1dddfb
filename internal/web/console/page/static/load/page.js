// SPDX-License-Identifier: Apache-2.0

// The Load and space page. Its address names the subtree whose space it measures.

import { fill, h } from '../lib/dom.js';
import { latest } from '../lib/tasks.js';
import { spaceCard } from './space.js';
import { topTables } from './top.js';

/** @import { Context, View } from '../frame/pages.js' */

/**
 * @param {Context} context
 * @returns {View}
 */
export function open(context) {
  const next = latest(context.signal);
  // A walk loads the servers, so only a click in the card starts one: no bookmark does, and no reload.
  let clicked = '';
  const onclick = (/** @type {{target: Element}} */ { target }) => (clicked = target.closest('a')?.href ?? '');
  const space = h('div', { onclick });
  return {
    element: h('div', { class: 'page' }, h('header', {}, h('h1', {}, 'Load and space')), topTables(context), space),
    show({ path }) {
      fill(space, spaceCard(next(), path, clicked === location.href));
      clicked = '';
    },
  };
}
