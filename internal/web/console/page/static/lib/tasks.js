// SPDX-License-Identifier: Apache-2.0

// Runs work that ends with a signal: when the user leaves the page, or asks for something else.

/**
 * Waits for a time, or until the signal ends the wait.
 * @param {number} ms
 * @param {AbortSignal} signal
 * @returns {Promise<void>}
 */
export function sleep(ms, signal) {
  return new Promise((resolve) => {
    const done = () => {
      clearTimeout(timer);
      signal.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, ms);
    signal.addEventListener('abort', done);
  });
}

/**
 * Returns a function that gives a new signal each time, and aborts the one before. So a late answer never replaces a newer one.
 * @param {AbortSignal} parent
 */
export function latest(parent) {
  let controller = new AbortController();
  parent.addEventListener('abort', () => controller.abort());
  return () => {
    controller.abort();
    controller = new AbortController();
    if (parent.aborted) controller.abort();
    return controller.signal;
  };
}

/**
 * Runs work while the tab can be seen, and again each time it returns. A hidden tab costs the servers nothing.
 * @param {AbortSignal} signal
 * @param {(visible: AbortSignal) => unknown} work
 */
export function whileVisible(signal, work) {
  const next = latest(signal);
  const run = () => {
    const visible = next();
    if (!document.hidden && !visible.aborted) work(visible);
  };
  document.addEventListener('visibilitychange', run, { signal });
  run();
}

/**
 * Returns a function that asks for a run of work. Runs never overlap, and all requests during one run share the next.
 * @param {() => Promise<void>} work It must not fail.
 */
export function coalesced(work) {
  let running = false;
  let wanted = false;
  return async () => {
    wanted = true;
    if (running) return;
    running = true;
    while (wanted) {
      wanted = false;
      await work();
    }
    running = false;
  };
}
