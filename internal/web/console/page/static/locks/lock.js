// SPDX-License-Identifier: Apache-2.0

// One lock, election or queue: who holds it and who waits.

import { call } from '../api/client.js';
import { describe, hasCode } from '../api/failure.js';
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
/** @import { Step } from '../ui/dialog.js' */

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
      Object.assign(age(party.since), { title: 'At most this long: it includes any time spent waiting. Znodes do not record when a lock is acquired.' }),
      ensemble.history && lock.kind !== 'semaphore' && iconButton('history', 'Look up exact time', () => lookUp(party, found)),
    ];
  }

  return h('section', { class: 'card lock', 'aria-label': lock.path },
    h('header', {}, icon(picture), h('h2', {}, znodeLink(lock.path)), badge(lock.kind.replace('-lock', ' lock'), 'info'),
      h('span', { class: 'tools muted' },
        lock.limit ? `${count(lock.holding)} of ${count(lock.limit)} taken · ` : '',
        lock.layout === 'hadoop' ? 'standbys have no znodes' : `${count(lock.waiting)} waiting`,
        ` · ${layouts[lock.layout]} recipe`)),
    lock.note && h('div', { class: 'flush' }, notice('warning', sentence(lock.note))),
    table(`Participants in ${lock.path}`, [
      { title: 'State', cell: ({ role }) => role },
      { title: lock.kind === 'queue' ? 'Item' : 'Name', class: 'wide', cell: ({ party }) => [znodeLink(party.path, party.id || nameOf(party.path)), ' ', party.unreadable && badge('no permission')] },
      { title: 'Host', class: 'mono', cell: ({ party }) => (party.client ? h('span', { title: `Connected to ${party.server}` }, party.client) : none()) },
      { title: 'Duration', cell: howLong },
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
  openDialog('Lock timing', async (signal) => {
    const { held } = await call('get', '/api/v1/locks/held', { query: { path }, signal });
    found(held);
    return { content: h('div', { class: 'boxed' }, facts([['Name', id || nameOf(path)], ['Requested', since && dateTime(since)], ['Held since', dateTime(held)]])) };
  });
}

/**
 * @param {Schemas['Lock']} lock
 * @param {Schemas['Party']} party
 * @param {() => void} changed
 */
function endSession(lock, { session = '', id, client, since }, changed) {
  /**
   * @param {{dryRun?: boolean, fingerprint?: string}} mode
   * @param {AbortSignal} [signal]
   */
  const send = (mode, signal) => call('delete', '/api/v1/sessions/{session}', { params: { session }, query: { lock: lock.path, ...mode }, signal });

  /**
   * @param {AbortSignal} signal
   * @param {boolean} [again] The last preview is out of date.
   * @returns {Promise<Step>}
   */
  async function preview(signal, again) {
    const { ephemerals, paths = [], fingerprint } = await send({ dryRun: true }, signal);
    /** @param {AbortSignal} open */
    const run = async (open) => {
      try {
        const ended = await send({ fingerprint });
        toast(`Ended the session ${session}, with ${plural(ended.ephemerals, 'ephemeral znode')}.`);
        return changed();
      } catch (error) {
        if (hasCode(error, 'NoHolder')) return { content: notice('warning', describe(error).text), replaces: true };
        if (open.aborted || !hasCode(error, 'Changed')) throw error;
        return preview(open, true);
      }
    };
    return {
      content: [
        again && notice('warning', ['The session’s znodes have changed since the preview, so it was not ended. Its client is running. If they keep changing, stop the client, or run ',
          h('code', {}, `paddock admin end-session ${session}`), '.']),
        h('div', { class: 'boxed' }, facts([['Holds', lock.path], ['Name', id], ['Host', client], ['Requested', since && dateTime(since)], ['Session', session]])),
        notice('warning', `The session loses ${plural(ephemerals, 'ephemeral znode')} and all its locks. If the client is still running, its work may briefly overlap with the next holder’s.`),
        paths.length > 0 && changeList(paths.map((path) => ({ action: 'delete', path })), ephemerals),
      ],
      action: { label: 'End session', destroys: true, run },
      replaces: again,
    };
  }

  openDialog('End the holder’s session', preview);
}
