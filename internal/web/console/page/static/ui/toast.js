// SPDX-License-Identifier: Apache-2.0

// Says for a few seconds that something has worked.

import { h } from '../lib/dom.js';
import { icon } from './icons.js';

const shelf = document.body.appendChild(h('div', { class: 'toasts', role: 'status' }));

/** @param {string} text */
export function toast(text) {
  const element = h('div', { class: 'toast' }, icon('check'), h('span', {}, text));
  shelf.replaceChildren(element);
  setTimeout(() => element.remove(), 4000);
}

export function clearToasts() {
  shelf.replaceChildren();
}

/**
 * Puts text on the clipboard.
 * @param {string} text
 * @param {string} what
 */
export async function copyText(text, what) {
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    // A page that comes over plain HTTP from another machine has only the old way.
    document.addEventListener('copy', (event) => {
      event.clipboardData?.setData('text/plain', text);
      event.preventDefault();
    }, { once: true });
    document.execCommand('copy');
  }
  toast(`Copied the ${what}.`);
}
