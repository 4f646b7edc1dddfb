// SPDX-License-Identifier: Apache-2.0

// The children of a znode as a table, which has room for long names and can be filtered.

import { call } from '../api/client.js';
import { describe, isOutage } from '../api/failure.js';
import { addressOf } from '../frame/address.js';
import { h, refill } from '../lib/dom.js';
import { bytes, count } from '../lib/format.js';
import { join } from '../lib/paths.js';
import { coalesced } from '../lib/tasks.js';
import { badge, button, card, table, textInput } from '../ui/controls.js';
import { empty, notice } from '../ui/states.js';

/** @import { Schemas } from '../api/client.js' */

const limit = 10;

/**
 * @param {AbortSignal} signal
 * @param {string} path
 * @param {string | undefined} at
 */
export function childrenCard(signal, path, at) {
  let offset = 0;
  const turn = (/** @type {number} */ to) => {
    offset = to;
    read();
  };
  const filter = textInput({ class: null, placeholder: 'Filter', 'aria-label': 'Filter the children', oninput: () => turn(0) });
  const body = h('div');
  const range = h('span', { class: 'grow' });
  const [back, on] = [button('Previous', () => turn(Math.max(0, offset - limit))), button('Next', () => turn(offset + limit))];
  const footer = h('footer', { class: 'row', hidden: true }, range, back, on);
  const element = card('Children', filter, body, footer);

  const read = coalesced(async () => {
    try {
      const { total, children } = await call('get', '/api/v1/children', { query: { path, at, offset, limit, filter: filter.value || undefined }, signal });
      if (offset > 0 && children.length === 0) return turn(0);
      [footer.hidden, back.disabled, on.disabled] = [total <= limit, offset === 0, offset + limit >= total];
      range.textContent = `${count(offset + 1)} to ${count(offset + children.length)} of ${count(total)}`;
      refill(body, total === 0 ? empty('search', 'No child matches') : table('List of children', [
        { title: 'Name', class: 'wide', cell: (child) => [
          h('a', { class: 'path', href: addressOf('tree', join(path, child.name), { at }), 'data-key': child.name }, child.label), ' ',
          child.ephemeral && badge('ephemeral', 'warning'), !child.readable && badge('no permission'),
        ] },
        { title: 'Children', class: 'number', cell: (child) => (child.readable ? count(child.numChildren) : '–') },
        { title: 'Value', class: 'number', cell: (child) => (child.readable ? bytes(child.dataLength) : '–') },
      ], children));
    } catch (error) {
      if (!signal.aborted && !(isOutage(error) && body.hasChildNodes())) refill(body, notice('warning', describe(error).text));
    }
  });

  return {
    element,

    /** @param {Schemas['TreeZnode']} znode */
    show({ stat }) {
      element.hidden = stat.numChildren === 0;
      if (!element.hidden) read();
    },
  };
}
