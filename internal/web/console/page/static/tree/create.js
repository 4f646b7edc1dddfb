// SPDX-License-Identifier: Apache-2.0

// The dialog that creates a znode.

import { call } from '../api/client.js';
import { addressOf, go } from '../frame/address.js';
import { h } from '../lib/dom.js';
import { join } from '../lib/paths.js';
import { checkbox, field, select, textInput } from '../ui/controls.js';
import { openDialog } from '../ui/dialog.js';
import { toast } from '../ui/toast.js';
import { aclEditor } from './acl.js';

/** @import { Schemas } from '../api/client.js' */

/** @type {Record<string, Schemas['ValueView']>} */
const views = { 'Text in UTF-8': { format: 'text', charset: 'utf-8' }, 'Text in GBK': { format: 'text', charset: 'gbk' }, 'Bytes in hex': { format: 'hex' } };

/** @param {string} parent */
export function create(parent) {
  const name = textInput({ required: true });
  const text = h('textarea', { class: 'mono', rows: 5, spellcheck: 'false' });
  const view = select(Object.fromEntries(Object.keys(views).map((label) => [label, label])), '', { 'aria-label': 'Form of the value' });
  const none = checkbox('Null', { onchange: () => (text.disabled = view.disabled = none.input.checked) });
  const kind = select({ persistent: 'Persistent', sequential: 'Sequential: the name gets a number', container: 'Container: goes with its last child' }, 'persistent');
  const acl = aclEditor([{ scheme: 'world', id: 'anyone', perms: 'cdrwa' }]);

  async function run() {
    const { path } = await call('post', '/api/v1/znode', {
      body: {
        path: join(parent, name.value), text: none.input.checked ? null : text.value, view: views[view.value], acl: acl.read(),
        sequential: kind.value === 'sequential', container: kind.value === 'container',
      },
    });
    toast(`Created ${path}.`);
    go(addressOf('tree', path));
  }

  openDialog('New znode', {
    content: [
      field('Name', name, `Below ${parent}`),
      field('Value', text), h('div', { class: 'row' }, view, none.element),
      field('Kind', kind),
      h('h3', {}, 'ACL'), acl.element,
    ],
    action: { label: 'Create', run },
  });
}
