// SPDX-License-Identifier: Apache-2.0

// Saves an edited value. The user sees the diff first, and the write names the version of that diff.

import { call } from '../api/client.js';
import { hasCode } from '../api/failure.js';
import { h } from '../lib/dom.js';
import { sentence } from '../lib/format.js';
import { diff } from '../ui/code.js';
import { openDialog } from '../ui/dialog.js';
import { notice } from '../ui/states.js';
import { toast } from '../ui/toast.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Step } from '../ui/dialog.js' */
/** @typedef {{base: Schemas['TreeZnode'], text: string, isNull: boolean}} Draft The base is the znode as the edit found it. */

/**
 * @param {Draft} draft
 * @param {Schemas['TreeZnode']} znode
 */
export function isOutdated({ base }, { stat }) {
  return base.stat.mZxid !== stat.mZxid;
}

/**
 * @param {Draft} draft
 * @param {() => void} saved
 */
export function review({ base, text, isNull }, saved) {
  const { path, value: { view } } = base;

  /**
   * @param {Schemas['TreeStat']} stat Of the version to replace.
   * @param {AbortSignal} signal
   * @returns {Promise<Step>}
   */
  async function preview({ cZxid, dataVersion }, signal) {
    const body = { path, cZxid, dataVersion, view, ...(isNull ? { null: true } : { text }) };
    const answer = await call('put', '/api/v1/znode', { body: { ...body, dryRun: true }, signal });
    if (answer.diff.same) return { content: h('p', {}, 'Your text is the same as the value. There is nothing to save.') };
    const run = async () => {
      await call('put', '/api/v1/znode', { body });
      toast(`Saved ${path}.`);
      saved();
    };
    return {
      content: [
        h('p', {}, `This replaces version ${dataVersion} of `, h('span', { class: 'path' }, path), '.'),
        answer.warning && notice('warning', sentence(answer.warning)),
        diff(answer.diff, 'Changes'),
      ],
      action: { label: 'Save', run: () => run().catch(conflict) },
    };
  }

  /**
   * @param {unknown} error
   * @returns {Step}
   */
  function conflict(error) {
    if (!hasCode(error, 'BadVersion')) throw error;
    const compare = async (/** @type {AbortSignal} */ signal) => preview((await call('get', '/api/v1/znode', { query: { path }, signal })).stat, signal);
    return {
      content: notice('warning', 'Somebody has changed this znode since you began to edit. Nothing is saved, and your text is still in the editor.'),
      action: { label: 'Compare with the new value', run: (signal) => compare(signal).catch(conflict) },
    };
  }

  openDialog('Save the value', (signal) => preview(base.stat, signal).catch(conflict), { large: true });
}
