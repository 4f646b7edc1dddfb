// SPDX-License-Identifier: Apache-2.0

// The pages Locks, Ensemble, and Load and space.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { contend, put } from './fixture.js';
import { eventually, session, shell } from './servers.js';

/** @type {import('./console.test.js').Tests} */
export const tests = {
  async 'locks show their holders and waiters, and a holder’s session can be ended'(tab, { kind, address }) {
    await tab.visit('locks/app');
    await tab.shows(tab.main, 'Nothing is locked');
    await tab.visit('locks');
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
    await report.getByRole('button', { name: 'End session' }).click();
    if (kind === 'paddock') {
      await tab.shows(tab.dialog, 'worker-1', 'loses 1 ephemeral znode', /delete\s+\/locks\/nightly-report\/\S+-lock-0000000000/);
      await tab.glance('end-session');
      await tab.confirm('End session');
    } else {
      await tab.shows(tab.dialog, '--admin');
      await tab.confirm('Close');
      await parties.shift()?.close();
    }
    await tab.shows(report, /holds\s+worker-2\s+\S+\s+at most \d+/, '1 waiting');
    await tab.glance('at-most');
    tab.expectFailure(404); // the member whose files the console reads may lag
    await eventually(async () => {
      await tab.press('Look up since when');
      const answer = await tab.dialog.locator('.facts, .notice').innerText();
      await tab.confirm('Close');
      assert.match(answer, /Holds since\s+\d{4}-/);
    });
    await tab.shows(report, /holds\s+worker-2\s+\S+\s+\d+ (s|min)/);
    await Promise.all(parties.map((party) => party.close()));
  },

  async 'many locks come in pages'(tab, { address, cli }) {
    const path = (/** @type {number} */ i) => `/many/${String(i).padStart(3, '0')}`;
    await put(address, Object.fromEntries(Array.from({ length: 205 }, (_, i) => [`${path(i)}/x-lock-0000000000`, ''])));
    await tab.visit('locks/many');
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
    await tab.shows(members, ...servers.map(({ address }) => address), kind === 'paddock' ? /leader\s[^]*follower|follower\s[^]*leader/ : /standalone\s+3\.9/);
    await tab.shows(tab.card('Doctor'), /examined \d server/);
    for (const title of ['Requests', 'Latency', 'Connections', 'Flush time']) {
      const lines = tab.page.getByRole('figure', { name: title }).locator('.line');
      await eventually(async () => {
        await shell(servers[0]?.address ?? '', ['set', '/vault/after', 'open']);
        assert.match(await lines.first().getAttribute('d') ?? '', /L/);
        assert.equal(await lines.count(), servers.length);
      });
    }
    await tab.inspect('ensemble');

    if (kind === 'apache') return assert.equal(await tab.page.getByRole('button', { name: 'Hand over the lead' }).count(), 0);
    const leader = () => members.getByRole('row').filter({ hasText: 'leader' }).getByRole('cell').first().innerText();
    const old = await leader();
    tab.expectFailure(503); // if the election takes longer than a call waits
    await tab.press('Hand over the lead');
    await tab.glance('hand-over');
    await tab.confirm('Hand over');
    await eventually(async () => assert.notEqual(await leader(), old));
    for (const server of servers) await server.ready();
    await tab.shows(tab.main, '3 of 3 ready');
  },

  async 'load shows the busy paths, and the map shows where the space goes'(tab, { kind, address }) {
    const space = tab.card('Space');
    await tab.visit('load');
    await tab.shows(space.getByRole('row').nth(1), 'solr');
    await eventually(async () => {
      const reader = await session(address, ...Array(200).fill('get /app/config'));
      await reader.close();
      assert.match(await tab.card('The busiest').innerText(), kind === 'paddock' ? /\/app\/config/ : /\/app\/\*\*/);
    });
    await tab.press('Znodes');
    await tab.shows(space.getByRole('row').nth(1), 'kafka');
    await tab.inspect('load');

    await tab.press('Clients');
    await tab.press('Latency');
    await tab.shows(tab.card('The busiest'), /Client[^]*127\.0\.0\.1:\d+/);
    await space.locator('.tile', { hasText: 'kafka' }).click();
    await tab.follow('brokers');
    await tab.shows(space, 'topics', 'ids');
    await tab.follow('Open in the tree');
    await tab.row('topics').waitFor();
  },
};
