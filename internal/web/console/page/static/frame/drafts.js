// SPDX-License-Identifier: Apache-2.0

// Edits that are not saved. They outlast a look at another znode, and a login that ends by itself.

import { bound } from '../api/binding.js';
import { textOf } from '../tree/save.js';

/** @type {Map<string, import('../tree/save.js').Draft>} By draftKey. */
export const drafts = new Map();

/** @param {string} path */
export function draftKey(path) {
  return bound.owner + path;
}

/** @param {string} owner As in bound. If it is empty, all drafts go. */
export function discardDrafts(owner) {
  for (const key of drafts.keys()) {
    if (key.startsWith(owner)) drafts.delete(key);
  }
  announceDrafts();
}

/** @param {string} owner As in bound. */
export function concealDrafts(owner) {
  for (const [key, draft] of drafts) {
    if (key.startsWith(owner)) draft.concealed = true;
  }
}

/** @typedef {{key: string, path: string}} Edit A draft that differs from its znode. */

/** @returns {Edit[]} */
function edits() {
  const edited = [...drafts].filter(([, { base, text, isNull }]) => text !== textOf(base) || isNull !== base.value.null);
  return edited.map(([key, { base }]) => ({ key, path: base.path }));
}

// Log out discards the drafts of all tabs. Each announces its own, because a tab in the background may not respond.
const tabs = new BroadcastChannel(`drafts ${document.baseURI}`);
const tab = Math.random();
/** @type {Map<number, Edit[]>} */
const otherTabs = new Map();

export function announceDrafts() {
  tabs.postMessage({ tab, edits: edits() });
}

/** Returns the paths of an owner's drafts, or of all, that differ from their znodes in any tab. */
export function unsavedPaths(owner = '') {
  const all = [edits(), ...otherTabs.values()].flat();
  return [...new Set(all.filter(({ key }) => key.startsWith(owner)).map(({ path }) => path))];
}

tabs.addEventListener('message', ({ data }) => {
  const isNew = !otherTabs.has(data.tab);
  otherTabs.set(data.tab, data.edits);
  if (isNew) announceDrafts();
});
window.addEventListener('pagehide', () => tabs.postMessage({ tab, edits: [] }));
window.addEventListener('pageshow', announceDrafts);
window.addEventListener('beforeunload', (event) => {
  if (edits().length > 0) event.preventDefault();
});
announceDrafts();
