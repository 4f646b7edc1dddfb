// SPDX-License-Identifier: Apache-2.0

// A modal form, in one step or in several. It stays open, with all that was typed, until its action has worked.

import { bound, titleOf } from '../api/binding.js';
import { describe } from '../api/failure.js';
import { fill, h, newID } from '../lib/dom.js';
import { badge, button } from './controls.js';
import { loading, notice } from './states.js';

/** @import { Child } from '../lib/dom.js' */

/**
 * @typedef {object} Step
 * @property {Child} content
 * @property {Action} [action] Without one, the dialog can only be closed.
 * @property {Action[]} [others] Alternatives to the action.
 * @property {boolean} [replaces] The step before it is out of date, so Back does not lead there.
 */

/**
 * @typedef {object} Action
 * @property {string} label
 * @property {boolean} [destroys] Such a button is red, and does not get the focus.
 * @property {(signal: AbortSignal) => Promise<Step | void>} run Returns the next step, or nothing to close the dialog.
 *   The signal ends with the dialog. Only a preview should take it: a write goes on.
 */

/** @type {Set<{owner: string, setVisible: (visible: boolean) => void, discard: () => void}>} */
const dialogs = new Set();

/** Hides the dialogs of another user or ensemble, with all that was typed, and shows those of the page's own again. */
export function showOwnDialogs() {
  for (const { owner, setVisible } of dialogs) setVisible(owner === bound.owner);
}

/** @param {string} owner As in bound. If it is empty, all dialogs go. */
export function discardDialogs(owner) {
  for (const dialog of dialogs) {
    if (dialog.owner.startsWith(owner)) dialog.discard();
  }
}

/**
 * Opens a dialog, and returns the function that closes it.
 * @param {string} title
 * @param {Step | Action['run']} first
 * @param {{large?: boolean}} [options]
 */
export function openDialog(title, first, options = {}) {
  const id = newID();
  const open = new AbortController();
  const body = h('div', { class: 'stack' });
  const footer = h('footer');
  const ensemble = bound.ensemble && h('span', { class: 'muted' }, 'on ', badge(titleOf(bound.ensemble), 'info'));
  const form = h('form', {}, h('header', {}, h('h2', { id }, title), ensemble), body, footer);
  const dialog = h('dialog', { class: options.large && 'large', 'aria-labelledby': id }, form);
  /** @type {Step[]} */
  const steps = [];
  const self = { owner: bound.owner, setVisible, discard };

  function close() {
    dialog.close();
    dialogs.delete(self);
    open.abort();
    dialog.remove();
    if (document.activeElement === document.body) document.querySelector('main')?.focus({ preventScroll: true }); // its button is gone
  }

  function discard() {
    self.owner = 'nobody'; // so a late failure opens no dialog
    close();
  }

  /** @param {boolean} visible */
  function setVisible(visible) {
    if (visible === dialog.isConnected) return;
    dialog.remove();
    dialog.open = false; // unlike close(), this fires no event
    if (!visible) return;
    document.body.append(dialog);
    dialog.showModal();
    if (!form.ariaBusy && steps.length > 0) show(notice('info', 'Your login had ended. What you typed is kept.'));
  }

  /** @param {HTMLElement} [problem] */
  function show(problem) {
    const { content, action, others = [] } = steps.at(-1) ?? {};
    const cancel = button(action ? 'Cancel' : 'Close', close);
    const back = steps.length > 1 && button('Back', () => {
      steps.pop();
      show();
    });
    const submit = action && h('button', { class: `button ${action.destroys ? 'destroy' : 'primary'}` }, action.label);
    fill(body, problem, content);
    const alternatives = others.map(({ label, destroys, run }) =>
      button(label, () => advance(run), { kind: destroys ? 'danger' : undefined }));
    fill(footer, back, cancel, alternatives, submit);
    const input = body.querySelector('[autofocus]') ?? body.querySelector('input, select, textarea');
    (input instanceof HTMLElement ? input : submit && !action.destroys ? submit : cancel).focus();
    problem?.scrollIntoView({ block: 'nearest' });
  }

  /** @param {Action['run']} run */
  async function advance(run) {
    const stop = button('Close', close);
    fill(footer, h('span', { class: 'row grow muted', role: 'status' }, steps.length > 0 && [h('span', { class: 'spinner' }), 'Working…']), stop);
    form.ariaBusy = 'true';
    try {
      const next = await run(open.signal);
      if (!next) return close();
      if (next.replaces) steps.pop();
      steps.push(next);
      show();
    } catch (error) {
      // The failure of a write is news, even to somebody who has closed the dialog.
      const problem = notice('bad', describe(error).text);
      if (!open.signal.aborted) show(problem);
      else if (error !== open.signal.reason && self.owner === bound.owner) openDialog(title, { content: problem });
    } finally {
      form.ariaBusy = null;
    }
  }

  form.addEventListener('submit', (event) => {
    event.preventDefault();
    const action = steps.at(-1)?.action;
    if (action && !form.ariaBusy) advance(action.run);
  });
  // The second half of a double click must not press the button that the first has put under the pointer.
  footer.addEventListener('click', (event) => {
    if (event.detail <= 1) return;
    event.preventDefault();
    event.stopPropagation();
  }, { capture: true });
  // Escape also closes a menu or an input method, so the first one must not discard a typed value.
  let hasNewText = false;
  body.addEventListener('input', ({ target }) => (hasNewText ||= target instanceof HTMLTextAreaElement));
  dialog.addEventListener('cancel', (event) => {
    if (!hasNewText || form.ariaBusy) return;
    event.preventDefault();
    hasNewText = false;
    show(notice('warning', 'Press Escape again to discard what you typed.'));
  });
  dialog.addEventListener('close', close, { signal: open.signal });
  window.addEventListener('popstate', close, { signal: open.signal });
  dialogs.add(self);
  setVisible(true);
  if (typeof first === 'function') {
    fill(body, loading());
    advance(first);
  } else {
    steps.push(first);
    show();
  }
  return close;
}
