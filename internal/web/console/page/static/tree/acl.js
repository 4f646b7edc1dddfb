// SPDX-License-Identifier: Apache-2.0

// Shows an ACL, and edits it.

import { call } from '../api/client.js';
import { assign, h, refill } from '../lib/dom.js';
import { sentence } from '../lib/format.js';
import { diff } from '../ui/code.js';
import { badge, button, card, checkbox, iconButton, textInput } from '../ui/controls.js';
import { openDialog } from '../ui/dialog.js';
import { planStep } from '../ui/plan.js';
import { notice } from '../ui/states.js';
import { toast } from '../ui/toast.js';
import { orMerge, resolve, whatHappened } from './merge.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Leaf } from '../lib/dom.js' */
/** @import { Step } from '../ui/dialog.js' */
/** @typedef {Schemas['TreeACL']} Entry */

const permissions = Object.entries({ c: 'create', d: 'delete', r: 'read', w: 'write', a: 'admin' });

/** @type {Record<string, string>} */
const examples = { world: 'anyone', digest: 'user, or user:hash', ip: '10.0.0.0/8', sasl: 'user', x509: 'CN=client', auth: 'uses your credentials' };

/**
 * @param {boolean} writable
 * @param {() => unknown} saved
 */
export function aclCard(writable, saved) {
  /** @type {Schemas['TreeZnode']} */
  let znode;
  const list = h('ul', { class: 'grants' });
  const limit = h('p', { class: 'hint' });
  return {
    element: card('ACL', writable && button('Edit ACL', () => edit(znode.path, saved), { icon: 'edit' }), list, limit),

    /** @param {Schemas['TreeZnode']} latest */
    show(latest) {
      znode = latest;
      refill(list, grants(znode.acl));
      limit.hidden = !znode.listedAncestor && !znode.subtreesUnknown;
      refill(limit, znode.listedAncestor
        ? ['Also limited by the ACL of ', h('span', { class: 'path' }, znode.listedAncestor), ', which acl.subtrees lists.']
        : 'If acl.subtrees lists an ancestor, its ACL also applies. The console cannot tell, unless it is started with --acl-subtrees.');
    },
  };
}

/**
 * Returns the items of a list that shows an ACL.
 * @param {Entry[]} acl
 */
export function grants(acl) {
  return acl.map(({ scheme, id, perms }) => h('li', {},
    h('span', { class: 'path' }, `${scheme}:${id}`),
    h('span', { class: 'row' },
      perms ? permissions.map(([letter, name]) => perms.includes(letter) && badge(name)) : badge('nothing'))));
}

/**
 * Returns a form for the entries of an ACL.
 * @param {Entry[]} acl
 */
export function aclEditor(acl) {
  /** @type {Map<Element, () => Entry>} */
  const entries = new Map();
  const list = h('div', { class: 'stack' });

  /** @param {Entry} entry */
  function add(entry) {
    const scheme = textInput({ value: entry.scheme, list: 'schemes', required: true, 'aria-label': 'Scheme' });
    const id = textInput({ value: entry.id, 'aria-label': 'Identity' });
    const password = textInput({ type: 'password', autocomplete: 'new-password', required: true, 'aria-label': 'Password', placeholder: 'password' });
    const boxes = permissions.map(([letter, name]) => checkbox(name, { value: letter, checked: entry.perms.includes(letter) }));
    const adapt = () => {
      const needless = scheme.value !== 'digest' || id.value.includes(':');
      assign(password, { hidden: needless, disabled: needless });
      id.placeholder = examples[scheme.value] ?? '';
    };
    const drop = () => {
      entries.delete(row);
      row.remove();
      more.focus();
    };
    /** @type {HTMLElement} */
    const row = h('fieldset', { class: 'acl-entry', 'aria-label': 'Entry', oninput: adapt },
      scheme, h('div', { class: 'pair' }, id, password), iconButton('close', 'Remove the entry', drop),
      h('div', { class: 'row' }, boxes.map(({ element }) => element)));
    entries.set(row, () => ({
      scheme: scheme.value, id: id.value, password: password.disabled ? undefined : password.value,
      perms: boxes.map(({ input }) => (input.checked ? input.value : '')).join(''),
    }));
    adapt();
    list.append(row);
    return id;
  }

  const more = button('Add an entry', () => add({ scheme: 'digest', id: '', perms: 'r' }).focus(), { icon: 'plus' });
  acl.forEach(add);
  return {
    element: h('div', { class: 'stack' }, list, h('div', {}, more), h('datalist', { id: 'schemes' }, Object.keys(examples).map((value) => h('option', { value })))),
    read: () => [...entries.values()].map((read) => read()),
  };
}

/**
 * @param {string} path
 * @param {() => unknown} saved
 */
function edit(path, saved) {
  saved(); // no watch tells of a new ACL, so the one on the screen may be outdated
  openDialog('Edit the ACL', async (signal) => {
    const znode = await call('get', '/api/v1/znode', { query: { path }, signal });
    return form(znode, saved);
  });
}

/**
 * @param {Schemas['TreeZnode']} znode
 * @param {() => unknown} saved
 * @returns {Step}
 */
function form(znode, saved) {
  const { path } = znode;
  const editor = aclEditor(znode.acl);
  const recursive = checkbox('Also replace the ACL of every znode below it');

  /**
   * @param {Schemas['TreeZnode']} base
   * @param {Entry[]} acl
   * @param {AbortSignal} signal
   * @param {Leaf[]} [news] What a merge has done.
   * @returns {Promise<Step>}
   */
  async function preview(base, acl, signal, news) {
    const body = { path, cZxid: base.stat.cZxid, aclVersion: base.stat.aclVersion, acl };
    if (recursive.input.checked) {
      return planStep({
        label: 'Replace ACLs',
        intro: news,
        send: (mode, open) => call('post', '/api/v1/acl/subtree', { body: { ...body, ...mode }, signal: open }),
        recover: (attempt, open) => orMerge(attempt, merger(base, acl), open),
        done: saved,
      }, signal);
    }
    const answer = await call('put', '/api/v1/acl', { body: { ...body, dryRun: true }, signal });
    if (answer.diff.same) return { content: h('p', {}, 'The ACL is unchanged. There is nothing to save.') };
    const force = Boolean(answer.warning);
    const write = async () => {
      await call('put', '/api/v1/acl', { body: { ...body, force } }).finally(saved);
      toast(`Saved the ACL of ${path}.`);
    };
    return {
      content: [news, answer.warning && notice('warning', sentence(answer.warning)), diff(answer.diff, 'Changes')],
      action: { label: force ? 'Save anyway' : 'Save', destroys: force, run: (open) => orMerge(write(), merger(base, acl), open) },
    };
  }

  /**
   * Returns the function that merges an edit of base with the ACL that the znode has by then.
   * @param {Schemas['TreeZnode']} base
   * @param {Entry[]} mine
   * @returns {(signal: AbortSignal) => Promise<Step>}
   */
  function merger(base, mine) {
    return async (signal) => {
      saved(); // no watch has told the page of the new ACL
      const latest = await call('get', '/api/v1/znode', { query: { path }, signal });
      const body = { base: base.acl, mine, theirs: latest.acl };
      const { sections, theirChange } = await call('post', '/api/v1/merge/acl', { body, signal });
      return resolve({
        sections,
        theirChange,
        cause: whatHappened(base, latest),
        text: ({ scheme, id, perms }) => `${scheme}:${id}:${perms}`,
        inOrder: false,
        next: (acl, news, open) => preview(latest, acl, open, news),
        again: merger(base, mine),
      }, signal);
    };
  }

  /** @param {AbortSignal} signal */
  async function review(signal) {
    const acl = editor.read();
    const step = await orMerge(preview(znode, acl, signal), merger(znode, acl), signal);
    return step && { ...step, replaces: false }; // Back leads to the form
  }

  return {
    content: [
      h('p', { class: 'muted' }, 'This ACL applies only to ', h('span', { class: 'path' }, path),
        ', unless the setting acl.subtrees extends it to the znodes below.'),
      editor.element,
      recursive.element,
    ],
    action: { label: 'Review', run: review },
  };
}
