// SPDX-License-Identifier: Apache-2.0

// Writes numbers and times for people.

const whole = new Intl.NumberFormat('en');
const rounded = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });
const compact = new Intl.NumberFormat('en', { maximumSignificantDigits: 3, notation: 'compact' });

/**
 * Returns a whole number such as 100,000. The API sends 64-bit numbers as strings.
 * @param {number | string} n
 */
export function count(n) {
  return whole.format(typeof n === 'string' ? BigInt(n) : n);
}

/**
 * Returns a count with its noun, such as "1 znode" or "2 children".
 * @param {number | string} n
 * @param {string} one
 */
export function plural(n, one, many = `${one}s`) {
  return `${count(n)} ${Number(n) === 1 ? one : many}`;
}

/**
 * Returns a measurement in three digits, such as 0.25 or 12.3K.
 * @param {number} n
 */
export function figure(n) {
  return n < 1 ? rounded.format(Number(n.toFixed(3))) : compact.format(n);
}

/**
 * Returns a size such as 12 B or 1.5 MiB.
 * @param {number | string} size
 */
export function bytes(size) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let n = Number(size);
  let unit = 0;
  for (; n >= 1024 && unit < units.length - 1; unit++) n /= 1024;
  return `${unit && n < 1000 ? rounded.format(n) : whole.format(Math.round(n))} ${units[unit]}`;
}

/**
 * Returns a length of time in its two largest units, such as "3 min 5 s".
 * @param {number} ms
 */
export function duration(ms) {
  const s = Math.max(0, Math.floor(ms / 1000));
  const [d, hours, min] = [Math.floor(s / 86400), Math.floor(s / 3600) % 24, Math.floor(s / 60) % 60];
  if (d) return `${d} d ${hours} h`;
  if (hours) return `${hours} h ${min} min`;
  return min ? `${min} min ${s % 60} s` : `${s} s`;
}

/**
 * Returns a moment in the browser's zone, such as 2026-01-31 12:00:00.250-05:00.
 * Without the offset, a command would read it in its host's zone. Without the milliseconds, it would precede its transaction.
 * @param {string | number} time
 */
export function dateTime(time) {
  const date = new Date(time);
  const ahead = -date.getTimezoneOffset() * 60000;
  const local = new Date(date.getTime() + ahead).toISOString().slice(0, 23).replace('T', ' ');
  const offset = new Date(Math.abs(ahead)).toISOString().slice(11, 16);
  return `${local}${ahead < 0 ? '-' : '+'}${offset}`;
}

/**
 * Returns a message of the API as a sentence. Go's errors have no capital and no full stop.
 * An address, as in "localhost:8080", and a system error, as in "dial tcp", keep their case.
 * @param {string} message
 */
export function sentence(message) {
  return message.replace(/^(?!paddock|(?:dial|read|write) tcp)[a-z]+(?=[ ,]|:(?!\d)|$)/, (word) => word.charAt(0).toUpperCase() + word.slice(1)).replace(/[^.?!]$/, '$&.');
}
