// SPDX-License-Identifier: Apache-2.0

// One lock, election or queue: who holds it and who waits.

import { call } from '../api/client.js';
import { znodeLink } from '../frame/address.js';
import { h } from '../lib/dom.js';
import { count, dateTime, plural, sentence } from '../lib/format.js';
import { nameOf } from '../lib/paths.js';
import { age, badge, button, facts, iconButton, table } from '../ui/controls.js';
import { openDialog } from '../ui/dialog.js';
import { icon } from '../ui/icons.js';
import { changeList } from '../ui/plan.js';
import { notice } from '../ui/states.js';
import { toast } from '../ui/toast.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Context } from '../frame/pages.js' */

const kinds = /** @type {const} */ ({
  lock: { picture: 'lock', holds: 'holds' },
  'read-write-lock': { picture: 'lock', holds: 'writes' },
  semaphore: { picture: 'lock', holds: 'holds' },
  election: { picture: 'leader', holds: 'leads' },
  queue: { picture: 'queue', holds: 'claimed' },
});

const layouts = { curator: 'Curator', kazoo: 'kazoo', solr: 'Solr', hadoop: 'Hadoop' };

/** The most waiters in a card. The Tree page has them all. */
const mostWaiters = 8;

/**
 * @param {Context} context
 * @param {Schemas['Lock']} lock
 * @param {boolean} mayEnd The console can end sessions.
 * @param {() => void} changed
 * @param {Map<string, string>} known Since when each holder holds, by its key. A later answer may no longer prove it.
 */
export function lockCard({ ensemble }, lock, mayEnd, changed, known) {
  const { picture, holds } = kinds[lock.kind];
  const rows = [
    ...lock.holders.map((party) => ({ party, holder: true, role: badge(party.shared ? 'reads' : holds, 'good') })),
    ...lock.waiters.slice(0, mostWaiters).map((party) => ({ party, holder: false, role: badge(party.shared ? 'waits to read' : 'waits') })),
  ];
  const unlisted = lock.holding + lock.waiting - rows.length;
  const none = () => h('span', { class: 'absent muted' }, '–');

  /** @param {(typeof rows)[number]} row */
  function howLong({ party, holder }) {
    if (!party.since) return none();
    const key = `${party.path} ${party.since}`;
    const held = party.held ?? known.get(key);
    if (held) known.set(key, held);
    if (held || !holder) return age(held ?? party.since);
    const found = (/** @type {string} */ time) => [known.set(key, time), changed()];
    return [
      h('span', { title: 'It arrived then, and may have waited. No znode records the end of a wait.' }, 'at most '), age(party.since),
      ensemble.history && lock.kind !== 'semaphore' && iconButton('history', 'Look up since when', () => lookUp(party, found)),
    ];
  }

  return h('section', { class: 'card lock', 'aria-label': lock.path },
    h('header', {}, icon(picture), h('h2', {}, znodeLink(lock.path)), badge(lock.kind.replace('-lock', ' lock'), 'info'),
      h('span', { class: 'tools muted' },
        lock.limit ? `${count(lock.holding)} of ${count(lock.limit)} taken · ` : '',
        lock.layout === 'hadoop' ? 'standbys have no znodes' : `${count(lock.waiting)} waiting`,
        ` · layout of ${layouts[lock.layout]}`)),
    lock.note && h('div', { class: 'flush' }, notice('warning', sentence(lock.note))),
    table(`Parties of ${lock.path}`, [
      { title: 'State', cell: ({ role }) => role },
      { title: lock.kind === 'queue' ? 'Item' : 'Name', class: 'wide', cell: ({ party }) => [znodeLink(party.path, party.id || nameOf(party.path)), ' ', party.unreadable && badge('no permission')] },
      { title: 'Host', class: 'mono', cell: ({ party }) => (party.client ? h('span', { title: `Connected to ${party.server}` }, party.client) : none()) },
      { title: 'For', cell: howLong },
      { title: 'Session', class: 'mono', cell: ({ party }) => party.session ?? none() },
      { title: 'Action', class: 'actions', cell: ({ party, holder }) => mayEnd && holder && party.session &&
        button('End session', () => endSession(lock, party, changed), { kind: 'danger', key: `end ${party.path}` }) },
    ], rows),
    unlisted > 0 && h('footer', {}, `and ${count(unlisted)} more`));
}

/**
 * Asks the files since when a holder holds. That may load a snapshot, so the user must want it.
 * @param {Schemas['Party']} party
 * @param {(time: string) => unknown} found
 */
function lookUp({ path, id, since }, found) {
  openDialog('The holder’s times', async (signal) => {
    const { held } = await call('get', '/api/v1/locks/held', { query: { path }, signal });
    found(held);
    return { content: h('div', { class: 'boxed' }, facts([['Name', id || nameOf(path)], ['Arrived', since && dateTime(since)], ['Holds since', dateTime(held)]])) };
  });
}

/**
 * @param {Schemas['Lock']} lock
 * @param {Schemas['Party']} party
 * @param {() => void} changed
 */
function endSession(lock, { session = '', id, client, since }, changed) {
  async function run() {
    const { ephemerals } = await call('delete', '/api/v1/sessions/{session}', { params: { session } });
    toast(`Ended the session ${session}, with ${plural(ephemerals, 'ephemeral znode')}.`);
    changed();
  }

  openDialog('End the holder’s session', async (signal) => {
    const { ephemerals, paths = [] } = await call('delete', '/api/v1/sessions/{session}', { params: { session }, query: { dryRun: true }, signal });
    return {
      content: [
        h('div', { class: 'boxed' }, facts([['Holds', lock.path], ['Name', id], ['Host', client], ['Arrived', since && dateTime(since)], ['Session', session]])),
        notice('warning', `The session loses ${plural(ephemerals, 'ephemeral znode')}, and so all its locks. If its program still runs, it may go on working for a moment beside the next holder.`),
        paths.length > 0 && changeList(paths.map((path) => ({ action: 'delete', path })), ephemerals),
      ],
      action: { label: 'End session', destroys: true, run },
    };
  });
}
