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
import { grants } from './acl.js';
import { orMerge, resolve, whatHappened } from './merge.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Leaf } from '../lib/dom.js' */
/** @import { Step } from '../ui/dialog.js' */

/**
 * @typedef {object} Draft
 * @property {Schemas['TreeZnode']} base The znode as the edit found it, or as it was last merged.
 * @property {Schemas['ValueView']} chosen The part of the view that was not guessed.
 * @property {Schemas['TreeACL'][]} [acl] As it was last read during the edit. No watch tells of a new ACL, so that of
 *   the base may be outdated.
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
   * @param {Leaf[]} [news] What a merge has done.
   * @param {Draft['acl']} [acl] Creates the znode again with this ACL.
   * @returns {Promise<Step>}
   */
  async function preview(signal, news, acl) {
    const { base: { stat: { cZxid, dataVersion }, value, dataBase64 }, text, isNull } = draft;
    const body = {
      path, cZxid, dataVersion, view: value.view, indented: Boolean(value.indented),
      recreate: acl && { dataBase64, acl }, ...(isNull ? { null: true } : { text }),
    };
    const answer = await call('put', '/api/v1/znode', { body: { ...body, dryRun: true }, signal });
    if (answer.diff.same && !acl) return { content: h('p', {}, 'The value is unchanged. There is nothing to save.') };
    const write = async () => {
      await call('put', '/api/v1/znode', { body });
      toast(`${acl ? 'Created' : 'Saved'} ${path}.`);
      saved();
    };
    const changes = [answer.warning && notice('bad', sentence(answer.warning)), diff(answer.diff, 'Changes')];
    if (acl) {
      const offer = `Someone deleted ${path} while you were editing. You can create it again, with this ACL:`;
      return {
        content: [notice('warning', offer), h('ul', { class: 'grants boxed' }, grants(acl)), changes],
        action: { label: 'Create it again', destroys: true, run: (open) => orMerge(write(), merge, open) },
        replaces: true,
      };
    }
    const destroys = Boolean(news) && isNull;
    const label = answer.warning ? 'Save anyway' : 'Save';
    const replaced = h('p', {}, `This replaces version ${dataVersion} of `, h('span', { class: 'path' }, path), '.');
    return {
      content: [news, replaced, changes],
      action: {
        label: destroys ? 'Remove their value' : label,
        destroys: destroys || Boolean(answer.warning),
        run: (open) => recover(write(), open),
      },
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
      return preview(signal, [notice('warning', `${cause} Null would remove their value.`)]);
    }
    const body = { base: textOf(base), mine: draft.text, theirs: textOf(latest), byMembers: base.value.view.format !== 'hex' };
    const { sections, members, theirChange } = await call('post', '/api/v1/merge/text', { body, signal });
    const show = (/** @type {string} */ text, /** @type {Leaf[]} */ news, /** @type {AbortSignal} */ open) => {
      rebase(latest, text, latest.value.null && text === '');
      return preview(open, news);
    };
    if (!members) {
      return resolve({
        sections, cause, theirChange, text: String, inOrder: true, again: merge,
        next: (lines, news, open) => show(lines.join('\n'), news, open),
      }, signal);
    }
    return resolve({
      sections: members.conflicts.map((conflict) => ({ items: [], conflict })),
      cause,
      theirChange,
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
   * Runs a step of the save. It merges if the znode has changed, and offers to create one that was deleted.
   * @param {Promise<Step | void>} attempt
   * @param {AbortSignal} signal
   */
  async function recover(attempt, signal) {
    try {
      return await orMerge(attempt, merge, signal);
    } catch (error) {
      if (signal.aborted || !hasCode(error, 'NoNode') || draft.base.ephemeral || !draft.acl) throw error;
      return orMerge(preview(signal, undefined, draft.acl), merge, signal);
    }
  }

  openDialog('Save the value', (signal) => recover(preview(signal), signal), { large: true });
}
