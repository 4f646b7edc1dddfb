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
import { orMerge, resolve, whatHappened } from './merge.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Step } from '../ui/dialog.js' */

/**
 * @typedef {object} Draft
 * @property {Schemas['TreeZnode']} base The znode as the edit found it, or as it was last merged.
 * @property {Schemas['ValueView']} chosen The part of the view that was not guessed.
 * @property {string} text
 * @property {boolean} isNull
 * @property {boolean} [concealed] The credentials that have read it are gone, so it waits until its znode can be read.
 */

/**
 * Returns the text with which an edit of a znode begins.
 * @param {Schemas['TreeZnode']} znode
 */
export function textOf({ value }) {
  return value.indented ?? value.text;
}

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
 * @param {() => void} merged The draft has got another base and text.
 */
export function review(draft, saved, merged) {
  const { path } = draft.base;

  /**
   * @param {AbortSignal} signal
   * @param {string} [news] What a merge has done.
   * @returns {Promise<Step>}
   */
  async function preview(signal, news) {
    const { base: { stat: { cZxid, dataVersion }, value }, text, isNull } = draft;
    const body = { path, cZxid, dataVersion, view: value.view, indented: Boolean(value.indented), ...(isNull ? { null: true } : { text }) };
    const answer = await call('put', '/api/v1/znode', { body: { ...body, dryRun: true }, signal });
    if (answer.diff.same) return { content: h('p', {}, 'The value is unchanged. There is nothing to save.') };
    const write = async () => {
      await call('put', '/api/v1/znode', { body });
      toast(`Saved ${path}.`);
      saved();
    };
    const destroys = Boolean(news) && isNull;
    const label = answer.warning ? 'Save anyway' : 'Save';
    return {
      content: [
        news && notice(destroys ? 'warning' : 'info', news),
        h('p', {}, `This replaces version ${dataVersion} of `, h('span', { class: 'path' }, path), '.'),
        answer.warning && notice('bad', sentence(answer.warning)),
        diff(answer.diff, 'Changes'),
      ],
      action: { label: destroys ? 'Remove their value' : label, destroys: destroys || Boolean(answer.warning), run: (open) => orMerge(write(), merge, open) },
    };
  }

  /**
   * @param {AbortSignal} signal
   * @returns {Promise<Step>}
   */
  async function merge(signal) {
    const { base } = draft;
    const latest = await call('get', '/api/v1/znode', { query: { path, ...draft.chosen, format: base.value.view.format, indent: true }, signal });
    const cause = whatHappened(base, latest);
    if (draft.isNull && !base.value.null) {
      rebase(latest, textOf(latest), true);
      return preview(signal, `${cause} Null would remove their value.`);
    }
    const body = { base: textOf(base), mine: draft.text, theirs: textOf(latest), byMembers: base.value.view.format !== 'hex' };
    const { sections, members } = await call('post', '/api/v1/merge/text', { body, signal });
    const show = (/** @type {string} */ text, /** @type {string} */ news, /** @type {AbortSignal} */ open) => {
      rebase(latest, text, latest.value.null && text === '');
      return preview(open, news);
    };
    if (!members) {
      return resolve({ sections, cause, text: String, inOrder: true, next: (lines, news, open) => show(lines.join('\n'), news, open), again: merge }, signal);
    }
    return resolve({
      sections: members.conflicts.map((conflict) => ({ items: [], conflict })),
      cause,
      text: String,
      inOrder: false,
      // The commas depend on the choices, so the console joins the text.
      async next(_, news, open, choices) {
        const decided = choices.length > 0 ? await call('post', '/api/v1/merge/text', { body: { ...body, choices }, signal: open }) : null;
        return show((decided?.members ?? members).text, news, open);
      },
      again: merge,
    }, signal);
  }

  /**
   * @param {Schemas['TreeZnode']} base
   * @param {string} text
   * @param {boolean} isNull
   */
  function rebase(base, text, isNull) {
    Object.assign(draft, { base, text, isNull });
    merged();
  }

  /**
   * @param {unknown} error
   * @returns {Step}
   */
  function offerToCreate(error) {
    const { base: { acl, ephemeral, value: { view } }, text, isNull } = draft;
    if (!hasCode(error, 'NoNode') || ephemeral) throw error;
    const run = async () => {
      await call('post', '/api/v1/znode', { body: { path, text: isNull ? null : text, view, acl } });
      toast(`Created ${path}.`);
      saved();
    };
    return {
      content: notice('warning', `Someone deleted ${path} while you were editing. You can create it again, with your text and the ACL that it had when you began.`),
      action: { label: 'Create it again', destroys: true, run },
    };
  }

  openDialog('Save the value', (signal) => orMerge(preview(signal), merge, signal).catch(offerToCreate), { large: true });
}
