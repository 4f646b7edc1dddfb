// SPDX-License-Identifier: Apache-2.0

// The doctor's findings.

import { call } from '../api/client.js';
import { h } from '../lib/dom.js';
import { dateTime, plural, sentence } from '../lib/format.js';
import { latest } from '../lib/tasks.js';
import { badge, button, card } from '../ui/controls.js';
import { load } from '../ui/states.js';

const tones = /** @type {const} */ ({ error: 'bad', warning: 'warning', note: 'info' });

/** @param {AbortSignal} page */
export function doctorCard(page) {
  const next = latest(page);
  const body = h('div');

  function examine() {
    const signal = next();
    load(body, signal, async () => {
      const { time, servers, findings, unchecked } = await call('get', '/api/v1/doctor', { signal });
      const summary = `The doctor examined ${plural(servers.length, 'server')} at ${dateTime(time)}. It did not read their files.`;
      /** @type {Map<string, typeof unchecked>} Most servers lack the same. */
      const gaps = new Map();
      for (const gap of unchecked) gaps.set(`${gap.checks} ${gap.reason}`, [...gaps.get(`${gap.checks} ${gap.reason}`) ?? [], gap]);
      return h('ul', { class: 'findings' },
        findings.length === 0 && item(badge('no finding', 'good'), 'The checks that could run have found nothing wrong', '', []),
        findings.map(({ level, check, server, problem, advice }) => item(badge(level, tones[level]), problem, advice, [check, server])),
        [...gaps.values()].map((same) => same[0] && item(badge('not checked'), same[0].reason, '', [same[0].checks.join(', '), same.map(({ server }) => server).join(', ')])),
        h('li', { class: 'hint' }, summary));
    }, 'Examining the servers…');
  }

  examine();
  return card('Doctor', button('Examine again', examine), body);
}

/**
 * @param {HTMLElement} level
 * @param {string} problem
 * @param {string} advice
 * @param {string[]} source
 */
function item(level, problem, advice, source) {
  return h('li', {}, h('div', {}, level),
    h('div', {}, h('p', {}, sentence(problem)), advice && h('p', { class: 'muted' }, advice), h('p', { class: 'hint' }, source.filter(Boolean).join(' · '))));
}
