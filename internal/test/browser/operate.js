// SPDX-License-Identifier: Apache-2.0

// The pages Locks, Ensemble, and Load and space.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { narrow, wide } from './browser.js';
import { contend, providerPath, put } from './fixture.js';
import { command, eventually, session, shell } from './servers.js';

/** @import { Tab } from './browser.js' */

/**
 * Returns a list that gets each later request of the page which walks the tree.
 * @param {Tab} tab
 */
function walksOf(tab) {
  /** @type {string[]} */
  const walks = [];
  tab.page.on('request', (request) => /\/api\/v1\/(space|locks)\?/.test(request.url()) && walks.push(request.url()));
  return walks;
}

/** @type {import('./console.test.js').Tests} */
export const tests = {
  async 'locks show their holders and waiters, and a holder’s session can be ended'(tab, { kind, address }) {
    const walks = walksOf(tab);
    await tab.visit('locks/app');
    await tab.shows(tab.main, 'Search for locks');
    await tab.glance('locks-unasked');
    assert.deepEqual(walks, []);
    await tab.press('Search');
    await tab.shows(tab.main, 'Nothing is locked');
    await tab.field('Subtree').fill('/');
    await tab.press('Search');
    await put(address, { '/locks/nightly-report': null, '/locks/库存': null, '/services/scheduler': null, '/queues/mail/queue-0000000000': 'welcome', '/queues/mail/queue-0000000001': 'invoice' });
    const parties = [];
    for (const name of ['worker-1', 'worker-2', 'worker-3']) parties.push(await contend(address, `/locks/nightly-report/_c_${randomUUID()}-lock-`, name));
    for (const name of ['node-a', 'node-b']) parties.push(await contend(address, `/services/scheduler/_c_${randomUUID()}-latch-`, name));
    parties.push(await contend(address, `/locks/库存/${randomUUID().replaceAll('-', '')}__lock__`, 'importer'));

    const report = tab.card('/locks/nightly-report');
    await tab.shows(report, /holds\s+worker-1\s+127\.0\.0\.1:\d+\s+\d+ (s|min)/, /waits\s+worker-2/, '2 waiting', 'Curator');
    await tab.shows(tab.card('/services/scheduler'), 'election', /leads\s+node-a/);
    await tab.shows(tab.card('/locks/库存'), 'kazoo', /holds\s+importer/);
    await tab.shows(tab.card('/queues/mail'), 'queue', '2 waiting');
    await tab.inspect('locks');

    await tab.becomeAlice();
    await tab.shows(tab.main, 'Search for locks');
    await tab.press('Search');
    if (kind === 'paddock') {
      await report.getByRole('button', { name: 'End session' }).click();
      await tab.shows(tab.dialog, 'worker-1', 'loses 1 ephemeral znode', /delete\s+\/locks\/nightly-report\/\S+-lock-0000000000/);
      await tab.glance('end-session');
      await tab.confirm('End session');
    } else {
      await tab.shows(tab.main, 'worker-1', 'only through JMX');
      assert.equal(await tab.page.getByRole('button', { name: 'End session' }).count(), 0);
      await parties.shift()?.close();
    }
    await tab.shows(report, /holds\s+worker-2\s+\S+\s+\d+/, '1 waiting');
    await tab.glance('at-most');
    tab.expectFailure(404); // the member whose files the console reads may lag
    await eventually(async () => {
      await tab.press('Look up exact time');
      const answer = await tab.dialog.locator('.facts, .notice').innerText();
      await tab.confirm('Close');
      assert.match(answer, /Held since\s+\d{4}-/);
    });
    await tab.shows(report, /holds\s+worker-2\s+\S+\s+\d+ (s|min)/);
    await Promise.all(parties.map((party) => party.close()));
  },

  async 'the elections of Solr and Hadoop show their leaders'(tab, { address, cli }) {
    const nameNode = Buffer.from('\x0a\x04prod\x12\x03nn2\x1a\x0fnn2.example.com\x20\xd4\x3e\x28\xd3\x3e', 'latin1');
    await put(address, { '/big/overseer_elect/election': null, '/big/hadoop-ha/prod/ActiveStandbyElectorLock': nameNode });
    const nodes = [];
    for (const id of ['72057594037927937-solr2', '72057594037927936-solr1']) nodes.push(await contend(address, `/big/overseer_elect/election/${id}:8983_solr-n_`, ''));
    await tab.visit('locks/big');
    await tab.press('Search');
    await tab.shows(tab.card('/big/overseer_elect/election'), 'Solr', /leads\s+solr2:8983_solr/, /waits\s+solr1:8983_solr/);
    await tab.shows(tab.card('/big/hadoop-ha/prod'), 'Hadoop', /leads\s+nn2 on nn2\.example\.com/);
    await tab.glance('elections');
    await Promise.all(nodes.map((node) => node.close()));
    await cli('deleteall', '/big');
  },

  async 'many locks come in pages'(tab, { address, cli }) {
    const path = (/** @type {number} */ i) => `/many/${String(i).padStart(3, '0')}`;
    await put(address, Object.fromEntries(Array.from({ length: 205 }, (_, i) => [`${path(i)}/x-lock-0000000000`, ''])));
    await tab.visit('locks/many');
    await tab.press('Search');
    await tab.shows(tab.main, '200 found', 'so far'); // one answer has no more
    for (let first = 0; first < 200; first += 20) {
      await tab.card(path(first)).waitFor();
      assert.equal(await tab.page.locator('.lock').count(), 20);
      await tab.press('Next');
    }
    await tab.shows(tab.main, '205 found', path(200), path(204));
    assert.equal(await tab.page.getByRole('button', { name: 'Next' }).count(), 0);
    await tab.press('Previous');
    await tab.card(path(180)).waitFor();
    await tab.page.goto('about:blank');
    await cli('deleteall', '/many');
  },

  async 'the ensemble shows its members, charts and findings, and hands over'(tab, { kind, servers }) {
    const members = tab.card('Members');
    await tab.visit('ensemble');
    await tab.shows(members, ...servers.map(({ address }) => address), kind === 'paddock' ? /leader\s[^]*follower|follower\s[^]*leader/ : /standalone\s+–\s+3\.9/);
    await tab.shows(tab.card('Doctor'), /examined \d server/, `paddock doctor ${servers[0]?.config}`);
    for (const title of ['Requests', 'Latency', 'Connections', 'Flush time']) {
      const lines = tab.page.getByRole('figure', { name: title }).locator('.line');
      await eventually(async () => {
        await shell(servers[0]?.address ?? '', ['set', '/vault/after', 'open']);
        assert.match(await lines.first().getAttribute('d') ?? '', /L/);
        assert.equal(await lines.count(), servers.length);
      });
    }
    await tab.inspect('ensemble');

    if (kind === 'apache') return assert.equal(await tab.page.getByRole('button', { name: 'Transfer leadership' }).count(), 0);
    const leader = () => members.getByRole('row').filter({ hasText: 'leader' }).getByRole('cell').first().innerText();
    const old = await leader();
    tab.expectFailure(503); // if the election takes longer than a call waits
    await tab.press('Transfer leadership');
    await tab.glance('hand-over');
    await tab.confirm('Transfer');
    await eventually(async () => assert.notEqual(await leader(), old));
    for (const server of servers) await server.ready();
    await tab.shows(tab.main, '3 of 3 ready');
  },

  async 'the charts begin with the last hour, and join rare values'(tab, { servers }) {
    // In place of an hour's wait: a flush in every third point, and ten minutes in which no member served.
    const ago = (/** @type {number} */ i) => new Date(Date.now() - (360 - i) * 10_000).toISOString();
    const points = Array.from({ length: 360 }, (_, i) => ({
      time: ago(i),
      members: (i >= 100 && i < 160 ? [] : servers).map(({ address }, n) => ({
        address, connections: 20 + 5 * n, requests_per_second: 900 + 300 * n + 200 * Math.sin(i / 20), latency_ms: 0.4 + n / 10, flush_ms: i % 3 ? null : 2 + n + Math.cos(i / 9),
      })),
    }));
    await tab.page.route('**/ensemble/points*', (route) => route.fulfill({ json: { points } }), { times: 1 });
    await tab.visit('ensemble');
    const chart = tab.page.getByRole('figure', { name: 'Flush time' });
    const shows = (/** @type {number} */ minutes, /** @type {number} */ parts) => eventually(async () => {
      const [from = 0, to = 0] = (await chart.locator('.chart-times span').allInnerTexts()).map((time) => Date.parse(`2026-01-01T${time}Z`));
      assert.ok(Math.abs(((to - from) / 60_000 + 1440) % 1440 - minutes) < 1.5);
      assert.equal((await chart.locator('.line').first().getAttribute('d'))?.match(/M/g)?.length, parts);
    });
    await shows(60, 2);
    await tab.glance('hour');
    await tab.press('5 minutes');
    await shows(5, 1);
  },

  async 'load shows the limits of applications, and who holds the memory'(tab, { kind, address, servers }) {
    if (kind === 'apache') return;
    const admin = ['admin', '--auth', 'digest:alice:secret', '--admin', servers.map((server) => server.admin).join()];
    await command([...admin, 'set', 'limit.shop=path:/dubbo requests=20']);
    await tab.visit('load');
    await tab.shows(tab.card('Memory'), /\/kafka\s+znodes\s+[\d.]+ KiB\s+\d+ %/, 'data limit');
    await tab.shows(tab.card('Memory').getByRole('row').last(), 'Everything else');
    const shares = await tab.card('Memory').getByRole('table').locator('.share').allInnerTexts();
    const total = shares.reduce((sum, text) => sum + (text.includes('<') ? 0.5 : parseInt(text, 10)), 0);
    assert.ok(Math.abs(total - 100) <= shares.length / 2, `the rounded shares add up to ${total} %`);
    await tab.shows(tab.card('Rate and connection limits'), /shop\s+requests=20/, ...servers.map((server) => server.address));
    const reader = session(address, ...Array(300).fill(`get ${providerPath}`));
    await tab.shows(tab.main.getByRole('region').first(), 'Throttled clients', /shop\s+requests=20\s+at its limit/);
    await tab.shows(tab.card('Top activity'), '/providers/dubbo://10.0.4.17:20880…');
    await tab.glance('holding');
    await tab.card('Memory').scrollIntoViewIfNeeded();
    await tab.glance('limits');
    await command([...admin, 'reset', 'limit.shop']);
    await (await reader).close();
  },

  async 'load shows the busy paths, and a click shows where the space goes'(tab, { kind, address }) {
    const space = tab.card('Space');
    const walks = walksOf(tab);
    await tab.visit('load');
    await eventually(async () => {
      const reader = await session(address, ...Array(200).fill('get /app/config'));
      await reader.close();
      assert.match(await tab.card('Top activity').innerText(), kind === 'paddock' ? /\/app\/config/ : /\/app\/\*\*/);
    });
    await tab.inspect('load');
    assert.deepEqual(walks, []);
    await tab.press('Measure');
    await tab.shows(space.getByRole('row').nth(1), 'solr');
    await tab.press('Znodes');
    await tab.shows(space.getByRole('row').nth(1), 'kafka');
    await space.locator('footer').scrollIntoViewIfNeeded();
    await tab.glance('space');
    await tab.page.setViewportSize(narrow);
    const size = await space.getByRole('row').nth(1).getByRole('cell').nth(2).boundingBox();
    const box = await space.boundingBox();
    assert.ok(size && box && size.x + size.width <= box.x + box.width, 'a phone cuts off the sizes');
    await tab.page.setViewportSize(wide);

    await tab.press('Clients');
    await tab.press('Latency');
    await tab.shows(tab.card('Top activity'), /Client[^]*127\.0\.0\.1:\d+/);
    await tab.follow('kafka');
    await tab.follow('brokers');
    await tab.shows(space, 'topics', 'ids');
    await tab.page.reload();
    await tab.shows(space, 'Not measured');
    assert.equal(walks.length, 3);
    await tab.follow('Open in the tree');
    await tab.row('topics').waitFor();
  },
};
