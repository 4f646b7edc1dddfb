// SPDX-License-Identifier: Apache-2.0

// The Locks page: finds the locks, elections and queues of a subtree, and keeps those on the screen up to date.

import { call } from '../api/client.js';
import { addressOf, go } from '../frame/address.js';
import { fill, h } from '../lib/dom.js';
import { count, plural } from '../lib/format.js';
import { latest } from '../lib/tasks.js';
import { button, textInput } from '../ui/controls.js';
import { live } from '../ui/live.js';
import { empty, noResults, unreadableGap } from '../ui/states.js';
import { notices } from '../ui/whitelist.js';
import { lockCard } from './lock.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Context, View } from '../frame/pages.js' */

const perScreen = 20;

/** A search of no more znodes than this is repeated, so that new locks appear by themselves. */
const cheap = 1000;

/** The pause before it is repeated, in ms for each znode. So an open page sends about 50 requests a second at most. */
const restPerZnode = 20;

/**
 * @param {Context} context
 * @returns {View}
 */
export function open(context) {
  const next = latest(context.signal);
  const path = textInput({ required: true, pattern: '/.*', title: 'Paths must start with a slash.', 'aria-label': 'Subtree' });
  const body = h('div', { class: 'stack' });
  let asked = false; // a search loads the servers, so no address starts one by itself
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    asked = true;
    go(addressOf('locks', path.value));
  };
  return {
    element: h('div', { class: 'page' },
      h('header', {}, h('h1', {}, 'Locks'), h('form', { class: 'tools', onsubmit }, h('span', { class: 'muted', 'aria-hidden': true }, 'In'), path, h('button', { class: 'button primary' }, 'Search'))),
      body),
    show(address) {
      path.value = address.path;
      const signal = next();
      if (asked) follow({ ...context, signal }, address.path, fill(body));
      else fill(body, empty('lock', 'Search for locks, elections and queues', 'A search reads every znode in the subtree, which adds server load. Choose the smallest subtree possible.'));
      asked = false;
    },
  };
}

/**
 * @param {Context} context
 * @param {string} path
 * @param {HTMLElement} body
 */
function follow(context, path, body) {
  /** @type {Schemas['Locks']} All that the search has found so far. */
  let found = { locks: [], visited: 0, unreadable: 0, notes: [] };
  let first = 0;
  let due = 0; // when the search begins again
  /** @type {Map<string, string>} */
  const known = new Map();

  const again = live(body, context.signal, 2000, async (signal) => {
    // The search goes only as far as the screen needs.
    const searching = () => found.next !== undefined && found.locks.length <= first + perScreen;
    let answer;
    if (performance.now() >= due) {
      answer = found = await call('get', '/api/v1/locks', { query: { path }, signal });
      const repeated = found.next === undefined && found.visited <= cheap; // a search in several answers would lose its later pages
      due = repeated ? performance.now() + found.visited * restPerZnode : Infinity;
    } else if (searching()) {
      const part = await call('get', '/api/v1/locks', { query: { path, after: found.next }, signal });
      found = { ...part, locks: [...found.locks, ...part.locks], visited: found.visited + part.visited, unreadable: found.unreadable + part.unreadable };
    }
    if (first >= found.locks.length && !searching()) first = 0;
    const paths = found.locks.slice(first, first + perScreen).map((lock) => lock.path);
    const { locks, notes, endHint } = answer ?? await call('post', '/api/v1/locks/read', { body: { paths }, signal });
    if (searching()) again();

    const turn = (/** @type {string} */ label, /** @type {number} */ step) => button(label, () => {
      first += step;
      again();
    }, { key: label });
    const shown = locks.filter((lock) => paths.includes(lock.path));
    const released = shown.length === 0 && paths.length > 0;
    // Others may still be held, so they get the screen. These stay in the list, because they may be taken again.
    if (released) found.locks.push(...found.locks.splice(first, perScreen));
    const gaps = [unreadableGap(found.unreadable), released && `${plural(paths.length, 'lock')} that the search found ${paths.length === 1 ? 'is' : 'are'} now free, but others may be held.`];
    return [
      h('p', { class: 'row muted' },
        searching() && h('span', { class: 'spinner' }),
        `${count(found.locks.length)} found in ${plural(found.visited, 'znode')}${found.next ? ' so far' : ''}.`,
        found.unreadable > 0 && ` You cannot read ${count(found.unreadable)} of those znodes.`,
        due === Infinity && !searching() && ' Search again to find new ones.'),
      h('div', { class: 'stack' }, await notices(notes, signal)),
      shown.map((lock) => lockCard(context, lock, context.writable && !endHint, again, known)),
      shown.length > 0 && context.writable && endHint && h('p', { class: 'hint' }, endHint),
      shown.length === 0 && !searching() && noResults('lock', 'Nothing is locked',
        `The search found no Curator, kazoo, zk/recipes, Solr or Hadoop lock, election or queue in use in ${path}. An idle one has no znodes.`, gaps),
      h('div', { class: 'row' }, first > 0 && turn('Previous', -perScreen), first + perScreen < found.locks.length && turn('Next', perScreen)),
    ];
  });
}
