// SPDX-License-Identifier: Apache-2.0

// Brings deleted znodes and old values back, after a preview.

import { call } from '../api/client.js';
import { hasCode } from '../api/failure.js';
import { addressOf, go } from '../frame/address.js';
import { h } from '../lib/dom.js';
import { checkbox, field, textInput } from '../ui/controls.js';
import { openDialog } from '../ui/dialog.js';
import { shortPath } from '../ui/path.js';
import { planStep } from '../ui/plan.js';
import { notice } from '../ui/states.js';
import { momentHint, momentOf } from './moment.js';
import { sessionsStep } from './sessions.js';

/** @import { Filter } from './filters.js' */
/** @typedef {{path: string, since: string, until?: string, session?: string, sessions?: string[], values?: boolean}} Selection */

/**
 * @param {Selection} selection
 * @param {AbortSignal} open
 * @param {() => unknown} [done]
 */
function preview(selection, open, done = () => go(addressOf('tree', selection.path))) {
  return planStep({
    label: selection.values ? 'Revert' : 'Restore',
    send: (mode, signal) => call('post', '/api/v1/history/undo', { body: { ...selection, merge: true, ...mode }, signal }),
    done,
  }, open);
}

/**
 * Undoes the changes in the subtree, the range and the session of the page's filter.
 * @param {Filter} filter
 */
export function undoDeletions({ path, until, session, ...filter }) {
  const since = textInput({ required: true, value: filter.since ?? '1h' });
  const values = checkbox('Also revert changed values');
  const narrowed = filter.author || filter.op.length > 0 || filter.hide.length > 0;
  openDialog(`Undo deletions in ${path}`, {
    content: [
      narrowed && notice('warning', 'The kind, author and hidden path filters do not apply here, so check the preview.'),
      field('Deleted since', since, momentHint),
      values.element,
    ],
    action: { label: 'Preview', run: (open) => chooseSessions({ path, since: momentOf(since.value), until, session, values: values.input.checked }, open) },
  });
}

/**
 * Asks whose changes to revert if there is a choice, and then shows the preview.
 * @param {Selection} selection
 * @param {AbortSignal} open
 */
async function chooseSessions(selection, open) {
  const { path, since, until, session, values } = selection;
  if (session) return preview(selection, open);
  const found = await call('get', '/api/v1/history/undo-sessions', { query: { path, since, until, values, byDepth: true }, signal: open });
  if (found.total > 1) return sessionsStep(found, (sessions, signal) => preview({ ...selection, sessions }, signal));
  return preview({ ...selection, session: found.sessions[0]?.session }, open); // another session may delete more meanwhile
}

/**
 * Undoes one deletion. The children went before it, so all that its session deleted below it in the minute before returns too.
 * @param {{path: string, zxid: string, time: string, session?: string}} change
 */
export function undoDeletion({ path, zxid, time, session }) {
  const since = new Date(Date.parse(time) - 60_000).toISOString();
  openDialog(`Undo the deletion of ${shortPath(path)}`, (open) => preview({ path, since, until: zxid, session }, open));
}

/**
 * Takes back the deletions and the new values of one transaction, and keeps later changes.
 * @param {string} path The subtree that has them.
 * @param {string} zxid
 * @param {{op: string}[]} changes All of the transaction.
 * @param {() => unknown} done
 */
export function undoTransaction(path, zxid, changes, done) {
  const creates = changes.some(({ op }) => op === 'create');
  openDialog(`Undo the change to ${shortPath(path)}`, async (open) => {
    try {
      const step = await preview({ path, since: zxid, until: zxid, values: true }, open, done);
      return { ...step, content: [step.content, creates && notice('info', 'Znodes created by this transaction are kept.')].flat() };
    } catch (error) {
      if (changes.length > 1 || !hasCode(error, 'Differs')) throw error;
      return {
        content: [
          notice('warning', 'A later change modified the same part of the value, so this change cannot be reverted on its own. Nothing was written.'),
          h('p', {}, 'You can edit the value, or roll back to the value before this change, which also discards all later changes.'),
        ],
        action: { label: 'Preview rollback', run: (signal) => restoreStep(path, `${zxid}^`, done, signal) },
      };
    }
  }, { large: true });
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
 * @param {string} at
 * @param {() => unknown} done
 */
export function restoreValue(path, at, done) {
  openDialog(`Restore the value of ${shortPath(path)}`, (open) => restoreStep(path, at, done, open), { large: true });
}

/**
 * @param {string} path
 * @param {string} at
 * @param {() => unknown} done
 * @param {AbortSignal} open
 */
function restoreStep(path, at, done, open) {
  return planStep({
    label: 'Restore',
    send: (mode, signal) => call('post', '/api/v1/history/restore', { body: { path, at, ...mode }, signal }),
    done,
  }, open);
}
