// SPDX-License-Identifier: Apache-2.0

// The value of a znode: the ways to see it, and its editor.

import { announceDrafts, draftKey, drafts } from '../frame/drafts.js';
import { fill, h, refill } from '../lib/dom.js';
import { bytes, sentence } from '../lib/format.js';
import { code, withLineNumbers } from '../ui/code.js';
import { button, card, checkbox, iconButton, segments, select } from '../ui/controls.js';
import { notice } from '../ui/states.js';
import { copyText } from '../ui/toast.js';
import { whatHappened } from './merge.js';
import { isOutdated, review, textOf } from './save.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Context } from '../frame/pages.js' */
/** @import { Draft } from './save.js' */

const formats = { text: 'Text', json: 'JSON', xml: 'XML', yaml: 'YAML', properties: 'Properties', hex: 'Hex' };
const charsets = { 'utf-8': 'UTF-8', gbk: 'GBK', 'iso-8859-1': 'Latin-1' };
const packings = { none: 'Uncompressed', gzip: 'gzip', zlib: 'zlib' };

/**
 * @param {Context} context
 * @param {string} path
 * @param {() => unknown} read Reads the znode again.
 */
export function valueCard({ writable }, path, read) {
  const key = draftKey(path);
  const [tools, warning, body, footer] = [h('div', { class: 'tools' }), h('div', { class: 'flush' }), h('div'), h('footer', { class: 'row' })];
  const element = card('Value', tools, warning, body, footer);
  /** @type {Schemas['ValueView']} What the user has chosen. The API guesses the rest. */
  const chosen = {};
  /** @type {Schemas['TreeZnode'] | undefined} */
  let znode;
  /** @type {Draft | undefined} The one in the editor. */
  let editing;

  function draw() {
    const kept = drafts.get(key);
    if (kept && znode) kept.concealed = false;
    const draft = writable && !kept?.concealed ? kept : undefined;
    element.hidden = !draft && !znode;
    if (draft) {
      if (draft !== editing) openEditor(draft);
      const news = znode ? isOutdated(draft, znode) && `${whatHappened(draft.base, znode)} Saving will merge both changes.` : 'This znode can no longer be read. Your text is still here.';
      refill(warning, news && notice('warning', news));
    } else if (znode) {
      openViewer(znode.value);
    }
    editing = draft;
  }

  /** @param {Schemas['Value']} value */
  function openViewer(value) {
    const choose = (/** @type {Record<string, string>} */ choice) => {
      Object.assign(chosen, choice);
      read();
    };
    const menu = (/** @type {'charset' | 'packing'} */ name, /** @type {string} */ label, /** @type {Record<string, string>} */ labels) =>
      select(labels, value.view[name] ?? '', {
        'aria-label': label, 'data-key': name, onchange: (/** @type {{target: HTMLSelectElement}} */ event) => choose({ [name]: event.target.value }),
      });
    const setFormat = (/** @type {string} */ format) => choose({ format });
    refill(tools,
      value.size === 0 && writable &&
        segments('Format', { text: 'Text', hex: 'Hex' }, value.view.format ?? 'text', setFormat),
      value.size > 0 && [
        segments('Format', formats, value.view.format ?? 'text', setFormat),
        menu('charset', 'Character set', charsets),
        menu('packing', 'Compression', packings),
        iconButton('copy', 'Copy the value', () => copyText(znode?.value.text ?? '', 'value')),
      ],
      writable && button('Edit', edit, { icon: 'edit', key: 'edit' }));
    refill(warning, value.note && notice('info', sentence(value.note)));
    refill(body, value.size > 0 ? [value.decoded && decoded(value.decoded), code(value)] : h('p', { class: 'padded muted' }, value.null ? 'Null: this znode has no value.' : 'No data'));
    fill(footer, bytes(value.size), value.view.packing !== 'none' && `, and ${bytes(value.unpackedSize)} uncompressed`).hidden = value.size === 0;
  }

  function edit() {
    if (znode) drafts.set(key, { base: znode, chosen: { ...chosen }, text: textOf(znode), isNull: znode.value.null });
    draw();
    read(); // for the draft's ACL
    body.querySelector('textarea')?.focus();
  }

  function closeEditor() {
    drafts.delete(key);
    announceDrafts();
    draw();
    [...tools.querySelectorAll('button')].at(-1)?.focus();
    read();
  }

  /** @param {Draft} draft */
  function openEditor(draft) {
    const { format = 'text', charset = 'utf-8', packing = 'none' } = draft.base.value.view;
    const reopen = () => {
      openEditor(draft);
      read();
    };
    const save = () => review(draft, closeEditor, reopen);
    const none = checkbox('Null, which is not the same as empty', { checked: draft.isNull, onchange: () => (draft.isNull = none.input.checked) });
    const editor = h('textarea', { class: 'editor mono', 'aria-label': 'New value', spellcheck: 'false', autocapitalize: 'off' });
    editor.value = draft.text;
    editor.setSelectionRange(0, 0);
    editor.addEventListener('input', () => Object.assign(draft, { text: editor.value, isNull: (none.input.checked = false) }));
    editor.addEventListener('input', announceDrafts);
    none.element.addEventListener('change', announceDrafts);
    editor.addEventListener('keydown', (event) => {
      if (!(event.ctrlKey || event.metaKey) || (event.key !== 'Enter' && event.key !== 's')) return;
      event.preventDefault();
      save();
    });
    fill(tools, button('Discard', closeEditor), button('Review and save', save, { kind: 'primary' }));
    fill(body, withLineNumbers(editor));
    const form = [
      format === 'hex' ? 'Hex bytes' : `${charsets[charset]} text`,
      draft.base.value.indented && ', indented here and stored on one line',
      packing !== 'none' && `, compressed with ${packing}`,
    ];
    fill(footer, h('span', { class: 'grow' }, form), none.element).hidden = false;
  }

  element.hidden = true;
  return {
    element,
    view: () => chosen,

    /** @param {Schemas['TreeZnode'] | undefined} latest Absent if the znode cannot be read. */
    show(latest) {
      znode = latest;
      const draft = drafts.get(key);
      if (draft && latest) draft.acl = latest.acl;
      draw();
    },
  };
}

/** @param {NonNullable<Schemas['Value']['decoded']>} reading */
function decoded({ encoding, tokens }) {
  return h('div', {}, h('p', { class: 'caption' }, `Read as ${encoding}`), code({ tokens }, 'Decoded content'), h('p', { class: 'caption' }, 'Bytes'));
}
