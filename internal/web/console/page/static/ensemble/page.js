// SPDX-License-Identifier: Apache-2.0

// The Ensemble page: the members, their charts, and the hand-over.

import { call } from '../api/client.js';
import { h } from '../lib/dom.js';
import { count, sentence } from '../lib/format.js';
import { Chart } from '../ui/chart.js';
import { badge, button, card, segments, table } from '../ui/controls.js';
import { live } from '../ui/live.js';
import { asksForWord, notices } from '../ui/whitelist.js';
import { doctorCard } from './doctor.js';
import { confirmHandOver } from './handover.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Context, View } from '../frame/pages.js' */
/** @typedef {Schemas['Member']} Member */

const measures = /** @type {const} */ ([
  ['requests_per_second', 'Requests', 'per second'],
  ['latency_ms', 'Latency', 'mean, in ms'],
  ['connections', 'Connections', 'open'],
  ['flush_ms', 'Flush time', 'mean, in ms'],
]);

const hour = 3_600_000;

/** The spans of the charts, by their length in ms. */
const spans = { 300_000: '5 minutes', [hour]: '1 hour' };

/**
 * @param {Context} context
 * @returns {View}
 */
export function open({ signal, writable }) {
  const charts = measures.map(([key, title, unit]) => ({ key, chart: new Chart(title, unit) }));
  let span = hour;
  const chooser = segments('Time range', spans, String(span), (chosen) => {
    span = Number(chosen);
    again();
  });
  const board = h('div', { class: 'charts', hidden: true }, charts.map(({ chart }) => chart.element));
  const verdict = h('span');
  /** @type {Schemas['Ensemble'] | undefined} */
  let overview;
  const handOver = button('Transfer leadership', () => overview && confirmHandOver(overview, again), { icon: 'leader' });
  const body = h('div', { class: 'stack' });
  /** @type {Schemas['ChartPoint'][]} */
  let points = [];
  /** @type {string[]} */
  let doctorAsks = [];
  let lackedWords = false;
  /** @type {string | undefined} */
  let lastStates;
  handOver.hidden = true;

  const again = live(body, signal, 1000, async (visible) => {
    overview = await call('get', '/api/v1/ensemble', { signal: visible });
    const { time, members, health, notes } = overview;
    const news = await call('get', '/api/v1/ensemble/points', { query: { after: points.at(-1)?.time }, signal: visible });
    const within = (/** @type {number} */ ms) => (/** @type {{time: string}} */ point) => Date.parse(time) - Date.parse(point.time) <= ms;
    points = [...points, ...news.points].filter(within(hour));
    const shown = points.filter(within(span));
    for (const { key, chart } of charts) {
      chart.show(members.map(nameOf), shown.map((point) => ({
        time: Date.parse(point.time),
        values: members.map(({ address }) => point.members.find((member) => member.address === address)?.[key]),
      })));
    }
    board.hidden = false;
    handOver.hidden = !writable || members.length < 2 || !members.some(({ paddock, mode }) => paddock && mode);
    const lacksWords = notes.some(asksForWord) || (lackedWords && ['warning', 'bad'].includes(health.tone)); // a member that restarts asks for nothing
    const states = members.map(({ address, state, mode }) => `${address} ${state} ${mode}`).join();
    if (states !== (lastStates ?? states)) doctor.examine();
    // The doctor's old report would keep the notice on the page. The API caches that report for 5 s.
    if (lackedWords && !lacksWords) setTimeout(doctor.examine, 5000);
    lackedWords = lacksWords;
    lastStates = states;
    verdict.replaceChildren(badge(health.count, health.tone));
    return [h('div', { class: 'stack' }, await notices([...notes, ...doctorAsks], visible)), card('Members', health.summary && h('span', { class: 'muted' }, sentence(health.summary)), memberTable(members))];
  });
  const doctor = doctorCard(signal, (asks) => (doctorAsks = asks));

  return { element: h('div', { class: 'page' }, h('header', {}, h('h1', {}, 'Ensemble'), verdict, h('div', { class: 'tools' }, chooser, handOver)), body, board, doctor.element) };
}

/** @param {Member} member */
function nameOf({ id, address }) {
  return id ? `#${id}` : address;
}

/** @param {Member[]} members */
function memberTable(members) {
  const number = (/** @type {string} */ title, /** @type {'lag' | 'znodes' | 'connections'} */ key) =>
    ({ title, class: 'number', cell: (/** @type {Member} */ member) => (member[key] === null ? '–' : count(member[key])) });
  return table('Server list', [
    { title: 'Member', class: 'wide', cell: (member) => [
      h('span', { class: `swatch series-${members.indexOf(member) % 6}` },
        member.id && h('strong', {}, nameOf(member)), h('span', { class: 'mono' }, member.address || member.host)),
      member.reason && cause(member.reason),
      member.warning && h('div', { class: 'muted' }, `Warning: ${member.warning}`),
    ] },
    { title: 'Role', cell: ({ state, mode }) => (state === 'ready'
      ? badge(mode ?? state, mode === 'leader' || mode === 'standalone' ? 'good' : 'plain')
      : badge(mode ?? state.replace('-', ' '), state === 'down' ? 'bad' : 'warning')) },
    number('Lag', 'lag'),
    { title: 'Version', cell: ({ version }) => version },
    { title: 'Zxid', class: 'number mono', cell: ({ zxid }) => zxid ?? '–' },
    number('Znodes', 'znodes'),
    number('Connections', 'connections'),
  ], members);
}

/**
 * Shows the first clause of a reason, "CAUSE; DETAIL. ADVICE". The rest is in the tooltip and the doctor's report.
 * @param {string} reason
 */
function cause(reason) {
  const [clause = reason] = /^(?:\([^)]*\)|(?![;.] ).)+/.exec(reason) ?? [];
  return h('div', { class: 'muted', title: reason }, sentence(clause));
}
