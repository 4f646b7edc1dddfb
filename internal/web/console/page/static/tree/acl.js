// SPDX-License-Identifier: Apache-2.0

// Shows an ACL, and edits it.

import { call } from '../api/client.js';
import { assign, h, refill } from '../lib/dom.js';
import { sentence } from '../lib/format.js';
import { diff } from '../ui/code.js';
import { badge, button, card, checkbox, iconButton, textInput } from '../ui/controls.js';
import { openDialog } from '../ui/dialog.js';
import { notice } from '../ui/states.js';
import { toast } from '../ui/toast.js';

/** @import { Schemas } from '../api/client.js' */
/** @typedef {Schemas['TreeACL']} Entry */

const permissions = Object.entries({ c: 'create', d: 'delete', r: 'read', w: 'write', a: 'admin' });

/** @type {Record<string, string>} */
const examples = { world: 'anyone', digest: 'user, or user:hash', ip: '10.0.0.0/8', sasl: 'user', x509: 'CN=client', auth: 'stands for your credentials' };

/**
 * @param {boolean} writable
 * @param {() => unknown} saved
 */
export function aclCard(writable, saved) {
  /** @type {Schemas['TreeZnode']} */
  let znode;
  const list = h('ul', { class: 'grants' });
  return {
    element: card('ACL', writable && button('Edit ACL', () => edit(znode, saved), { icon: 'edit' }), list),

    /** @param {Schemas['TreeZnode']} latest */
    show(latest) {
      znode = latest;
      refill(list, znode.acl.map(({ scheme, id, perms }) => h('li', {},
        h('span', { class: 'path' }, `${scheme}:${id}`),
        h('span', { class: 'row' }, perms ? permissions.map(([letter, name]) => perms.includes(letter) && badge(name)) : badge('nothing')))));
    },
  };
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
 * @param {Schemas['TreeZnode']} znode
 * @param {() => unknown} saved
 */
function edit({ path, acl, stat: { cZxid, aclVersion } }, saved) {
  const editor = aclEditor(acl);

  /** @param {AbortSignal} signal */
  async function preview(signal) {
    const body = { path, cZxid, aclVersion, acl: editor.read() };
    const answer = await call('put', '/api/v1/acl', { body: { ...body, dryRun: true }, signal }).catch((error) => {
      saved(); // no watch tells of another's new ACL, so the next try needs a new read
      throw error;
    });
    if (answer.diff.same) return { content: h('p', {}, 'The ACL is the same. There is nothing to save.') };
    const force = Boolean(answer.warning);
    const run = async () => {
      await call('put', '/api/v1/acl', { body: { ...body, force } }).finally(saved);
      toast(`Saved the ACL of ${path}.`);
    };
    return {
      content: [answer.warning && notice('warning', sentence(answer.warning)), diff(answer.diff, 'Changes')],
      action: { label: force ? 'Save anyway' : 'Save', destroys: force, run },
    };
  }

  openDialog('Edit the ACL', {
    content: [h('p', { class: 'muted' }, 'An ACL holds for ', h('span', { class: 'path' }, path), ' alone. Its children have their own.'), editor.element],
    action: { label: 'Review', run: preview },
  });
}
