// SPDX-License-Identifier: Apache-2.0

// Says whether the console responds and the ensemble is ready. The pages keep what they last saw, below a banner.

import { call, failures } from '../api/client.js';
import { hasCode, isOutage } from '../api/failure.js';
import { assign, h, refill } from '../lib/dom.js';
import { sleep, whileVisible } from '../lib/tasks.js';
import { notice } from '../ui/states.js';

/** @import { Schemas } from '../api/client.js' */

export const indicator = h('div');
export const banner = h('div', { class: 'outage', role: 'status', hidden: true });

/**
 * Follows the session's connection, and the members' states: a server that has lost its quorum can keep its connections.
 * @param {AbortSignal} signal
 */
export function monitor(signal) {
  let doubt = new AbortController();
  /** @type {string | undefined} Of the connection. It is undefined until the first response. */
  let outage;
  /** @type {Schemas['Health'] | undefined} */
  let health;

  function update() {
    const problem = health?.problem || outage;
    // What has failed meanwhile gets another try.
    if (!problem && !banner.hidden) document.querySelectorAll('button[data-key="retry"]').forEach((retry) => retry.dispatchEvent(new Event('click')));
    if (problem) report('bad', outage ? 'Disconnected' : 'Not ready', problem);
    else if (outage === undefined) report('plain', 'Connecting');
    else if (health && health.tone !== 'good') report(health.tone, health.count);
    else report('good', 'Connected');
  }

  failures.addEventListener('error', (event) => !outage && outageOf(/** @type {ErrorEvent} */ (event).error) && doubt.abort(), { signal });
  update();
  whileVisible(signal, async (visible) => {
    while (!visible.aborted) {
      const news = await call('get', '/api/v1/connection', { signal: visible }).then(() => '', outageOf);
      if (visible.aborted) return;
      outage = news;
      update();
      doubt = new AbortController();
      await sleep(outage ? 1000 : 3000, AbortSignal.any([visible, doubt.signal]));
    }
  });
  // This has a loop of its own, because the call above waits for a connection.
  whileVisible(signal, async (visible) => {
    while (!visible.aborted) {
      const news = await call('get', '/api/v1/ensemble', { signal: visible }).catch(() => undefined);
      if (visible.aborted) return;
      health = news?.health;
      update();
      await sleep(1000, visible);
    }
  });
}

/** @param {unknown} error */
function outageOf(error) {
  if (hasCode(error, 'Offline')) return 'The console is not responding.';
  if (hasCode(error, 'AuthFailed')) return 'The server rejected the credentials.';
  return isOutage(error) ? 'The console has no session with the ensemble.' : '';
}

/**
 * @param {'plain' | 'good' | 'warning' | 'bad'} tone
 * @param {string} state
 */
function report(tone, state, outage = '') {
  refill(assign(indicator, { class: `connection ${tone}`, title: state }), h('span', {}, state));
  banner.hidden = !outage;
  refill(banner, outage && notice('warning', [h('strong', {}, outage), ' What you see may be out of date. Reconnecting…']));
}
