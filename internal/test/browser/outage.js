// SPDX-License-Identifier: Apache-2.0

// A server with default settings as a second ensemble, which then goes away, as the console does.

import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { contend, put } from './fixture.js';
import { ensemble, eventually, freePort, Server, shell, standalone, startConsole } from './servers.js';

/** @type {import('./console.test.js').Tests} */
export const tests = {
  async 'the ACL panel and a refusal name the listed znode'(tab, { kind }) {
    if (kind === 'apache') return;
    tab.expectFailure(403);
    const server = await standalone('paddock', '4lw.commands.whitelist=*', 'acl.subtrees=/*');
    await put(server.address, { '/shop/orders': '42', '/closed/orders': '42' });
    await shell(server.address, ['setAcl', '/shop', 'ip:127.0.0.1:cdrwa']);
    await shell(server.address, ['setAcl', '/closed', 'ip:192.0.2.1:cdrwa']);
    const other = await startConsole(await freePort(), '--server', server.address);
    await tab.open(other.link);
    await tab.follow('Tree');
    await tab.row('shop').click();
    await tab.shows(tab.card('ACL'), 'ip:127.0.0.1');
    assert.doesNotMatch(await tab.card('ACL').innerText(), /limited/);
    await tab.row('orders').click();
    await tab.shows(tab.card('ACL'), 'world:anyone', 'Also limited by the ACL of /shop');
    await tab.glance('listed-ancestor');
    await tab.page.goto(tab.page.url().replace('/shop/', '/closed/'));
    await tab.shows(tab.main, 'You cannot read this znode', 'The ACL of /closed also applies');
    await tab.glance('listed-refusal');
    await tab.page.goto('about:blank');
    await Promise.all([other, server].map((program) => program.stop()));
  },

  async 'the ACL panel knows acl.subtrees without conf, and says if it cannot see it'(tab, { kind }) {
    if (kind === 'apache') return;
    const server = await standalone('paddock', 'acl.subtrees=/*');
    await put(server.address, { '/shop/orders': '42' });
    const other = await startConsole(await freePort(), '--server', server.address);
    await tab.open(other.link);
    await tab.visit('tree/shop/orders');
    await tab.shows(tab.card('ACL'), 'world:anyone', 'Also limited by the ACL of /shop');
    await tab.page.route('**/api/v1/znode?*', async (route) => { // as with a server up to 0.13.0
      const znode = /** @type {object} */ (await (await route.fetch()).json());
      await route.fulfill({ json: { ...znode, listedAncestor: undefined, subtreesUnknown: true } });
    });
    await tab.visit('tree/shop');
    await tab.shows(tab.card('ACL'), 'world:anyone', 'The console cannot tell');
    await tab.page.unrouteAll({ behavior: 'wait' });
    await tab.glance('listed-unknown');
    await tab.page.goto('about:blank');
    await Promise.all([other, server].map((program) => program.stop()));
  },

  async 'a refused hand-over says that * is not enough'(tab, { kind }) {
    if (kind === 'apache') return;
    tab.expectFailure(409);
    const servers = await ensemble('4lw.commands.whitelist=*');
    const other = await startConsole(await freePort(), '--server', servers.map(({ address }) => address).join());
    await tab.open(other.link);
    await tab.follow('Ensemble');
    await tab.press('Transfer leadership');
    await tab.press('Transfer');
    await tab.shows(tab.dialog, '* alone is not enough', '4lw.commands.whitelist=conf,cons,diag,dirs,envi,gtmk,hand,');
    await tab.glance('no-hand-over');
    await tab.page.goto('about:blank');
    await Promise.all([other, ...servers].map((program) => program.stop()));
  },

  async 'the next leader can be chosen, and a refusal has its reason'(tab, { kind }) {
    if (kind === 'apache') return;
    tab.expectFailure(409);
    tab.expectFailure(503);
    const servers = await ensemble('4lw.commands.whitelist=*');
    const flags = ['--server', servers.map(({ address }) => address).join(), '--admin', servers.map(({ admin }) => admin).join()];
    const other = await startConsole(await freePort(), ...flags);
    await tab.open(other.link);
    await tab.follow('Ensemble');
    await tab.shows(tab.main, '3 of 3 ready');
    const leader = tab.card('Members').getByRole('row').filter({ hasText: 'leader' });
    const old = /#(\d)/.exec(await leader.innerText())?.[1];
    const [chosen = '', stopped = ''] = ['1', '2', '3'].filter((id) => id !== old); // an election would prefer the higher ID
    await tab.press('Transfer leadership');
    assert.deepEqual((await tab.field('Next leader').innerText()).match(/(?<=#)\d/g), [chosen, stopped]);
    await tab.field('Next leader').selectOption(chosen);
    await tab.glance('hand-over-to');
    await tab.confirm('Transfer');
    await tab.shows(tab.card('Members'), new RegExp(`#${chosen}\\s+\\S+\\s+leader`));
    await tab.shows(tab.main, '3 of 3 ready');

    await tab.press('Transfer leadership');
    await tab.field('Next leader').selectOption(stopped);
    await servers[Number(stopped) - 1]?.stop();
    await tab.press('Transfer');
    await tab.shows(tab.dialog, `server ${stopped} is not connected`);
    await tab.glance('hand-over-refused');
    await tab.shows(leader, `#${chosen}`);
    await tab.page.goto('about:blank');
    await Promise.all([other, ...servers].map((program) => program.stop()));
  },

  async 'the members stay listed once while one and then two servers are stopped'(tab, { kind }) {
    if (kind === 'apache') return;
    tab.expectFailure(503);
    tab.expectFailure(504);
    tab.expectFailure('net');
    const servers = await ensemble('4lw.commands.whitelist=*');
    const other = await startConsole(await freePort(), '--server', servers.map(({ address }) => address.replace('127.0.0.1', 'localhost')).join());
    await tab.open(other.link);
    await tab.follow('Ensemble');
    await tab.shows(tab.main, '3 of 3 ready');
    await servers[0]?.stop();
    await tab.shows(tab.main, '2 of 3 ready');
    await tab.shows(tab.card('Members'), 'dial tcp');
    await tab.shows(tab.card('Doctor'), 'does not respond');
    await tab.glance('one-stopped');
    await servers[1]?.stop();
    await tab.shows(tab.main, '0 of 3 ready');
    await tab.shows(tab.page.locator('.outage'), 'The ensemble has no quorum');
    await tab.shows(tab.card('Members'), '#1', '#2', '#3', 'no quorum');
    assert.doesNotMatch(await tab.card('Members').innerText(), /server recover/);
    await tab.shows(tab.card('Doctor'), 'no quorum');
    await tab.glance('two-stopped');
    await tab.follow('Tree');
    await tab.shows(tab.main, 'accepts sessions', 'See the Ensemble page');
    await tab.glance('tree-without-a-quorum');
    await tab.page.goto('about:blank');
    await Promise.all([other, ...servers.slice(2)].map((program) => program.stop()));
  },

  async 'the doctor looks again when other members are down, though as many are ready'(tab, { kind }) {
    if (kind === 'apache') return;
    let running = 3;
    const figures = { lag: null, znodes: null, connections: null };
    await tab.page.route('**/api/v1/ensemble?*', (route) => {
      const members = [1, 2, 3].map((i) => ({ address: `zk${i}:2181`, state: i === running ? 'not-ready' : 'down', ...figures }));
      return route.fulfill({ json: { time: new Date(), members, health: { tone: 'bad', count: '0 of 3 ready', quorum: 'no' }, notes: [] } });
    });
    await tab.page.route('**/api/v1/doctor?*', (route) => {
      const findings = [{ level: 'error', check: 'quorum', problem: `only server ${running} responds`, advice: '' }];
      return route.fulfill({ json: { time: new Date(), servers: [], findings, unchecked: [] } });
    });
    await tab.visit('ensemble');
    await tab.shows(tab.main, '0 of 3 ready', 'server 3 responds');
    running = 1;
    await tab.shows(tab.card('Doctor'), 'server 1 responds');
  },

  async 'members behind a load balancer are unknown, which is not full health'(tab, { kind }) {
    if (kind === 'apache') return;
    const ports = await Promise.all([1, 2, 3].map(() => Promise.all([freePort(), freePort(), freePort()])));
    const lines = ports.map(([, quorum, election], i) => `server.${i + 1}=127.0.0.1:${quorum}:${election}`);
    const settings = ['initLimit=10', 'syncLimit=10', 'clientPortAddress=127.0.0.1', '4lw.commands.whitelist=*', ...lines];
    const servers = ports.map(([client], i) => new Server('paddock', client, [`clientPort=${client}`, ...settings], i + 1));
    for (const server of servers) server.start();
    for (const server of servers) await server.ready();
    let turn = 0;
    const port = await freePort();
    const balancer = createServer({ allowHalfOpen: true }, (client) => {
      pipeline(client, connect(ports[turn++ % ports.length]?.[0] ?? 0, '127.0.0.1'), client, () => undefined);
    }).listen(port, '127.0.0.1').unref();
    const other = await startConsole(await freePort(), '--server', `127.0.0.1:${port}`);
    await tab.open(other.link);
    await tab.follow('Ensemble');
    await tab.shows(tab.page.locator('.connection'), '1 ready, cannot see 3');
    await tab.shows(tab.card('Members'), 'leads to several servers', 'cannot be reached directly');
    await tab.shows(tab.card('Doctor'), 'leads to several servers');
    assert.equal(await tab.page.locator('.connection.good, h1 + span .good').count(), 0);
    assert.doesNotMatch(await tab.main.innerText(), /split brain/);
    await tab.glance('balancer');
    await tab.page.goto('about:blank');
    await Promise.all([other, ...servers].map((program) => program.stop()));
    balancer.close();
  },

  async 'a second ensemble says what to switch on, and the page outlasts outages'(tab, { kind, address }) {
    const bare = await standalone(kind);
    await put(bare.address, { '/only-here': 'before' });
    const port = await freePort();
    const start = () => startConsole(port, '--server', `first=${address}`, '--server', `bare=${bare.address}`);
    const other = await start();
    await tab.open(other.link);
    await tab.row('app').waitFor();
    await tab.field('Ensemble').selectOption('bare');
    await tab.row('only-here').waitFor();
    const line = `4lw.commands.whitelist=${kind === 'paddock' ? 'conf,cons,diag,hash,mntr,tops' : 'conf,cons,dump,hash,mntr,wchc,wchs'}`;
    const asksOnce = async (/** @type {string[]} */ ...texts) => {
      await tab.shows(tab.main, line, ...texts);
      assert.equal((await tab.main.innerText()).match(/4lw/g)?.length, 1);
    };
    const holder = await contend(bare.address, '/x-lock-', 'holder');
    await tab.page.getByRole('tree').getByTitle(/^x-lock-/).click();
    await asksOnce();
    await tab.glance('owner-unknown');
    await tab.follow('Locks');
    await tab.press('Search');
    await asksOnce('holder', kind === 'paddock' ? '--admin' : 'JMX');
    assert.equal(await tab.page.getByRole('button', { name: 'End session' }).count(), 0);
    await holder.close();
    await tab.follow('History');
    await tab.shows(tab.main, '--from');
    await tab.follow('Load and space');
    await asksOnce('only with the line above');
    await tab.follow('Ensemble');
    await asksOnce('not checked');
    await tab.press('Copy the line');
    assert.equal(await tab.page.evaluate(() => navigator.clipboard.readText()), line);
    await tab.inspect('switch-on');

    tab.expectFailure(503);
    tab.expectFailure(504);
    tab.expectFailure('net');
    await bare.stop();
    appendFileSync(bare.config, `${line}\n`);
    bare.start();
    await bare.ready();
    await eventually(async () => assert.doesNotMatch(await tab.main.innerText(), /4lw|Examining/));

    const body = tab.page.locator('body');
    await tab.visit('tree/only-here?ensemble=bare');
    await tab.shows(tab.card('Value'), 'before');
    await bare.stop();
    await tab.shows(body, 'The ensemble is not responding', 'before');
    await tab.inspect('disconnected');
    bare.start();
    await bare.ready();
    await tab.shows(body, 'Connected');

    await other.stop();
    await tab.shows(body, 'The console is not responding', 'before');
    await put(bare.address, { '/meanwhile': '' });
    await start();
    await tab.row('meanwhile').waitFor();
    await tab.shows(body, 'Connected');
    await bare.stop();
  },
};
