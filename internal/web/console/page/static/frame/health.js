// SPDX-License-Identifier: Apache-2.0

// Judges an ensemble by the states that its members report. The bar and the Ensemble page both ask here.

/** @import { Schemas } from '../api/client.js' */

/**
 * @param {Schemas['Member'][]} members
 * @param {number} [wereReady] The most that have been seen ready. Behind a tunnel, the console never reaches the others.
 * @returns {{ready: number, tone: 'good' | 'plain' | 'warning' | 'bad', count: string, problem: string}} The problem is empty if the ensemble seems to work.
 */
export function healthOf(members, wereReady = 0) {
  const inState = (/** @type {Schemas['Member']['state']} */ wanted) => members.filter(({ state }) => state === wanted).length;
  const [ready, unknown] = [inState('ready'), inState('unknown')];
  const count = unknown > 0 ? `${ready} ready, ${unknown} unknown` : `${ready} of ${members.length} ready`;
  // A leader whose followers hang is ready until syncLimit. Observers and weights are unknown here, so this is no proof.
  const lostMajority = ready < wereReady && 2 * (ready + unknown) <= members.length;
  if (ready > 0 && lostMajority) return { ready, tone: 'bad', count, problem: 'Too few servers are ready: the ensemble may have no quorum.' };
  if (ready > 0 && ready + unknown < members.length) return { ready, tone: 'warning', count, problem: '' };
  if (ready > 0) return { ready, tone: unknown > 0 ? 'plain' : 'good', count, problem: '' };
  if (inState('not-ready') === 0) return { ready, tone: 'bad', count, problem: 'The ensemble is not responding.' };
  const lacksQuorum = members.length > 1 && unknown === 0 && !members.some(({ mode }) => mode === 'follower');
  return { ready, tone: 'bad', count, problem: lacksQuorum ? 'The ensemble has no quorum.' : 'No known server is ready.' };
}
