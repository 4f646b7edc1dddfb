// SPDX-License-Identifier: Apache-2.0

// The step of Undo deletions that asks whose changes to revert. Nothing is preselected: only the user knows who made the mistake.

import { Failure } from '../api/failure.js';
import { h } from '../lib/dom.js';
import { count, dateTime, plural } from '../lib/format.js';
import { badge, checkbox } from '../ui/controls.js';
import { notice } from '../ui/states.js';
import { authorOf, nameOf } from './author.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Step } from '../ui/dialog.js' */
/** @typedef {Schemas['UndoSessions']['sessions'][number]} Session */

export const repeatedWork = 'Reverting an application’s own changes can make it repeat finished commands and lose data.';

/**
 * @param {Schemas['UndoSessions']} found
 * @param {(sessions: string[] | undefined, open: AbortSignal) => Promise<Step>} preview Takes undefined for all sessions.
 * @returns {Step}
 */
export function sessionsStep({ sessions, total }, preview) {
  const groups = [...Map.groupBy(sessions, ({ group, session }) => group ?? session).values()].map(groupRow);
  const inputs = groups.flatMap((group) => group.inputs);
  const all = checkbox(`All ${count(total)} sessions`);
  const list = h('ul', { class: 'lines boxed', 'aria-label': 'Sessions' },
    groups.map(({ element }) => element),
    total > inputs.length && h('li', { class: 'muted' }, `and ${count(total - inputs.length)} more; narrow the path or the time to see them`));
  const element = h('div', { class: 'stack' }, list, all.element);
  standFor(all.input, inputs, element);
  for (const group of groups) {
    if (group.input) standFor(group.input, group.inputs, element);
  }

  /** @param {AbortSignal} open */
  function run(open) {
    const chosen = inputs.filter((input) => input.checked).map((input) => input.value);
    if (chosen.length === 0) throw new Failure({ code: 'BadRequest', message: 'select at least one session' });
    // Name the sessions if possible, so that one that starts deleting now is not included unseen.
    const includesUnlisted = all.input.checked && total > inputs.length;
    return preview(includesUnlisted ? undefined : chosen, open);
  }

  return {
    content: [
      notice('warning', `Select the authors of the mistake, or select all and clear the others. ${repeatedWork}`),
      element,
    ],
    action: { label: 'Preview', run },
  };
}

/**
 * Makes one checkbox set several, and show their state.
 * @param {HTMLInputElement} box
 * @param {HTMLInputElement[]} members
 * @param {HTMLElement} around It has all checkboxes that can change the members.
 */
function standFor(box, members, around) {
  box.addEventListener('change', () => members.forEach((member) => (member.checked = box.checked)));
  around.addEventListener('change', () => {
    box.checked = members.every(({ checked }) => checked);
    box.indeterminate = !box.checked && members.some(({ checked }) => checked);
  });
}

/**
 * Returns the row of one user at one address. A shell loop has a session for each command.
 * @param {Session[]} members
 * @returns {{input?: HTMLInputElement, inputs: HTMLInputElement[], element: HTMLElement}}
 */
function groupRow(members) {
  const rows = members.map(sessionRow);
  const inputs = rows.map(({ input }) => input);
  if (rows.length === 1 && rows[0]) return { inputs, element: rows[0].element };
  const times = members.flatMap(({ first, last }) => [first, last]).sort();
  const paths = [...new Set(members.flatMap((member) => member.paths))];
  const morePaths = members.reduce((sum, member) => sum + member.morePaths, Math.max(0, paths.length - 3));
  const { input, element } = checkbox(`${countsOf(members)} by ${count(members.length)} sessions`);
  const details = h('div', { class: 'check-details' },
    h('div', {}, nameOf(members[0] ?? {})),
    extentOf({ first: times[0] ?? '', last: times.at(-1) ?? '', paths: paths.slice(0, 3), morePaths }),
    h('details', {}, h('summary', {}, 'Choose sessions'), h('ul', {}, rows.map((row) => row.element))));
  return { input, inputs, element: h('li', {}, h('div', { class: 'grow' }, element, details)) };
}

/** @param {Session} row */
function sessionRow(row) {
  const { session, ...author } = row;
  const { input, element } = checkbox(`${countsOf([row])} by session ${session}`, { value: session });
  const details = h('div', { class: 'check-details' }, h('div', {}, authorOf(author), row.application && [' ', badge('probably an application', 'warning')]), extentOf(row));
  return { input, element: h('li', {}, h('div', { class: 'grow' }, element, details)) };
}

/** @param {Session[]} rows */
function countsOf(rows) {
  const sum = (/** @type {'deletions' | 'valueChanges'} */ key, /** @type {string} */ noun) => {
    const n = rows.reduce((total, row) => total + row[key], 0);
    return n > 0 && plural(n, noun);
  };
  return [sum('deletions', 'deletion'), sum('valueChanges', 'value change')].filter(Boolean).join(' and ');
}

/** @param {Pick<Session, 'first' | 'last' | 'paths' | 'morePaths'>} row */
function extentOf({ first, last, paths, morePaths }) {
  return [
    h('div', { class: 'hint' }, `${dateTime(first)} to ${dateTime(last)}`),
    h('div', { class: 'path' }, paths.join(', '), morePaths > 0 && ` and ${count(morePaths)} more`),
  ];
}
