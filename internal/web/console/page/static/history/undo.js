// SPDX-License-Identifier: Apache-2.0

// Brings deleted znodes and old values back, after a preview.

import { call } from '../api/client.js';
import { hasCode } from '../api/failure.js';
import { addressOf, go } from '../frame/address.js';
import { h } from '../lib/dom.js';
import { dateTime, plural } from '../lib/format.js';
import { checkbox, field, textInput } from '../ui/controls.js';
import { openDialog } from '../ui/dialog.js';
import { shortPath } from '../ui/path.js';
import { planStep } from '../ui/plan.js';
import { notice } from '../ui/states.js';
import { nameOf } from './author.js';
import { endOfRange, momentHint, resolveMoment } from './moment.js';
import { repeatedWork, sessionsStep } from './sessions.js';

/** @import { Step } from '../ui/dialog.js' */
/** @import { Change } from './change.js' */
/** @import { Session } from './sessions.js' */
/** @import { Filter } from './filters.js' */

/** The most sessions that the API lists. */
const mostSessions = 10_000;

/**
 * Undoes the changes in the subtree, the range and the session of the page's filter.
 * @param {Filter} filter
 */
export function undoDeletions({ path, session, ...filter }) {
  const since = textInput({ required: true, value: filter.since ?? '1h' });
  const until = textInput({ placeholder: 'now', value: filter.until });
  const withValues = checkbox('Also revert changed values');

  /**
   * Asks whose changes to revert if there is a choice, and then shows the preview.
   * @param {AbortSignal} open
   */
  async function run(open) {
    const [from, to] = await Promise.all([resolveMoment(since.value, open), resolveMoment(endOfRange(until.value), open)]);
    const selection = { path, since: from.moment, until: to.moment, values: withValues.input.checked };
    const found = await call('get', '/api/v1/history/undo-sessions', { query: { ...selection, byDepth: true, limit: mostSessions }, signal: open });

    /** @type {Parameters<typeof sessionsStep>[1]} */
    const preview = (sessions, signal) => planStep({
      label: selection.values ? 'Revert' : 'Restore',
      scope: [
        ['Subtree', path], ['Since', from.text], ['Until', to.text],
        ['Changes', selection.values ? 'deletions and values' : 'deletions'], ['Made by', namesOf(sessions, found.sessions)],
      ],
      warning: (Boolean(session) || found.total === 1) && repeatedWork, // the choice of sessions has it otherwise
      send: (mode, sending) => call('post', '/api/v1/history/undo', { body: { ...selection, sessions, merge: true, ...mode }, signal: sending }),
      done: () => go(addressOf('tree', path)),
    }, signal);

    if (session) return preview([session], open);
    if (found.total > 1) return sessionsStep(found, preview);
    return preview(found.sessions.map((only) => only.session), open); // another session may delete more meanwhile
  }

  const narrowed = filter.author || filter.op.length > 0 || filter.hide.length > 0;
  openDialog(`Undo deletions in ${path}`, {
    content: [
      narrowed && notice('warning', 'The kind, author and hidden path filters do not apply here, so check the preview.'),
      session && notice('info', `The filter for session ${session} applies.`),
      field('Deleted since', since, momentHint),
      field('Deleted until', until),
      withValues.element,
    ],
    action: { label: 'Preview', run },
  });
}

/**
 * @param {string[] | undefined} sessions
 * @param {Session[]} known
 */
function namesOf(sessions, known) {
  if (!sessions) return 'all sessions';
  const chosen = new Set(sessions);
  const names = [...new Set(known.filter(({ session }) => chosen.has(session)).map(nameOf))].filter(Boolean);
  const ids = sessions.length > 3 ? plural(sessions.length, 'selected session') : `session ${sessions.join(', ')}`;
  const more = names.length > 3 ? ` and ${plural(names.length - 3, 'other author')}` : '';
  return names.length > 0 ? `${names.slice(0, 3).join(', ')}${more} (${ids})` : ids;
}

/**
 * Takes back all of one transaction, also what the list does not show of it, or nothing.
 * @param {Change} transaction Its path is that of the subtree with the listed changes.
 * @param {Change[]} changes The listed ones.
 * @param {() => unknown} reload
 */
export function undoTransaction(transaction, changes, reload) {
  const { path, zxid, time, session } = transaction;
  const deletesSubtree = changes.every(({ op }) => op === 'delete') && changes.some((change) => change.path === path);
  const done = deletesSubtree ? () => go(addressOf('tree', path)) : reload;

  /**
   * @param {{earlier?: boolean, overwrite?: boolean}} choices
   * @param {AbortSignal} open
   * @param {boolean} [moved] Whether overwrite answers a possible move, and not a later change.
   * @returns {Promise<Step>}
   */
  async function preview(choices, open, moved) {
    const discards = choices.overwrite && !moved;
    try {
      return await planStep({
        label: deletesSubtree || discards ? 'Restore' : 'Revert',
        scope: [
          ['Transaction', zxid], ['Time', dateTime(time)], ['Made by', nameOf(transaction) || `session ${session}`],
          ['Earlier deletions', choices.earlier !== undefined && (choices.earlier ? 'included' : 'not restored')],
          ['Later changes', discards && 'discarded'],
        ],
        send: (mode, signal) => call('post', '/api/v1/history/undo-transaction', { body: { path, zxid, ...choices, ...mode }, signal }),
        done,
      }, open);
    } catch (error) {
      if (hasCode(error, 'Ambiguous')) return earlierStep((earlier, signal) => preview({ ...choices, earlier }, signal));
      if (hasCode(error, 'Differs')) return conflictStep((signal) => preview({ ...choices, overwrite: true }, signal));
      if (hasCode(error, 'Moved')) return movedStep((signal) => preview({ ...choices, overwrite: true }, signal, true));
      throw error;
    }
  }

  openDialog(`Undo the ${deletesSubtree ? 'deletion of' : 'change to'} ${shortPath(path)}`, (open) => preview({}, open), { large: true });
}

/** @param {(open: AbortSignal) => Promise<Step>} previewRollback */
function conflictStep(previewRollback) {
  return {
    content: [
      notice('warning', 'A later change conflicts with this transaction, so it cannot be reverted on its own. Nothing was written.'),
      h('p', {}, 'You can edit the znodes, or roll back all that the transaction changed, which also discards their later changes.'),
    ],
    action: { label: 'Preview rollback', run: previewRollback },
  };
}

/** @param {(open: AbortSignal) => Promise<Step>} previewAnyway */
function movedStep(previewAnyway) {
  return {
    content: notice('warning', 'The same session also deleted an older znode. If that was a move, this undo deletes the only copy. Nothing was written.'),
    action: { label: 'Preview anyway', run: previewAnyway },
  };
}

/**
 * Asks whether earlier deletions belong to the one that is undone. Nothing is preselected: only the user knows.
 * @param {(earlier: boolean, open: AbortSignal) => Promise<Step>} preview
 */
function earlierStep(preview) {
  const radio = () => h('input', { type: 'radio', name: 'earlier', required: true });
  const [alone, all] = [radio(), radio()];
  return {
    content: [
      notice('warning', 'The same session deleted other znodes in this subtree earlier. That may be a slow recursive delete, or work that an application had finished and would do again.'),
      h('label', { class: 'check' }, alone, 'Restore only this transaction'),
      h('label', { class: 'check' }, all, 'Also restore the earlier deletions'),
      h('p', { class: 'muted' }, 'To choose a time range instead, use Undo deletions.'),
    ],
    action: { label: 'Preview', run: (/** @type {AbortSignal} */ open) => preview(all.checked, open) },
  };
}

/**
 * @param {{path: string, zxid: string}} change
 * @param {() => unknown} done
 */
export function undoACL({ path, zxid }, done) {
  openDialog(`Undo the ACL change on ${shortPath(path)}`, (open) => planStep({
    label: 'Revert',
    send: (mode, signal) => call('post', '/api/v1/history/undo-acl', { body: { path, zxid, ...mode }, signal }),
    done,
  }, open), { large: true });
}

/**
 * Gives a znode the value that it had at a moment.
 * @param {string} path
 * @param {{zxid: string, time: string}} at
 * @param {() => unknown} done
 */
export function restoreValue(path, { zxid, time }, done) {
  openDialog(`Restore the value of ${shortPath(path)}`, async (open) => {
    try {
      return await planStep({
        label: 'Restore',
        scope: [['Value as of', dateTime(time)]],
        send: (mode, signal) => call('post', '/api/v1/history/restore', { body: { path, at: zxid, ...mode }, signal }),
        done,
      }, open);
    } catch (error) {
      if (!hasCode(error, 'NoNode')) throw error;
      const deletion = h('a', { class: 'button', href: addressOf('history', path, { op: 'delete', since: zxid }) }, 'Show its deletion');
      return { content: notice('warning', 'This znode does not exist now. Undo its deletion first.', deletion) };
    }
  }, { large: true });
}
