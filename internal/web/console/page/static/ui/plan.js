// SPDX-License-Identifier: Apache-2.0

// The preview of a job that writes many znodes. The job is refused if it would do anything else than the preview showed.

import { hasCode } from '../api/failure.js';
import { h } from '../lib/dom.js';
import { count, sentence } from '../lib/format.js';
import { diff } from './code.js';
import { badge, facts } from './controls.js';
import { pathText } from './path.js';
import { notice } from './states.js';
import { toast } from './toast.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Step } from './dialog.js' */

const actions = /** @type {const} */ ({
  create: ['create', 'good'], set: ['overwrite', 'warning'], setAcl: ['set ACL', 'warning'], delete: ['delete', 'bad'], raise: ['raise version', 'plain'],
});

/**
 * Returns the step of a dialog that shows a job's plan.
 * @param {object} job
 * @param {string} job.label Of the button that starts it.
 * @param {(mode: {dryRun?: boolean, fingerprint?: string}, signal?: AbortSignal) => Promise<Schemas['Plan']>} job.send
 * @param {[string, string | false | undefined][]} [job.scope] What has selected the changes, as terms and their descriptions.
 * @param {string | false} [job.warning]
 * @param {() => unknown} [job.done]
 * @param {AbortSignal} signal
 * @param {string} [news] Why there is a second preview.
 * @returns {Promise<Step>}
 */
export async function planStep(job, signal, news) {
  const { summary, warnings, notes = [], changes, total, fingerprint } = await job.send({ dryRun: true }, signal);

  /** @param {AbortSignal} open */
  async function run(open) {
    try {
      toast(sentence((await job.send({ fingerprint })).summary));
      job.done?.();
      return undefined;
    } catch (error) {
      if (open.aborted || !hasCode(error, 'Changed')) throw error;
      return planStep(job, open, 'The znodes have changed since the preview, so nothing was written. This is the new plan.');
    }
  }

  return {
    content: [
      news && notice('warning', news),
      job.scope && h('div', { class: 'boxed' }, facts(job.scope)),
      h('p', {}, h('strong', {}, sentence(summary))),
      job.warning && notice('warning', job.warning),
      [...warnings, ...notes].map((warning) => notice('warning', sentence(warning))),
      total > 0 && changeList(changes, total),
      changes.flatMap((change) => change.diff && [total > 1 && h('h3', { class: 'path' }, change.path), diff(change.diff, `Change to ${change.path}`)]),
    ].flat(),
    replaces: Boolean(news),
    action: total > 0 ? { label: job.label, destroys: total > changes.length || changes.some(({ action }) => action !== 'create'), run } : undefined,
  };
}

/**
 * @param {Schemas['Plan']['changes']} changes The first ones.
 * @param {number} total
 */
export function changeList(changes, total) {
  return h('ul', { class: 'lines boxed', tabindex: 0, 'aria-label': 'Plan' },
    changes.map(({ action, path }) => h('li', {}, badge(actions[action][0], actions[action][1]), pathText(path))),
    total > changes.length && h('li', { class: 'muted' }, `and ${count(total - changes.length)} more`));
}
