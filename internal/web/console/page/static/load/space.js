// SPDX-License-Identifier: Apache-2.0

// Which subtrees hold the znodes and the bytes. The table grows while the console walks the tree.

import { send } from '../api/client.js';
import { Failure } from '../api/failure.js';
import { lines } from '../api/streams.js';
import { addressOf } from '../frame/address.js';
import { fill, h, refill } from '../lib/dom.js';
import { bytes, count, plural } from '../lib/format.js';
import { nameOf } from '../lib/paths.js';
import { latest } from '../lib/tasks.js';
import { button, card, segments, share, table } from '../ui/controls.js';
import { crumbs } from '../ui/crumbs.js';
import { pathText } from '../ui/path.js';
import { empty, failed, loading, noResults, unreadableGap } from '../ui/states.js';

/** @import { Schemas } from '../api/client.js' */
/** @typedef {Schemas['Area']} Area */
/** @typedef {{name: string, href?: string, bytes: number, znodes: number, unreadable?: number}} Part */

/** @type {'bytes' | 'znodes'} It holds for the next subtree too. */
let measure = 'bytes';

/**
 * @param {AbortSignal} page
 * @param {string} path
 * @param {boolean} atOnce Otherwise the walk waits for its button.
 */
export function spaceCard(page, path, atOnce) {
  const next = latest(page);
  const body = h('div');
  const summary = h('span', { class: 'grow summary' });
  const control = h('span', { class: 'row' });
  /** @type {Schemas['Space'] | undefined} */
  let space;

  function draw(ending = '') {
    if (!space) return;
    const { area, unreadable } = space;
    const gaps = [unreadableGap(unreadable), !space.done && 'The scan has not finished.'];
    refill(body, area[measure] > 0 ? subtrees(area) : noResults('load', 'No data', 'All values in this subtree are empty.', gaps));
    fill(summary, `${plural(area.znodes, 'znode')}${space.done ? '' : ' so far'}. Values: ${sizeOf(area)}.`,
      unreadable > 0 && ` You cannot read ${count(unreadable)} of those znodes.`, ending);
  }

  async function walk() {
    const signal = next();
    fill(body, loading('Scanning the tree…'));
    fill(control, h('span', { class: 'spinner' }), button('Stop', next));
    try {
      for await (const line of lines(await send('get', '/api/v1/space', { query: { path, depth: 1 }, signal }), signal)) {
        space = /** @type {Schemas['Space']} */ (JSON.parse(line));
        if (space.error) throw new Failure(space.error);
        draw();
      }
    } catch (error) {
      if (!signal.aborted) fill(body, failed(error, walk));
      else if (space) draw(' Scan stopped.');
      else fill(body, empty('load', 'Scan stopped'));
    }
    fill(control, button('Measure again', walk));
  }

  if (atOnce) walk();
  else fill(body, empty('load', 'Not measured', `Measuring reads every znode in ${path}, which adds server load.`, button('Measure', walk)));
  return card('Space',
    [
      h('div', { class: 'grow' }, crumbs(path, (parent) => addressOf('load', parent), true)),
      segments('Unit', { bytes: 'Bytes', znodes: 'Znodes' }, measure, (chosen) => {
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
  const children = (area.children ?? []).map((child) => ({ ...child, name: nameOf(child.path), href: addressOf(child.znodes > 1 ? 'load' : 'tree', child.path) }));
  const left = (/** @type {typeof measure | 'unreadable'} */ key) => children.reduce((sum, child) => sum - (child[key] ?? 0), area[key] ?? 0);
  const name = area.others ? `itself and ${plural(area.others, 'other')}` : 'the znode itself';
  const rest = { name, bytes: left('bytes'), znodes: left('znodes'), unreadable: left('unreadable') };
  return [...children, ...(rest[measure] > 0 || rest.unreadable > 0 ? [rest] : [])].sort((a, b) => b[measure] - a[measure]);
}

/** @param {Pick<Part, 'bytes' | 'unreadable'>} part */
function sizeOf(part) {
  if (!part.unreadable) return bytes(part.bytes);
  return part.bytes > 0 ? `at least ${bytes(part.bytes)}` : 'no permission';
}

/** @param {Area} area */
function subtrees(area) {
  return table('Subtrees', [
    { title: 'Subtree', class: 'wide', cell: ({ name, href }) => (href ? pathText(name, { href, 'data-key': href }) : h('span', { class: 'muted' }, name)) },
    { title: 'Znodes', class: 'number', cell: (part) => `${part.unreadable ? 'at least ' : ''}${count(part.znodes)}` },
    { title: 'Values', class: 'number', cell: sizeOf },
    { title: 'Share', class: 'number', cell: (part) => (part[measure] > 0 || !part.unreadable) && share((100 * part[measure]) / area[measure]) },
  ], partsOf(area));
}
