// SPDX-License-Identifier: Apache-2.0

// The dialog that creates a znode.

import { call } from '../api/client.js';
import { addressOf, go } from '../frame/address.js';
import { h } from '../lib/dom.js';
import { join } from '../lib/paths.js';
import { code } from '../ui/code.js';
import { checkbox, field, select, textInput } from '../ui/controls.js';
import { openDialog } from '../ui/dialog.js';
import { notice } from '../ui/states.js';
import { toast } from '../ui/toast.js';
import { aclEditor } from './acl.js';

/** @import { Schemas } from '../api/client.js' */

/** @type {Record<string, Schemas['ValueView']>} */
const views = {
  'UTF-8 text': { format: 'text', charset: 'utf-8' },
  'GBK text': { format: 'text', charset: 'gbk' },
  'Latin-1 text': { format: 'text', charset: 'iso-8859-1' },
  'Hex bytes': { format: 'hex' },
};

/** @param {string} parent */
export function create(parent) {
  // No watch tells of a new ACL, so the one on the screen may be open while the parent is closed.
  openDialog('New znode', async (signal) => form(await call('get', '/api/v1/znode', { query: { path: parent }, signal })));
}

/** @param {Schemas['TreeZnode']} znode The parent. */
function form({ path: parent, acl: inherited }) {
  const name = textInput({ required: true, pattern: '[^\\/]+', title: 'A name cannot contain a slash.' });
  const text = h('textarea', { class: 'mono', rows: 5, spellcheck: 'false' });
  const view = select(Object.fromEntries(Object.keys(views).map((label) => [label, label])), '', { 'aria-label': 'Value encoding' });
  const none = checkbox('Null', { onchange: () => (text.disabled = view.disabled = none.input.checked) });
  const kind = select({ persistent: 'Persistent', sequential: 'Sequential: appends a number', container: 'Container: deleted after its last child' }, 'persistent');
  // A server shows the hash of a password only to an admin, and an x to others. Without the x, the form asks for the password.
  const isHidden = (/** @type {Schemas['TreeACL']} */ { scheme, id }) => scheme === 'digest' && id.endsWith(':x');
  const acl = aclEditor(inherited.map((entry) => (isHidden(entry) ? { ...entry, id: entry.id.slice(0, -2) } : entry)));
  const advice = inherited.some(isHidden) && ' The server hides its passwords from you: type them, or use the auth scheme for your own credentials.';

  /** @param {AbortSignal} signal */
  async function run(signal) {
    const body = {
      path: join(parent, name.value), text: none.input.checked ? null : text.value, view: views[view.value], acl: acl.read(),
      sequential: kind.value === 'sequential', container: kind.value === 'container',
    };
    const write = async () => {
      const { path } = await call('post', '/api/v1/znode', { body });
      toast(`Created ${path}.`);
      go(addressOf('tree', path));
    };
    const { warning } = await call('post', '/api/v1/znode', { body: { ...body, dryRun: true }, signal });
    if (!warning) return write();
    return {
      content: [notice('bad', warning), h('div', { class: 'boxed' }, code({ tokens: [{ kind: 'plain', text: text.value }], view: body.view }, 'Your text'))],
      action: { label: 'Create anyway', destroys: true, run: write },
    };
  }

  return {
    content: [
      field('Name', name, `Below ${parent}. A name cannot contain a slash.`),
      field('Value', text), h('div', { class: 'row' }, view, none.element),
      field('Kind', kind),
      h('div', {}, h('h3', {}, 'ACL'), h('p', { class: 'hint' }, 'This is a copy of the parent’s ACL.', advice)), acl.element,
    ],
    action: { label: 'Create', run },
  };
}
