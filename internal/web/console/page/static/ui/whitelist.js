// SPDX-License-Identifier: Apache-2.0

// Many answers ask for a four-letter word. A page shows one notice in their place, with the line that settles them all.

import { call } from '../api/client.js';
import { h } from '../lib/dom.js';
import { sentence } from '../lib/format.js';
import { copyable } from './code.js';
import { notice } from './states.js';

/** @param {string} note */
export function asksForWord(note) {
  return note.includes('4lw.commands.whitelist');
}

/**
 * Returns a notice for each note, but only one for all notes that ask for a word.
 * @param {string[]} notes
 * @param {AbortSignal} signal
 */
export async function notices(notes, signal) {
  const others = new Set(notes.filter((note) => !asksForWord(note)));
  return [notes.some(asksForWord) && await whitelistNotice(signal), ...[...others].map((note) => notice('info', sentence(note)))];
}

/** @param {AbortSignal} signal */
export async function whitelistNotice(signal) {
  const { line, words } = await call('get', '/api/v1/whitelist', { signal });
  const ifHas = (/** @type {string} */ word, /** @type {string} */ text) => (words.includes(word) ? text : '');
  return notice('info', [
    h('p', {}, 'The console needs four-letter words that are not whitelisted. ',
      ifHas('tops', 'A whitelist of * alone is not enough. '),
      'Add this line to each zoo.cfg, and restart one server at a time.'),
    copyable(line, 'line'),
    h('p', { class: 'hint' },
      'The line includes common words that any member already allows. Keep any others that you need. ',
      'Anyone who can reach a client port can send these commands.',
      ifHas('dump', ' The dump and wchc commands show the names of ACL-protected znodes.'),
      ifHas('hand', ' The hand command changes the leader.')),
  ]);
}
