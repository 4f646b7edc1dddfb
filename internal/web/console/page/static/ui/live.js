// SPDX-License-Identifier: Apache-2.0

// Keeps a part of a page up to date by asking again.

import { isOutage } from '../api/failure.js';
import { fill, refill } from '../lib/dom.js';
import { sleep, whileVisible } from '../lib/tasks.js';
import { failed, loading } from './states.js';

/** @import { Child } from '../lib/dom.js' */

/**
 * Fills an element with new content at intervals, while the tab can be seen. During an outage the last content stays.
 * @param {HTMLElement} element
 * @param {AbortSignal} signal
 * @param {number} ms The pause between two calls.
 * @param {(signal: AbortSignal) => Promise<Child>} content
 * @returns {() => void} Asks at once.
 */
export function live(element, signal, ms, content) {
  let shown = false;
  let pause = new AbortController();
  const again = () => pause.abort();
  fill(element, loading());
  whileVisible(signal, async (visible) => {
    while (!visible.aborted) {
      pause = new AbortController();
      try {
        const children = await content(visible);
        if (visible.aborted) return;
        refill(element, children);
        shown = true;
      } catch (error) {
        if (visible.aborted) return;
        shown &&= isOutage(error);
        if (!shown) refill(element, failed(error, again));
      }
      if (!pause.signal.aborted) await sleep(ms, AbortSignal.any([visible, pause.signal]));
    }
  });
  return again;
}
