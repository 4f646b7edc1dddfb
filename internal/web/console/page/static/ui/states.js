// SPDX-License-Identifier: Apache-2.0

// What stands in the place of content that is on its way, absent or out of reach.

import { describe } from '../api/failure.js';
import { fill, h } from '../lib/dom.js';
import { plural } from '../lib/format.js';
import { button } from './controls.js';
import { icon } from './icons.js';

/** @import { Child } from '../lib/dom.js' */
/** @import { IconName } from './icons.js' */

export function loading(text = 'Loading…') {
  return h('div', { class: 'state loading', role: 'status' }, h('span', { class: 'spinner' }), text);
}

/**
 * @param {IconName} name
 * @param {string} title
 * @param {Child} [text]
 * @param {Child} [action]
 */
export function empty(name, title, text, action) {
  return h('div', { class: 'state plain' }, icon(name), h('strong', {}, title), text && h('p', {}, text), action);
}

/**
 * Returns the state of a search without results. It says that there are none only if the search has no gaps.
 * @param {IconName} name
 * @param {string} title
 * @param {string} text
 * @param {(string | false | undefined)[]} gaps A sentence for each part that the search has not covered.
 */
export function noResults(name, title, text, gaps) {
  const reasons = gaps.filter(Boolean).join(' ');
  return reasons ? empty('alert', 'The result is incomplete', reasons) : empty(name, title, text);
}

/**
 * Returns the gap that unreadable znodes leave, if there are any.
 * @param {number} n
 */
export function unreadableGap(n) {
  return n > 0 && `You have no permission to read ${plural(n, 'znode')}, so nothing at or below ${n === 1 ? 'it' : 'them'} is included.`;
}

/**
 * @param {unknown} error
 * @param {() => unknown} retry
 */
export function failed(error, retry) {
  const { title, text } = describe(error);
  return h('div', { class: 'state bad', role: 'alert' }, icon('alert'), h('strong', {}, title), h('p', {}, text), button('Try again', retry, { key: 'retry' }));
}

/**
 * Returns a line in a tinted box.
 * @param {'info' | 'warning' | 'bad'} tone
 * @param {Child} text
 * @param {Child} [action]
 */
export function notice(tone, text, action) {
  return h('div', { class: `notice ${tone}`, role: tone === 'bad' && 'alert' }, icon(tone === 'info' ? 'info' : 'alert'), h('div', {}, text), action);
}

/**
 * Fills an element with what a request brings, or with the reason why it failed.
 * @param {HTMLElement} element
 * @param {AbortSignal} signal
 * @param {() => Promise<Child>} content
 * @param {string} [waiting] What to say meanwhile.
 */
export async function load(element, signal, content, waiting) {
  fill(element, loading(waiting));
  const result = await content().catch((error) => failed(error, () => load(element, signal, content, waiting)));
  if (!signal.aborted) fill(element, result);
}
