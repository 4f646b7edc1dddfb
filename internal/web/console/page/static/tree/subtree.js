// SPDX-License-Identifier: Apache-2.0

// The dialogs that work on a whole subtree.

import { bound } from '../api/binding.js';
import { call, send, transfer } from '../api/client.js';
import { Failure } from '../api/failure.js';
import { addressOf, go } from '../frame/address.js';
import { unsavedPaths } from '../frame/drafts.js';
import { h } from '../lib/dom.js';
import { plural, sentence } from '../lib/format.js';
import { join, nameOf, parentOf } from '../lib/paths.js';
import { checkbox, field, select, textInput } from '../ui/controls.js';
import { openDialog } from '../ui/dialog.js';
import { planStep } from '../ui/plan.js';
import { notice } from '../ui/states.js';
import { toast } from '../ui/toast.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Step } from '../ui/dialog.js' */

/** @param {string} path */
function show(path) {
  go(addressOf('tree', path));
}

function countersField() {
  const choice = select({ all: 'Keep all, or stop before the first write', some: 'Drop those that cannot be kept', none: 'Drop all' }, 'all');
  const most = textInput({ type: 'number', min: 1, max: 2 ** 31 - 1, value: 1_000_000, required: true });
  return {
    element: h('div', { class: 'stack' },
      field('Sequence counters', choice, 'A dropped counter repeats its numbers, which can lose data.'),
      field('Raise a counter by at most', most, 'A million writes about 100 MB of transaction log.')),
    read: () => ({ noCounters: choice.value === 'none', dropHighCounters: choice.value === 'some', maxRaise: most.valueAsNumber }),
  };
}

/** Returns the fields that copy and import share. */
function targetRules() {
  const existing = select({ refuse: 'Stop before the first write', keep: 'Keep it', overwrite: 'Overwrite it' }, 'refuse');
  const withACL = checkbox('Include ACLs; otherwise new znodes get their parent’s', { checked: true });
  const prune = checkbox('Delete znodes that the source lacks');
  const counters = countersField();
  return {
    fields: [field('If a znode exists and differs', existing), prune.element, withACL.element, counters.element],
    read: () => ({
      existing: /** @type {Schemas['Existing']} */ (existing.value), prune: prune.input.checked, noAcl: !withACL.input.checked, ...counters.read(),
    }),
  };
}

/** @param {string} path */
export function remove(path) {
  openDialog(`Delete ${path}`, (open) => planStep({
    label: 'Delete',
    send: (mode, signal) => call('post', '/api/v1/delete', { body: { path, ...mode }, signal }),
    done: () => show(parentOf(path)),
  }, open));
}

/**
 * @param {string} parent
 * @param {string[]} names
 * @param {() => unknown} done
 */
export function removeChildren(parent, names, done) {
  const paths = names.map((name) => join(parent, name));
  openDialog(`Delete ${plural(names.length, 'child', 'children')} of ${parent}`, (open) => planStep({
    label: 'Delete',
    send: (mode, signal) => call('post', '/api/v1/delete', { body: { paths, ...mode }, signal }),
    done,
  }, open));
}

/** @param {string} path */
export function copy(path) {
  const target = textInput({ value: `${path}-copy`, required: true });
  const rules = targetRules();
  const run = (/** @type {AbortSignal} */ open) => planStep({
    label: 'Copy',
    send: (mode, signal) => call('post', '/api/v1/copy', { body: { path, target: target.value, ...rules.read(), ...mode }, signal }),
    done: () => show(target.value),
  }, open);
  openDialog(`Copy ${path}`, { content: [field('Destination path', target, 'Ephemeral znodes are skipped.'), rules.fields], action: { label: 'Preview', run } });
}

/** @param {string} path */
export function move(path) {
  const target = textInput({ value: path, required: true });
  const counters = countersField();
  const edited = unsavedPaths(bound.owner).filter((other) => `${other}/`.startsWith(`${path}/`));
  const run = (/** @type {AbortSignal} */ open) => planStep({
    label: 'Move',
    warning: edited.length > 0 &&
      `Your unsaved edit of ${edited.join(', ')} will not be moved. To keep it, save it first.`,
    send: (mode, signal) => call('post', '/api/v1/move', { body: { path, target: target.value, ...counters.read(), ...mode }, signal }),
    done: () => show(target.value),
  }, open);
  openDialog(`Move ${path}`, {
    content: [field('New path', target, 'A move is a copy and a delete: timestamps and versions are reset, and watches fire.'), counters.element],
    action: { label: 'Preview', run },
  });
}

/** @param {string} path */
export function importFile(path) {
  const file = h('input', { type: 'file', required: true });
  const target = textInput({ placeholder: path === '/' ? '/imported' : `${path}/imported` });
  const targetField = field('Destination path', target, 'The file’s root goes here.');
  const onchange = () => (targetField.hidden = inPlace.input.checked);
  const inPlace = checkbox('Use the paths in the file', { onchange });
  const destination = () => (inPlace.input.checked ? undefined : target.value || target.placeholder);
  const rules = targetRules();
  const run = (/** @type {AbortSignal} */ open) => planStep({
    label: 'Import',
    async send(mode, signal) {
      const query = { target: destination(), ...rules.read(), ...mode };
      return call('post', '/api/v1/import', { query, body: await readable(file.files?.[0]), signal });
    },
    done() {
      const root = destination();
      if (root) show(root);
    },
  }, open);
  openDialog('Import', {
    content: [
      field('File', file, 'A paddock or zkui export.'),
      inPlace.element,
      targetField,
      rules.fields,
    ],
    action: { label: 'Preview', run },
  });
}

/**
 * A browser does not read a file that has changed since it was chosen. An upload reports that as a network failure.
 * @param {File | undefined} file
 */
async function readable(file) {
  try {
    await file?.slice(0, 1).arrayBuffer();
    return file;
  } catch {
    const message = 'the file has changed since you chose it, or cannot be read, so nothing was written';
    throw new Failure({ code: 'BadRequest', message, hint: 'Choose it again.' });
  }
}

/** @param {string} path */
export function exportFile(path) {
  const form = select({ json: 'JSON (lossless)', zkui: 'zkui format' }, 'json');
  const withACL = checkbox('Include ACLs', { checked: true });

  /**
   * @param {AbortSignal} signal
   * @returns {Promise<Step | void>}
   */
  async function run(signal) {
    try {
      return await save(signal, false);
    } catch (error) {
      if (!(error instanceof Failure && error.code === 'NoAuth')) throw error;
      return {
        content: [notice('warning', ['You cannot read ', h('span', { class: 'path' }, error.path), '.']), h('p', {}, 'You can export the rest. Unreadable znodes and their subtrees are skipped.')],
        action: { label: 'Export the rest', run: (open) => save(open, true) },
      };
    }
  }

  /**
   * @param {AbortSignal} signal
   * @param {boolean} skipUnreadable
   */
  async function save(signal, skipUnreadable) {
    const format = form.value === 'zkui' ? 'zkui' : 'json';
    const response = await send('get', '/api/v1/export', { query: { path, format, noAcl: !withACL.input.checked, skipUnreadable }, signal });
    const href = URL.createObjectURL(await transfer(signal, response.blob()));
    h('a', { href, download: `${nameOf(path) || 'root'}.${format === 'json' ? 'json' : 'txt'}` }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
    const warning = response.headers.get('X-Warning');
    if (!warning) return toast(`Exported ${path}.`);
    return { content: [h('p', {}, 'The file is saved.'), notice('warning', sentence(decodeURIComponent(warning)))] };
  }

  openDialog(`Export ${path}`, { content: [field('File format', form, 'Ephemeral znodes are skipped.'), withACL.element], action: { label: 'Export', run } });
}
