// SPDX-License-Identifier: Apache-2.0

// The preview of a job that writes many znodes. The job is refused if it would do anything else than the preview showed.

import { hasCode } from '../api/failure.js';
import { h } from '../lib/dom.js';
import { count, sentence } from '../lib/format.js';
import { diff } from './code.js';
import { badge, facts } from './controls.js';
import { pathText, shortPath } from './path.js';
import { notice } from './states.js';
import { toast } from './toast.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Leaf } from '../lib/dom.js' */
/** @import { Action, Step } from './dialog.js' */
/** @typedef {Schemas['Plan']['changes'][number]} Row */

const actions = /** @type {const} */ ({
  create: ['create', 'good'], set: ['overwrite', 'warning'], setAcl: ['set ACL', 'warning'], delete: ['delete', 'bad'], raise: ['raise version', 'plain'],
});

/** The rows that a preview has at first. Two previews can be compared only as far as they go. */
const firstRows = 10_000;

/** More rows than this would keep the browser busy for seconds, so they are plain text. */
const mostStyled = 1000;

/** The paths that a comparison of two previews names, for each kind of difference. */
const mostNamed = 5;

/**
 * @typedef {object} Job
 * @property {string} label Of the button that starts it.
 * @property {(mode: Mode, signal?: AbortSignal) => Promise<Schemas['Plan']>} send
 * @property {[string, string | false | undefined][]} [scope] What has selected the changes, as terms and descriptions.
 * @property {string | false} [warning]
 * @property {Leaf[]} [intro]
 * @property {(attempt: Promise<Step | void>, signal: AbortSignal) => Promise<Step | void>} [recover] Wraps each action.
 * @property {() => unknown} [done]
 */

/** @typedef {{dryRun?: boolean, limit?: number, fingerprint?: string, acceptChanges?: boolean}} Mode */

/**
 * Returns the step of a dialog that shows a job's plan.
 * @param {Job} job
 * @param {AbortSignal} signal
 * @param {{plan: Schemas['Plan'], cause: string}} [refused] The previous preview, and why it was not written.
 * @returns {Promise<Step>}
 */
export async function planStep(job, signal, refused, limit = firstRows) {
  const plan = await job.send({ dryRun: true, limit }, signal);
  const { summary, warnings, notes = [], changes, total, fingerprint } = plan;

  /**
   * @param {AbortSignal} open
   * @param {boolean} acceptChanges
   */
  async function write(open, acceptChanges) {
    try {
      toast(sentence((await job.send({ fingerprint, acceptChanges })).summary));
      job.done?.();
      return undefined;
    } catch (error) {
      if (open.aborted || !hasCode(error, 'Changed')) throw error;
      const cause = sentence(/** @type {Error} */ (error).message);
      return { ...await planStep(job, open, { plan, cause }, limit), replaces: true };
    }
  }

  /** @param {AbortSignal} open */
  async function showAll(open) {
    return { ...await planStep(job, open, refused, 2 ** 31 - 1), replaces: true };
  }

  /** @type {(label: string, destroys: boolean, run: Action['run']) => Action} */
  const action = (label, destroys, run) =>
    ({ label, destroys, run: (open) => job.recover?.(run(open), open) ?? run(open) });
  const destroys = changes.some((change) => change.action !== 'create') || total > changes.length;
  return {
    content: [
      ...job.intro ?? [],
      refused && [notice('warning', [refused.cause, ' This is the new plan.']), differences(refused.plan, plan)],
      job.scope && h('div', { class: 'boxed' }, facts(job.scope)),
      h('p', {}, h('strong', {}, sentence(summary))),
      job.warning && notice('warning', job.warning),
      [...warnings, ...notes].map((warning) => notice('warning', sentence(warning))),
      total > 0 && changeList(changes, total),
      changes.flatMap((change) => change.diff && [total > 1 && h('h3', { class: 'path' }, change.path), diff(change.diff, `Change to ${change.path}`)]),
    ].flat(),
    action: total > 0 ? action(job.label, destroys, (open) => write(open, false)) : undefined,
    others: [
      ...(total > changes.length ? [action('Show all rows', false, showAll)] : []),
      ...(refused && total > 0 ? [action('Continue anyway', true, (open) => write(open, true))] : []),
    ],
  };
}

/**
 * Names the rows in which two previews differ, and says how to finish if they always will.
 * @param {Schemas['Plan']} before
 * @param {Schemas['Plan']} after
 */
function differences(before, after) {
  const key = (/** @type {Row} */ { action, path }) => action + path;
  const stamps = (/** @type {Schemas['Plan']} */ plan) => new Map(plan.changes.map((row) => [key(row), row.stamp]));
  const [old, now] = [stamps(before), stamps(after)];
  /** @type {(plan: Schemas['Plan'], other: Schemas['Plan'], inOther: Map<string, string>) => Row[]} */
  const onlyIn = ({ changes }, other, inOther) => {
    const isWhole = other.total === other.changes.length; // otherwise the last rows may be in its unlisted part
    const end = isWhole ? changes.length : changes.findLastIndex((row) => inOther.has(key(row))) + 1;
    return changes.slice(0, end).filter((row) => !inOther.has(key(row)));
  };
  const names = (/** @type {Row[]} */ rows) => {
    const paths = [...new Set(rows.map(({ path }) => shortPath(path)))];
    const more = paths.length > mostNamed ? ` and ${count(paths.length - mostNamed)} more` : '';
    return paths.slice(0, mostNamed).join(', ') + more;
  };
  const changed = after.changes.filter((row) => old.has(key(row)) && old.get(key(row)) !== row.stamp);
  const isPartial = after.total > after.changes.length;
  return h('div', { class: 'stack' },
    facts([
      ['Changed', names(changed)],
      ['New in the plan', names(onlyIn(after, before, old))],
      ['No longer in it', names(onlyIn(before, after, now))],
      ['Not compared', isPartial && `all but the first ${count(after.changes.length)} rows`],
    ]),
    after.total > 0 && h('p', { class: 'hint' }, 'If the znodes keep changing, Continue anyway does what the shell ',
      'would: it reads them once more, and writes without another preview, which can also overwrite or delete newer znodes. A new warning stops it.'));
}

/**
 * @param {Pick<Row, 'action' | 'path'>[]} changes The first ones.
 * @param {number} total
 */
export function changeList(changes, total) {
  const plain = changes.slice(mostStyled).map(({ action, path }) => `${actions[action][0]}  ${path}`);
  return h('ul', { class: 'lines boxed', tabindex: 0, 'aria-label': 'Plan' },
    changes.slice(0, mostStyled)
      .map(({ action, path }) => h('li', {}, badge(actions[action][0], actions[action][1]), pathText(path))),
    plain.length > 0 && h('li', {}, h('pre', {}, plain.join('\n'))),
    total > changes.length && h('li', { class: 'muted' }, `and ${count(total - changes.length)} more`));
}
