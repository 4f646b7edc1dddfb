// SPDX-License-Identifier: Apache-2.0

// The tables of paddock top.

import { call } from '../api/client.js';
import { znodeLink } from '../frame/address.js';
import { h } from '../lib/dom.js';
import { bytes, count, figure, sentence } from '../lib/format.js';
import { badge, card, reading, segments, table } from '../ui/controls.js';
import { live } from '../ui/live.js';
import { pathText } from '../ui/path.js';
import { notice } from '../ui/states.js';
import { asksForWord, notices } from '../ui/whitelist.js';
import { holdingCard, limitsCard, memoryCard } from './applications.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Context } from '../frame/pages.js' */
/** @import { Child } from '../lib/dom.js' */
/** @typedef {Schemas['LoadRow']} Row */

const orders = { requests: 'Requests', latency: 'Latency', bytes: 'Bytes', watches: 'Watches', ephemerals: 'Ephemerals' };
const groups = { paths: 'Paths', clients: 'Clients', operations: 'Operations' };

/** The rows of the busiest. The page asks for more, because each member has a row for each limit. */
const mostRows = 15;

const measures = /** @type {const} */ ([
  ['requests_per_second', 'Requests/s', figure],
  ['mean_latency_ms', 'Mean ms', figure],
  ['max_latency_ms', 'Max ms', figure],
  ['bytes_in_per_second', 'In/s', bytes],
  ['bytes_out_per_second', 'Out/s', bytes],
  ['events_per_second', 'Events/s', figure],
  ['watches', 'Watches', count],
  ['ephemerals', 'Ephemerals', count],
]);

/** @type {Record<keyof groups, {title: string, name: (row: Row) => Child}>} */
const names = {
  paths: { title: 'Path', name: ({ name }) => (/^\/[^*]*$/.test(name) && !name.endsWith('(hidden)') ? znodeLink(name) : pathText(name)) },
  clients: { title: 'Client', name: ({ name, session }) => h('span', { class: 'mono' }, name, ' ', h('span', { class: 'muted' }, session)) },
  operations: { title: 'Operation', name: ({ name }) => h('span', { class: 'mono' }, name) },
};

/** @param {Context} context */
export function topTables({ signal: page, ensemble }) {
  /** @type {{sort: keyof orders, group: keyof groups}} */
  const choice = { sort: 'requests', group: 'paths' };
  const choose = (/** @type {Partial<typeof choice>} */ change) => {
    Object.assign(choice, change);
    again();
  };
  const element = h('div', { class: 'stack load' });

  const again = live(element, page, 2000, async (signal) => {
    const report = await call('get', '/api/v1/load', { query: { sort: choice.sort, rows: 50 }, signal });
    const { title, name } = names[choice.group];
    const rows = report[choice.group].slice(0, mostRows);
    const remarks = report.servers.flatMap(({ note }) => note?.split('; ') ?? []);
    return [
      h('div', { class: 'stack' }, await notices(remarks, signal)),
      ensemble.chroot && notice('info', `Paths lists only those of each server’s busiest paths that are in ${ensemble.chroot}. The servers’ totals, clients, operations and memory cover the whole server.`),
      holdingCard(report.rules ?? []),
      card('Servers', null, rates('Server', report.servers, (row) =>
        [h('span', { class: 'mono' }, row.name), ' ', row.mode && badge(row.mode), row.error && h('div', { class: 'muted' }, sentence(row.error))])),
      card('Top activity',
        [segments('Rows', groups, choice.group, (group) => choose({ group })), h('span', { class: 'muted' }, 'by'), segments('Order', orders, choice.sort, (sort) => choose({ sort }))],
        rows.length > 0 ? rates(title, rows, name) : h('p', { class: 'padded muted' }, whyEmpty(report.servers, choice.group === 'paths' ? ensemble.chroot : ''))),
      report.rules && limitsCard(report.rules),
      report.memory && memoryCard(report.memory, ensemble.chroot),
    ];
  });
  return element;
}

/**
 * @param {Row[]} servers
 * @param {string} chroot That has limited the rows.
 */
function whyEmpty(servers, chroot) {
  if (servers.every(({ error }) => error)) return 'No server reports its load.';
  if (servers.some(({ note }) => note && asksForWord(note))) return 'The servers report this only with the line above.';
  if (!servers.some(({ seconds }) => seconds)) return 'Rates need a few seconds.';
  if (chroot) return `None of the servers’ busiest paths is in ${chroot}, but it may still have activity.`;
  return servers.some(({ error }) => error) ? 'The servers that respond report no recent activity.' : 'No recent activity.';
}

/**
 * @param {string} title
 * @param {Row[]} rows
 * @param {(row: Row) => Child} name
 */
function rates(title, rows, name) {
  return table(`Load by ${title.toLowerCase()}`, [
    { title, class: 'wide', cell: name },
    ...measures.map(([key, heading, format]) => ({
      title: heading,
      class: 'number',
      cell(/** @type {Row} */ row) {
        const value = row[key];
        const rough = key === 'requests_per_second' && (row.requests_error ?? 0) > (value ?? 0) / 2;
        return [Boolean(value) && rough && '~', reading(value, format)];
      },
    })),
  ], rows);
}
