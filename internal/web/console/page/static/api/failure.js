// SPDX-License-Identifier: Apache-2.0

// The failures of calls, and how the page words them.

import { sentence } from '../lib/format.js';

/** @import { Schemas } from './client.js' */

export class Failure extends Error {
  /** @param {Schemas['Error']} answer The API's, or one with the code Offline if the console gave none. */
  constructor(answer) {
    super(answer.message);
    this.code = answer.code;
    this.hint = answer.hint;
    this.path = answer.path;
  }
}

/**
 * @param {unknown} error
 * @param {string[]} codes
 */
export function hasCode(error, ...codes) {
  return error instanceof Failure && codes.includes(error.code);
}

/**
 * Reports whether the console or the servers were out of reach. The banner then says so.
 * @param {unknown} error
 */
export function isOutage(error) {
  return hasCode(error, 'Offline', 'Unavailable', 'Timeout');
}

/** @type {Record<string, string>} */
const titles = {
  AuthFailed: 'The server rejected the credentials',
  Busy: 'The console is busy',
  ForeignSite: 'This address is not allowed',
  NoAuth: 'Permission denied',
  NoHistory: 'No history available',
  NoNode: 'Znode not found',
  Offline: 'The console is not responding',
  Timeout: 'The request timed out',
  Unavailable: 'The ensemble is unavailable',
};

/**
 * Returns a heading and a few sentences for whatever was thrown.
 * @param {unknown} error
 */
export function describe(error) {
  if (error instanceof Failure) {
    return { title: titles[error.code] ?? 'The request failed', text: `${sentence(error.message.replace(/\bzk: /, ''))} ${error.hint ?? ''}`.trim() };
  }
  if (!(error instanceof DOMException && error.name === 'AbortError')) reportError(error); // a bug of the page
  return { title: 'Unexpected error', text: String(error) };
}
