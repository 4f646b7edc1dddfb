// SPDX-License-Identifier: Apache-2.0

// The step of Undo deletions that asks whose changes to revert. Nothing is preselected: only the user knows who made the mistake.

import { Failure } from '../api/failure.js';
import { h } from '../lib/dom.js';
import { count, dateTime, plural } from '../lib/format.js';
import { checkbox } from '../ui/controls.js';
import { notice } from '../ui/states.js';
import { authorOf } from './author.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Step } from '../ui/dialog.js' */

/**
 * @param {Schemas['UndoSessions']} found
 * @param {(sessions: string[] | undefined, open: AbortSignal) => Promise<Step>} preview Takes undefined for all sessions.
 * @returns {Step}
 */
export function sessionsStep({ sessions, total }, preview) {
  const rows = sessions.map(sessionRow);
  const all = checkbox(`All ${count(total)} sessions`);
  all.input.addEventListener('change', () => {
    for (const { input } of rows) {
      input.checked = all.input.checked;
      input.disabled = all.input.checked;
    }
  });

  /** @param {AbortSignal} open */
  function run(open) {
    const chosen = rows.filter(({ input }) => input.checked).map(({ input }) => input.value);
    if (chosen.length === 0) throw new Failure({ code: 'BadRequest', message: 'select at least one session' });
    // Name the sessions if possible, so that one that starts deleting now is not included unseen.
    const includesUnlisted = all.input.checked && total > rows.length;
    return preview(includesUnlisted ? undefined : chosen, open);
  }

  return {
    content: [
      notice('warning', 'Select the sessions that made the mistake. Reverting an application’s own changes can make it repeat finished commands and lose data.'),
      h('ul', { class: 'lines boxed', 'aria-label': 'Sessions' },
        rows.map(({ element }) => element),
        total > rows.length && h('li', { class: 'muted' }, `and ${count(total - rows.length)} more; narrow the path or the time to see them`)),
      all.element,
    ],
    action: { label: 'Preview', run },
  };
}

/** @param {Schemas['UndoSessions']['sessions'][number]} row */
function sessionRow({ session, deletions, valueChanges, first, last, paths, morePaths, ...author }) {
  const counts = [deletions > 0 && plural(deletions, 'deletion'), valueChanges > 0 && plural(valueChanges, 'value change')];
  const { input, element } = checkbox(`${counts.filter(Boolean).join(' and ')} by session ${session}`, { value: session });
  const details = h('div', { class: 'check-details' },
    h('div', {}, authorOf(author)),
    h('div', { class: 'hint' }, `${dateTime(first)} to ${dateTime(last)}`),
    h('div', { class: 'path' }, paths.join(', '), morePaths > 0 && ` and ${count(morePaths)} more`));
  return { input, element: h('li', {}, h('div', { class: 'grow' }, element, details)) };
}
