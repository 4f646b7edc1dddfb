// SPDX-License-Identifier: Apache-2.0

// What the editors of values and of ACLs do when somebody else has saved first.

import { hasCode } from '../api/failure.js';
import { h, newID } from '../lib/dom.js';
import { plural } from '../lib/format.js';
import { diff } from '../ui/code.js';
import { notice } from '../ui/states.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Leaf } from '../lib/dom.js' */
/** @import { Step } from '../ui/dialog.js' */

/**
 * @template Item
 * @typedef {{items: Item[], keys?: string[], conflict?: {base: Item[], mine: Item[], theirs: Item[], member?: string, canKeepBoth?: boolean}}} Section
 */

/** @typedef {'theirs' | 'mine' | 'both'} Choice */

/**
 * @param {Schemas['TreeZnode']} base
 * @param {Schemas['TreeZnode']} latest
 */
export function whatHappened(base, latest) {
  return `Someone ${base.stat.cZxid === latest.stat.cZxid ? 'changed' : 'deleted and recreated'} this znode while you were editing.`;
}

/**
 * Runs a step of a save. If the znode has changed, it merges instead. The step that follows replaces the outdated one.
 * @param {Promise<Step | void>} attempt
 * @param {(signal: AbortSignal) => Promise<Step>} merge
 * @param {AbortSignal} signal
 * @returns {Promise<Step | void>}
 */
export async function orMerge(attempt, merge, signal) {
  try {
    return await attempt;
  } catch (error) {
    if (signal.aborted || !hasCode(error, 'BadVersion')) throw error;
  }
  return mergeOnce(merge(signal), merge);
}

/**
 * A busy znode can change during every merge, so each further try takes a click.
 * @param {Promise<Step>} attempt
 * @param {(signal: AbortSignal) => Promise<Step>} merge
 * @returns {Promise<Step>}
 */
export async function mergeOnce(attempt, merge) {
  try {
    return { ...await attempt, replaces: true };
  } catch (error) {
    if (!hasCode(error, 'BadVersion')) throw error;
    return {
      content: notice('warning', 'Someone changed this znode again. Nothing was saved.'),
      action: { label: 'Merge again', run: (signal) => mergeOnce(merge(signal), merge) },
      replaces: true,
    };
  }
}

/**
 * Passes the result of a merge to next. If there are conflicts, it first returns a step that asks about each.
 * No side is chosen in advance, so the main button alone cannot take the other person's change back.
 * @template Item
 * @param {object} job
 * @param {Section<Item>[]} job.sections
 * @param {string} job.cause From whatHappened.
 * @param {Schemas['ValueDiff']} job.theirChange
 * @param {(item: Item) => string} job.text
 * @param {boolean} job.inOrder The items are lines. So a conflict has neighbours, and two additions can both be kept.
 * @param {(items: Item[], news: Leaf[], signal: AbortSignal, choices: Choice[]) => Promise<Step>} job.next It gets a choice for each conflict.
 * @param {(signal: AbortSignal) => Promise<Step>} job.again Begins a new merge.
 * @param {AbortSignal} signal
 * @returns {Promise<Step>}
 */
export async function resolve({ sections, cause, theirChange, text, inOrder, next, again }, signal) {
  // Changes on different lines can still contradict each other, and only a person can tell.
  const news = (/** @type {string} */ outcome) => [
    notice('info', outcome),
    !theirChange.same && h('div', { class: 'stack' },
      h('h3', {}, 'Their change'), diff(theirChange, 'Their change'), h('h3', {}, 'Your change')),
  ];
  const total = sections.filter(({ conflict }) => conflict).length;
  if (total === 0) {
    const merged = sections.flatMap(({ items }) => items);
    return next(merged, news(`${cause} Their change is kept, and yours is merged into it.`), signal, []);
  }
  const chosen = sections.map(({ items }) => items);
  const lines = (/** @type {Item[]} */ items) => (items.length > 0 ? h('pre', {}, items.map(text).join('\n')) : h('em', { class: 'muted' }, 'nothing'));
  /** @type {Choice[]} */
  const choices = [];
  let asked = 0;
  const forms = sections.map(({ conflict, keys }, i) => {
    if (!conflict) return null;
    const { base, mine, theirs, member, canKeepBoth = inOrder && !keys && base.length === 0 } = conflict;
    const [name, index] = [newID(), asked++];
    const choice = (/** @type {Choice} */ side, /** @type {Item[]} */ items) => {
      const onchange = () => ([chosen[i], choices[index]] = [items, side]);
      const label = `Keep ${side}`;
      return h('label', {}, h('span', { class: 'check' }, h('input', { type: 'radio', name, required: true, 'aria-label': label, onchange }), label), lines(items));
    };
    const above = inOrder ? sections[i - 1]?.items.slice(-2) ?? [] : [];
    return h('fieldset', { class: 'conflict' },
      h('legend', {}, `Conflict ${index + 1} of ${total}`, member && [', in ', h('span', { class: 'path' }, member)]),
      keys && h('p', {}, `Both of you set ${keys.join(', ')}, on different lines.`),
      above.length > 0 && h('div', { class: 'muted' }, h('span', {}, 'Lines above'), lines(above)),
      h('div', { class: 'muted' }, h('span', {}, 'Original'), lines(base)),
      choice('theirs', theirs),
      choice('mine', mine),
      canKeepBoth && choice('both', [...theirs, ...mine]));
  });
  const decided = news('This is the other person’s version, with your changes and choices.');
  return {
    content: [notice('warning', `${cause} Your changes have ${plural(total, 'conflict')} with theirs. Nothing is saved yet.`), forms],
    action: { label: 'Review', run: (open) => mergeOnce(next(chosen.flat(), decided, open, choices), again) },
  };
}
