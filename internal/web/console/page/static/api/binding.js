// SPDX-License-Identifier: Apache-2.0

// A page belongs to one user and one ensemble. Every call, draft and dialog takes them from here, not from the address.

/** @import { Schemas } from './client.js' */
/** @typedef {Schemas['Console']['ensembles'][number]} Ensemble */

/** @type {{ensemble?: Ensemble, owner: string}} The owner names both. It is empty without an ensemble. */
export const bound = { owner: '' };

/**
 * @param {string} user
 * @param {Ensemble | undefined} ensemble
 */
export function bind(user, ensemble) {
  bound.ensemble = ensemble;
  bound.owner = ensemble ? ownerOf(user, ensemble) : '';
}

/**
 * @param {string} user
 * @param {Ensemble} ensemble
 */
export function ownerOf(user, ensemble) {
  return JSON.stringify([user, titleOf(ensemble), ensemble.chroot]);
}

/**
 * Returns the name of an ensemble, or its first server if the user has given no name.
 * @param {Ensemble} ensemble
 */
export function titleOf({ name, servers, chroot }) {
  const [first = '', ...others] = servers.split(',');
  if (name !== 'default') return name;
  return others.length > 0 ? `${first.split('/')[0]} +${others.length} ${chroot}` : first;
}
