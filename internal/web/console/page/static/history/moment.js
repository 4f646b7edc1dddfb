// SPDX-License-Identifier: Apache-2.0

// Moments as people type them. Only the API parses them, in the zone that each call sends.

import { call } from '../api/client.js';
import { dateTime } from '../lib/format.js';

export const momentHint = 'An age such as 90m or 7d, a time such as 2026-01-31 12:00, or a zxid such as 0x1f.';

/**
 * Returns the end of a range. A date alone would mean the beginning of that day, and so leave it out.
 * @param {string} typed
 */
export function endOfRange(typed) {
  return typed.trim().replace(/^\d{4}-\d\d-\d\d$/, '$& 23:59:59.999');
}

/**
 * Returns a moment that no longer depends on the clock, and the text that shows it.
 * @param {string} typed
 * @param {AbortSignal} signal
 */
export async function resolveMoment(typed, signal) {
  const { moment, time } = await call('get', '/api/v1/moment', { query: { at: typed }, signal });
  const text = time ? `${moment.endsWith('^') ? 'just before ' : ''}${dateTime(time)}` : moment;
  return { moment, text: text || 'now' };
}
