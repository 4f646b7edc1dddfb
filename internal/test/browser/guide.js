// SPDX-License-Identifier: Apache-2.0

// The cluster of docs/operate/production.md: only mutual TLS, acl.subtrees, and an admin server for operators.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { command, eventually, freePort, openSession, out, Server, startConsole } from './servers.js';

const pki = join(out, 'pki');

/** @param {string} client */
function tlsOf(client) {
  return ['--tls-truststore', join(pki, 'server-ca.pem'), '--tls-keystore', join(pki, `${client}.pem`)];
}

async function startCluster() {
  await command(['cert', 'server', '--dir', pki, 'localhost,127.0.0.1']);
  await command(['cert', 'client', '--dir', pki, 'admin', 'shop']);
  const ports = await Promise.all([1, 2, 3].map(() => Promise.all([freePort(), freePort(), freePort(), freePort()])));
  const settings = [
    ...ports.map(([, quorum, election], i) => `server.${i + 1}=127.0.0.1:${quorum}:${election}`),
    'initLimit=10', 'syncLimit=5', 'sslQuorum=true', 'secureClientPortAddress=127.0.0.1',
    `ssl.quorum.keyStore.location=${pki}/localhost.pem`, `ssl.quorum.trustStore.location=${pki}/server-ca.pem`,
    `ssl.keyStore.location=${pki}/localhost.pem`, `ssl.trustStore.location=${pki}/client-ca.pem`,
    'X509AuthenticationProvider.superUser=CN=admin', 'acl.subtrees=/*', '4lw.commands.whitelist=conf,cons,diag,hash,mntr,ruok,stat,tops,hand',
    'admin.operatorsOnly=true', `admin.operators=digest:alice:${createHash('sha1').update('alice:secret').digest('base64')}`,
  ];
  const servers = ports.map(([client, , , admin], i) => new Server('paddock', client, [`secureClientPort=${client}`, ...settings], i + 1, admin));
  for (const server of servers) server.start();
  for (const server of servers) await server.ready(...tlsOf('admin'));
  return servers;
}

/** @type {import('./console.test.js').Tests} */
export const tests = {
  async 'on the guide’s cluster, History and End session work after a leader change'(tab) {
    for (const status of [403, 409, 503]) tab.expectFailure(status);
    const servers = await startCluster();
    const address = servers.map((server) => server.address).join();
    const cli = (/** @type {string} */ client, /** @type {string[]} */ ...args) => command(['cli', '-server', address, ...tlsOf(client), ...args]);
    await cli('admin', 'create', '/shop', '', 'x509:CN=shop:cdrwa');
    await cli('admin', 'create', '/bank', 'secret', 'x509:CN=bank:cdrwa');
    await cli('admin', 'setAcl', '/', 'world:anyone:r');
    const holder = await openSession(['-server', address, ...tlsOf('shop')],
      ['create /shop/price 10', 'set /shop/price 0', 'create /shop/job', 'create -e -s /shop/job/x-lock- stuck']);
    const other = await startConsole(await freePort(), '--server', address, ...tlsOf('shop'),
      '--from', servers[0]?.config ?? '', '--admin', servers.map(({ admin }) => `http://${admin}`).join());
    await tab.open(other.link);
    await tab.follow('Ensemble');
    await tab.shows(tab.main, '3 of 3 ready');
    await tab.press('Transfer leadership');
    await tab.confirm('Transfer');
    for (const server of servers) await server.ready(...tlsOf('admin'));

    await tab.visit('history');
    await tab.shows(tab.card('Changes'), '/shop/price', 'x509:CN=shop');
    assert.doesNotMatch(await tab.card('Changes').innerText(), /bank/);
    await tab.card('Changes').locator('.changes > li').filter({ hasText: 'changed' }).getByRole('button', { name: 'Undo' }).click();
    await tab.confirm('Revert');
    await eventually(async () => assert.equal(String(await cli('shop', 'get', '/shop/price')).trim(), '10'));

    await tab.becomeAlice();
    await tab.visit('locks/shop');
    await tab.press('Search');
    await tab.press('End session');
    await tab.shows(tab.dialog, 'stuck', 'loses 1 ephemeral znode');
    await tab.confirm('End session');
    await eventually(async () => assert.equal(String(await cli('shop', 'ls', '/shop/job')).trim(), '[]'));
    await tab.page.goto('about:blank');
    await holder.close();
    await Promise.all([other, ...servers].map((program) => program.stop()));
  },
};
