// SPDX-License-Identifier: Apache-2.0

// The History page, and the tree of the past.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { config, put } from './fixture.js';
import { eventually, freePort, out, session, shell, startConsole } from './servers.js';

/** @param {import('./browser.js').Tab} tab */
function rowsOf(tab) {
  return tab.card('Changes').locator('.changes > li');
}

/** @type {import('./console.test.js').Tests} */
export const tests = {
  async 'history shows who changed what, shows the past, and undoes a deletion'(tab, { kind, address, cli }) {
    await put(address, { '/shop/config': config, '/shop/rates/欧元': '7.8', '/shop/rates/usd': '7.1' });
    await cli('set', '/shop/config', config.replace('1500', '2000'));
    await cli('-auth', 'digest:bob:password', 'deleteall', '/shop/rates');
    const change = (/** @type {RegExp} */ text) => rowsOf(tab).filter({ hasText: text });

    await tab.visit('tree/shop');
    await tab.follow('Changes');
    await eventually(async () => { // the logs of clients are written a moment later
      await tab.press('Show');
      assert.match(await change(/deleted\/shop\/rates(?!\/)/).innerText({ timeout: 5000 }), kind === 'paddock' ? /digest:bob at 127/ : /session 0x/);
    });
    await change(/changed/).locator('summary').click();
    await tab.shows(change(/changed/), /−.*\s.*1500/, /\+.*\s.*2000/);
    await tab.inspect('history');

    await tab.follow('View before');
    await tab.shows(tab.main, 'This is the tree as it was', '1500');
    await tab.row('rates').click();
    await tab.row('欧元').click();
    await tab.shows(tab.card('Value'), '7.8');
    assert.equal(await tab.page.getByRole('button', { name: /Edit|Delete|New child/ }).count(), 0);

    await tab.visit('history/shop');
    await change(/deleted\/shop\/rates and 2 below/).getByRole('button', { name: 'Undo' }).click();
    await tab.shows(tab.dialog, '/shop/rates/欧元', '/shop/rates/usd');
    await tab.glance('undo');
    await assert.rejects(cli('stat', '/shop/rates'));
    await tab.confirm('Restore');
    await tab.shows(tab.card('Children'), '欧元');
    assert.equal(String(await cli('get', '/shop/rates/usd')).trim(), '7.1');
  },

  async 'history names the login, filters, and takes a bad value back'(tab, { address, servers, cli }) {
    tab.expectFailure(409);
    const [properties, writes] = [join(out, 'history.properties'), join(servers[0]?.dir ?? '', 'writes')];
    writeFileSync(properties, `rest.endpoint.1=/;${address}\nrest.http.auth=carol:one\n`, { mode: 0o600 });
    const port = await freePort();
    const start = () => startConsole(port, '--rest-properties', properties, '--from', servers[0]?.config ?? '', '--write-log', writes);
    const valueOf = async (/** @type {string} */ path) => String(await cli('get', path)).trim();
    const row = (/** @type {RegExp} */ text) => rowsOf(tab).filter({ hasText: text }).first();
    const rows = (/** @type {number} */ n) => eventually(async () => assert.equal(await rowsOf(tab).count(), n));

    await put(address, { '/pay/config': config, '/pay/busy': '0', ...Object.fromEntries(Array.from({ length: 25 }, (_, i) => [`/pay/cards/${i}`, 'on'])) });
    let { link, stop } = await start();
    const multi = async (/** @type {object[]} */ ...ops) => {
      const headers = { Authorization: `Basic ${btoa('carol:one')}`, 'Content-Type': 'application/json' };
      assert.ok((await fetch(`${link}multi/v1`, { method: 'POST', headers, body: JSON.stringify({ ops }) })).ok);
    };
    await multi({ op: 'set', path: '/pay/config', data: config.replace('1500', '15') });
    await multi({ op: 'set', path: '/pay/cards/1', data: 'off' }, { op: 'delete', path: '/pay/cards/2' }, { op: 'create', path: '/pay/cards/new' });
    await shell(address, [], 'set /pay/busy 1\nset /pay/busy 2\n');
    await stop(); // the logins outlast a restart
    ({ link, stop } = await start());
    tab.link = new URL(link);
    await tab.page.request.post(`${link}api/v1/login`, { data: { user: 'carol', password: 'one' } });

    await tab.visit('history/pay');
    await rows(5);
    assert.equal(await tab.main.locator('.notice', { hasText: '--clients' }).count(), 0);
    await tab.shows(row(/multi/), '/pay/cards', '1 changed, 1 deleted, 1 created', 'carol at 127');
    await row(/created\/pay and 28 below/).locator('summary').click();
    await tab.press('Show all 29');
    await tab.shows(row(/and 28 below/), '/pay/cards/24');
    await row(/busy/).locator('summary').click();
    await tab.follow('Hide this path');
    await rows(3);
    await row(/multi/).locator('summary').click();
    await row(/multi/).getByText('/pay/cards/1').click();
    await tab.shows(row(/multi/), /−\s*on/, /\+\s*off/);
    await tab.inspect('history-transaction');
    await tab.follow('Only carol');
    await rows(2);
    await tab.field('Kind').selectOption('Deleted');
    await tab.press('Show');
    await rows(1);
    await tab.press('Undo deletions');
    await tab.shows(tab.dialog, 'do not apply here');
    await tab.glance('undo-range');
    await tab.confirm('Cancel');
    await tab.field('Kind').selectOption('All');
    await tab.field('Author').fill('');
    await tab.field('Hide path').fill('/pay/cards/');
    await tab.press('Show');
    await rows(2);
    await tab.press('Remove the filter for /pay/cards');
    await rows(3);

    await row(/multi/).getByRole('button', { name: 'Undo' }).click();
    await tab.shows(tab.dialog, '1 znode to create, 1 value to overwrite, 1 znode to delete', '/pay/cards/new');
    await tab.glance('undo-transaction');
    await tab.confirm('Revert');
    assert.deepEqual([await valueOf('/pay/cards/1'), await valueOf('/pay/cards/2')], ['on', 'on']);

    await cli('set', '/pay/config', config.replace('1500', '16'));
    await tab.visit('history/pay/config?author=carol');
    await tab.press('Undo');
    await tab.shows(tab.dialog, 'cannot be reverted on its own');
    await tab.glance('undo-conflict');
    await tab.press('Preview rollback');
    await tab.shows(tab.dialog, /−.*\s.*: 16,/, /\+.*\s.*: 1500,/);
    await tab.glance('restore');
    await tab.confirm('Restore');
    assert.equal(await valueOf('/pay/config'), config);

    await tab.press('Show');
    await rows(2);
    await rowsOf(tab).last().locator('summary').click();
    await tab.follow('View after');
    await tab.shows(tab.card('Value'), ': 15,');
    await tab.glance('past');
    await tab.press('Restore this value');
    await tab.confirm('Restore');
    await tab.page.getByRole('button', { name: 'New child' }).waitFor();
    assert.match(await valueOf('/pay/config'), /: 15,/);

    await tab.visit('history/pay/busy');
    await tab.press('Undo deletions');
    await tab.field('Also revert changed values').check();
    await tab.press('Preview');
    await tab.confirm('Revert');
    assert.equal(await valueOf('/pay/busy'), '0');
    await tab.page.goto('about:blank');
    await stop();
  },

  async 'Undo deletions asks whose changes to revert, and names lost ephemeral znodes'(tab, { address, cli }) {
    await put(address, { '/broker/topics/orders': 'live', '/broker/commands/drop-orders': '' });
    const jobs = Array(4).fill(['create /broker/commands/drop-orders', 'delete /broker/commands/drop-orders']).flat();
    const application = await session(address, 'delete /broker/commands/drop-orders', ...jobs, 'create -e /broker/controller');
    await cli('-auth', 'digest:bob:password', 'deleteall', '/broker');

    await tab.visit('history/broker');
    await tab.press('Undo deletions');
    await tab.press('Preview');
    await tab.shows(tab.dialog, /4 deletions by session[^]*5 deletions by session[^]*drop-orders/);
    await tab.glance('undo-sessions');
    await tab.press('Preview');
    await tab.shows(tab.dialog, 'Select at least one session');
    await tab.field('All 2 sessions').check();
    await tab.press('Preview');
    await tab.shows(tab.dialog, '5 znodes to create');
    await tab.press('Back');
    await tab.field('All 2 sessions').uncheck();
    await tab.dialog.getByLabel('4 deletions').check();
    await tab.press('Preview');
    await tab.shows(tab.dialog, '4 znodes to create', 'may need a restart', '/broker/controller');
    await tab.glance('undo-ephemerals');
    await tab.confirm('Restore');
    assert.equal(String(await cli('get', '/broker/topics/orders')).trim(), 'live');
    await assert.rejects(cli('stat', '/broker/commands/drop-orders'));
    await application.close();
  },

  async 'history has the name given with the token, and Undo keeps later changes'(tab, { address, cli }) {
    await put(address, { '/till/config': config });
    await tab.page.context().clearCookies();
    await tab.open(tab.link.href);
    await tab.visit('tree/till/config');
    await tab.page.getByRole('button', { name: 'Set name' }).waitFor();
    await tab.field('Your name').fill('night shift');
    await tab.glance('name');
    await tab.press('Use this name');
    await tab.page.getByRole('button', { name: 'night shift' }).waitFor();
    await tab.page.goto('about:blank'); // or a call could go out without the cookie
    await tab.page.context().clearCookies(); // the next login has the name too
    await tab.open(tab.link.href);
    await tab.visit('tree/till/config');
    await tab.press('Edit');
    await tab.field('New value').fill(config.replace('1500', '15'));
    await tab.press('Review and save');
    await tab.confirm('Save');
    await cli('set', '/till/config', config.replace('1500', '15').replace('250', '300')); // in the same line
    await cli('setAcl', '/till/config', 'world:anyone:ra');

    await tab.follow('Changes');
    await rowsOf(tab).filter({ hasText: 'new ACL' }).getByRole('button', { name: 'Undo' }).click();
    await tab.shows(tab.dialog, /\+\s+world:anyone:cdrwa/);
    await tab.glance('undo-acl');
    await tab.confirm('Revert');
    await eventually(async () => assert.equal(await rowsOf(tab).count(), 5));
    const bad = rowsOf(tab).filter({ hasText: /changed.*night shift at 127/ });
    await bad.locator('summary').click();
    await tab.shows(bad, 'View before');
    assert.deepEqual(await bad.getByRole('button').allInnerTexts(), ['Undo']);
    await tab.glance('history-name');
    await bad.getByRole('button', { name: 'Undo' }).click();
    await tab.shows(tab.dialog, 'keep those later changes');
    await tab.glance('undo-merge');
    await tab.confirm('Revert');
    assert.equal(String(await cli('get', '/till/config')).trim(), config.replace('250', '300'));
  },

  async 'history takes moments, and pages through many changes'(tab, { address, cli }) {
    tab.expectFailure(400);
    await put(address, { '/diary/lost': 'found' });
    await shell(address, [], Array.from({ length: 120 }, (_, i) => `create /diary/page-${i}\n`).join(''));
    await cli('delete', '/diary/lost');
    await tab.visit('history');
    await tab.field('Subtree').fill('/diary');
    await tab.field('Since').fill('yesterday');
    await tab.press('Show');
    await tab.shows(tab.main.getByRole('alert'), 'want a zxid');
    await tab.field('Since').fill('');
    await tab.press('Show');
    await tab.press('Show older changes');
    await tab.shows(tab.card('Changes'), /created\s+\/diary\s+and 1 below/);

    await tab.press('Undo deletions');
    await tab.press('Preview');
    await tab.confirm('Restore');
    await tab.row('lost').waitFor();
    await tab.follow('History');
    await tab.press('View as of…');
    await tab.field('Point in time').fill('now');
    await tab.glance('moment');
    await tab.confirm('View');
    await tab.page.waitForURL(/\/tree\/diary\?at=0x/);
    await tab.follow('Back to now');
    await tab.page.getByRole('button', { name: 'New child' }).waitFor();
  },
};
