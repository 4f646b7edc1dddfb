// SPDX-License-Identifier: Apache-2.0

// Reads the answers that come piece by piece.

import { sleep, latest, whileVisible } from '../lib/tasks.js';
import { send, transfer } from './client.js';

/**
 * Yields the lines of a response as they arrive.
 * @param {Response} response
 * @param {AbortSignal} signal
 */
export async function* lines(response, signal) {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  while (reader) {
    const { value } = await transfer(signal, reader.read());
    if (value === undefined) return;
    const parts = (rest + value).split('\n');
    rest = parts.pop() ?? '';
    yield* parts;
  }
}

/** @typedef {{path: string, data: boolean, children: boolean}} Change */

/** The most paths that one stream takes. */
const mostPaths = 500;

/**
 * Watches a set of znodes through one stream, since a browser has only six connections to a host.
 * Returns the function that replaces the set.
 * @param {AbortSignal} signal
 * @param {(change: Change) => void} changed Is also called for each znode whenever changes may have been missed.
 */
export function watcher(signal, changed) {
  const next = latest(signal);
  let current = '';

  /**
   * @param {string[]} paths
   * @param {AbortSignal} wanted
   */
  async function follow(paths, wanted) {
    // The first pause lets a scroll come to rest.
    for (await sleep(100, wanted); !wanted.aborted; await sleep(2000, wanted)) {
      try {
        let event = '';
        for await (const line of lines(await send('post', '/watch/v1', { body: { paths }, signal: wanted }), wanted)) {
          if (line.startsWith('event:')) event = line.slice(6).trim();
          if (line.startsWith('data:') && event === 'changed') changed(JSON.parse(line.slice(5)));
          if (line.startsWith('data:') && event === 'ready') paths.forEach((path) => changed({ path, data: true, children: true }));
        }
      } catch {
        // Without a stream, as at the console's limit, the page reads again at each try. Those reads report what is wrong.
        if (!wanted.aborted) paths.forEach((path) => changed({ path, data: true, children: true }));
      }
    }
  }

  return (/** @type {string[]} */ list) => {
    const paths = [...new Set(list)].slice(0, mostPaths).sort();
    if (current === JSON.stringify(paths)) return;
    current = JSON.stringify(paths);
    whileVisible(next(), (visible) => follow(paths, visible));
  };
}
