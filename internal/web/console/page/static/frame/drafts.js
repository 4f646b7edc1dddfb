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
}

/** Returns the paths of an owner's drafts, or of all, that differ from their znodes. */
export function unsavedPaths(owner = '') {
  const own = [...drafts].filter(([key]) => key.startsWith(owner)).map(([, draft]) => draft);
  const edited = own.filter(({ base, text, isNull }) => text !== textOf(base) || isNull !== base.value.null);
  return edited.map(({ base }) => base.path);
}

window.addEventListener('beforeunload', (event) => {
  if (unsavedPaths().length > 0) event.preventDefault();
});
