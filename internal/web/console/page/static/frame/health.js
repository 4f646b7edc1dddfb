// SPDX-License-Identifier: Apache-2.0

// Judges an ensemble by the states that its members report. The bar and the Ensemble page both ask here.

/** @import { Schemas } from '../api/client.js' */

/**
 * @param {Schemas['Member'][]} members
 * @returns {{tone: 'good' | 'warning' | 'bad', count: string, problem: string}} The problem is empty while a member is ready.
 */
export function healthOf(members) {
  const inState = (/** @type {Schemas['Member']['state']} */ wanted) => members.filter(({ state }) => state === wanted).length;
  const [ready, unknown] = [inState('ready'), inState('unknown')];
  const count = unknown > 0 ? `${ready} ready, ${unknown} unknown` : `${ready} of ${members.length} ready`;
  if (ready > 0) return { tone: ready + unknown === members.length ? 'good' : 'warning', count, problem: '' };
  if (inState('not-ready') === 0) return { tone: 'bad', count, problem: 'The ensemble is not responding.' };
  const lacksQuorum = members.length > 1 && unknown === 0 && !members.some(({ mode }) => mode === 'follower');
  return { tone: 'bad', count, problem: lacksQuorum ? 'The ensemble has no quorum.' : 'No known server is ready.' };
}
