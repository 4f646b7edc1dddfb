// SPDX-License-Identifier: Apache-2.0

// A map of which subtrees hold the znodes and the bytes. It grows while the console walks the tree.

import { send } from '../api/client.js';
import { Failure } from '../api/failure.js';
import { lines } from '../api/streams.js';
import { addressOf } from '../frame/address.js';
import { fill, h, refill } from '../lib/dom.js';
import { bytes, count, plural } from '../lib/format.js';
import { nameOf } from '../lib/paths.js';
import { squarify } from '../lib/squarify.js';
import { latest } from '../lib/tasks.js';
import { button, card, segments, table } from '../ui/controls.js';
import { crumbs } from '../ui/crumbs.js';
import { empty, failed, loading } from '../ui/states.js';

/** @import { Schemas } from '../api/client.js' */
/** @typedef {Schemas['Area']} Area */
/** @typedef {{name: string, href?: string, colour: string, bytes: number, znodes: number}} Part */

/** @type {'bytes' | 'znodes'} It holds for the next subtree too. */
let measure = 'bytes';

/**
 * @param {AbortSignal} page
 * @param {string} path
 */
export function spaceCard(page, path) {
  const next = latest(page);
  const body = h('div');
  const summary = h('span', { class: 'grow' });
  const control = h('span', { class: 'row' });
  /** @type {Schemas['Space'] | undefined} */
  let space;

  function draw(ending = '') {
    if (!space) return;
    const { area, unreadable } = space;
    refill(body, area[measure] > 0 ? chart(area) : empty('load', 'No bytes', 'All values in this subtree are empty.'));
    fill(summary, `${plural(area.znodes, 'znode')} with ${bytes(area.bytes)} of values${space.done ? '' : ' so far'}.`,
      unreadable > 0 && ` You may not read ${count(unreadable)} of those znodes.`, ending);
  }

  async function walk() {
    const signal = next();
    fill(body, loading('Walking the tree…'));
    fill(control, h('span', { class: 'spinner' }), button('Stop', next));
    try {
      for await (const line of lines(await send('get', '/api/v1/space', { query: { path, depth: 1 }, signal }), signal)) {
        space = /** @type {Schemas['Space']} */ (JSON.parse(line));
        if (space.error) throw new Failure(space.error);
        draw();
      }
    } catch (error) {
      if (!signal.aborted) fill(body, failed(error, walk));
      else if (space) draw(' You have stopped the walk.');
      else fill(body, empty('load', 'You have stopped the walk'));
    }
    fill(control, button('Measure again', walk));
  }

  walk();
  return card('Space',
    [
      h('div', { class: 'grow' }, crumbs(path, (parent) => addressOf('load', parent), true)),
      segments('Measure', { bytes: 'Bytes', znodes: 'Znodes' }, measure, (chosen) => {
        measure = chosen;
        draw();
      }),
    ],
    body,
    h('footer', { class: 'row' }, summary, h('a', { class: 'button', href: addressOf('tree', path) }, 'Open in the tree'), control));
}

/**
 * Returns the largest children of an area, and one part for all that they leave.
 * @param {Area} area
 * @returns {Part[]}
 */
function partsOf(area) {
  const children = (area.children ?? []).map((child, i) => ({
    ...child, name: nameOf(child.path), href: addressOf(child.znodes > 1 ? 'load' : 'tree', child.path), colour: `series-${i % 6}`,
  }));
  const left = (/** @type {typeof measure} */ key) => children.reduce((sum, child) => sum - child[key], area[key]);
  const rest = { name: area.others ? `itself and ${plural(area.others, 'other')}` : 'the znode itself', colour: 'rest', bytes: left('bytes'), znodes: left('znodes') };
  return [...children, ...(rest[measure] > 0 ? [rest] : [])].sort((a, b) => b[measure] - a[measure]);
}

/**
 * Returns the map beside a table. The table says the same to the keyboard and to screen readers.
 * @param {Area} area
 */
function chart(area) {
  const parts = partsOf(area);
  const weighty = parts.filter((part) => part[measure] > 0);
  const width = window.innerWidth < 560 ? 100 : 220; // for a height of 100: about the shape that the map will have
  const boxes = squarify(weighty.map((part) => part[measure]), { x: 0, y: 0, width, height: 100 });
  const tiles = weighty.map((part, i) => {
    const size = measure === 'bytes' ? bytes(part.bytes) : plural(part.znodes, 'znode');
    const tile = h(part.href ? 'a' : 'div', { class: `tile ${part.colour}`, href: part.href, tabindex: part.href && -1, title: `${part.name}: ${size}` },
      h('strong', {}, part.name), h('span', {}, size));
    const box = boxes[i];
    if (box) Object.assign(tile.style, { left: `${(100 * box.x) / width}%`, width: `${(100 * box.width) / width}%`, top: `${box.y}%`, height: `${box.height}%` });
    return tile;
  });
  return h('div', { class: 'space' },
    h('div', { class: 'treemap', 'aria-hidden': true }, tiles),
    table('Subtrees', [
      { title: 'Subtree', class: 'wide', cell: ({ name, href, colour }) =>
        h('span', { class: `swatch ${colour}` }, href ? h('a', { class: 'path', href, 'data-key': href }, name) : h('span', { class: 'muted' }, name)) },
      { title: 'Znodes', class: 'number', cell: (part) => count(part.znodes) },
      { title: 'Values', class: 'number', cell: (part) => bytes(part.bytes) },
      { title: 'Share', class: 'number', cell: (part) => `${Math.round((100 * part[measure]) / area[measure])} %` },
    ], parts));
}
