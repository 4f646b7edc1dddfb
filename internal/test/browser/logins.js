// SPDX-License-Identifier: Apache-2.0

// A page belongs to one user and one ensemble, also through restarts of the console.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { narrow } from './browser.js';
import { put } from './fixture.js';
import { freePort, out, startConsole } from './servers.js';

/**
 * Returns a function that starts a console, always on the same port. Only ann may use its first endpoint, and bob may also use the second.
 * @param {string} address
 */
async function withUsers(address) {
  await put(address, { '/live/only-live': 'one', '/test/only-test': 'two' });
  const [file, port] = [join(out, 'users.properties'), await freePort()];
  writeFileSync(file, [
    `rest.endpoint.1=/live;${address}/live`, 'rest.endpoint.1.http.auth=ann:ann-pw',
    `rest.endpoint.2=/test;${address}/test`, 'rest.endpoint.2.http.auth=ann:ann-pw,bob:bob-pw',
  ].join('\n'), { mode: 0o600 });
  return () => startConsole(port, '--rest-properties', file);
}

/** @type {import('./console.test.js').Tests} */
export const tests = {
  async 'Log out asks about edits, reports a failure, and leaves nothing to the next user'(tab, { address }) {
    tab.expectFailure(401);
    tab.expectFailure('net');
    const { link, stop } = await (await withUsers(address))();
    await tab.open(link);
    await tab.logIn('bob');
    await tab.row('only-test').click();
    await tab.page.route('**/api/v1/login*', (route) => route.abort(), { times: 1 });
    await tab.press('Log out');
    await tab.shows(tab.dialog, 'You are still logged in');
    await tab.confirm('Cancel');
    await tab.press('Edit');
    await tab.field('New value').fill('private');
    await tab.press('Log out');
    await tab.shows(tab.dialog, 'not saved', '/only-test');
    await tab.glance('log-out');
    await tab.confirm('Discard and log out');

    await tab.logIn('bob');
    await tab.row('only-test').click();
    await tab.shows(tab.card('Value'), 'two');
    assert.equal(await tab.field('New value').count(), 0);
    await tab.glance('user');
    await tab.page.goto('about:blank');
    await stop();
  },

  async 'clearing credentials asks about edits, and leaves none in any tab'(tab) {
    tab.expectFailure(403);
    await tab.visit('tree/vault/account');
    await tab.becomeAlice();
    const second = await tab.page.context().newPage();
    try {
      await second.goto(tab.page.url());
      for (const page of [second, tab.page]) {
        await page.getByRole('button', { name: 'Edit', exact: true }).click();
        await page.getByLabel('New value').fill('swordfish and chips');
      }
      await tab.press('alice');
      await tab.press('Clear');
      await tab.shows(tab.dialog, 'not saved', '/vault/account');
      await tab.glance('clear-credentials');
      await tab.confirm('Discard and clear credentials');
      for (const page of [tab.page, second]) {
        await tab.shows(page.getByRole('main'), 'You cannot read this znode');
        assert.equal(await page.getByLabel('New value').count(), 0);
      }
    } finally {
      await second.close();
    }
  },

  async 'Log out asks about the edits of another tab'(tab) {
    tab.expectFailure(401); // a poll of this tab can meet the other's logout
    await tab.visit('tree/app/features/gift-cards');
    await tab.press('Edit');
    await tab.field('New value').fill('private');
    const second = await tab.page.context().newPage();
    try {
      await second.goto(tab.page.url());
      await second.getByRole('button', { name: 'Edit', exact: true }).waitFor();
      await second.getByRole('button', { name: 'Log out' }).click();
      await tab.shows(second.getByRole('dialog'), 'not saved', '/app/features/gift-cards');
      assert.equal(await tab.field('New value').inputValue(), 'private');
      await second.getByRole('button', { name: 'Discard and log out' }).click();
      await tab.shows(tab.main, 'Log in to paddock');
    } finally {
      await second.close();
    }
  },

  async 'a draft stays hidden after a restart until its znode can be read again'(tab, { address }) {
    for (const status of /** @type {const} */ ([401, 403, 'net'])) tab.expectFailure(status);
    const [file, port] = [join(out, 'token'), await freePort()];
    const token = 'a-token-that-outlasts-a-restart';
    writeFileSync(file, token, { mode: 0o600 });
    const start = () => startConsole(port, '--server', address, '--token-file', file);
    const logIn = async () => {
      await tab.field('Token').fill(token);
      await tab.press('Log in');
    };
    let running = await start();
    await tab.open(`http://127.0.0.1:${port}/tree/vault/account`);
    await logIn();
    await tab.becomeAlice();
    await tab.press('Edit');
    await tab.field('New value').fill('swordfish and chips');
    await tab.press('Review and save');
    await tab.shows(tab.dialog, 'swordfish');
    await running.stop();
    running = await start();
    await logIn();
    await tab.shows(tab.main, 'You cannot read this znode');
    assert.deepEqual([await tab.dialog.count(), await tab.field('New value').count()], [0, 0]);
    await tab.becomeAlice();
    assert.equal(await tab.field('New value').inputValue(), 'swordfish and chips');
    await tab.press('Discard');
    await tab.page.goto('about:blank');
    await running.stop();
  },

  async 'an open endpoint offers the login for the others'(tab, { address }) {
    const file = join(out, 'mixed.properties');
    writeFileSync(file, [
      `rest.endpoint.1=/production-open;${address}/app`, `rest.endpoint.2=/production-closed;${address}/data`, 'rest.endpoint.2.http.auth=ann:ann-pw',
    ].join('\n'), { mode: 0o600 });
    const { link, stop } = await startConsole(await freePort(), '--rest-properties', file, '--no-login');
    await tab.open(link);
    await tab.press('Log in');
    await tab.logIn('ann');
    await tab.field('Ensemble').selectOption({ index: 1 });
    await tab.row('gzip').waitFor();
    await tab.page.setViewportSize(narrow);
    assert.ok(((await tab.field('Ensemble').boundingBox())?.width ?? 0) > 300, 'the name of the ensemble is cut');
    await tab.inspect('second-endpoint');
    await tab.page.goto('about:blank');
    await stop();
  },

  async 'drafts and dialogs outlast a restart of the console, but only for their user'(tab, { address }) {
    tab.expectFailure(401);
    tab.expectFailure('net');
    const start = await withUsers(address);
    let running = await start();
    const restartAs = async (/** @type {string} */ user) => {
      await running.stop();
      running = await start();
      await tab.page.getByRole('button', { name: 'Log in' }).waitFor();
      assert.equal(await tab.dialog.count(), 0);
      await tab.logIn(user);
    };
    await tab.open(running.link);
    await tab.logIn('ann');
    await tab.field('Ensemble').selectOption({ index: 1 });
    await tab.row('only-test').click();
    await tab.press('Edit');
    await tab.field('New value').fill('private');
    await tab.press('New child');
    await tab.field('Name').fill('half-typed');

    await restartAs('ann');
    await tab.shows(tab.dialog, 'What you typed is kept');
    assert.deepEqual([await tab.field('Name').inputValue(), await tab.field('New value').inputValue()], ['half-typed', 'private']);
    await tab.glance('resumed');

    await restartAs('bob');
    await tab.shows(tab.card('Value'), 'two');
    assert.deepEqual([await tab.dialog.count(), await tab.field('New value').count()], [0, 0]);
    await tab.page.goto('about:blank');
    await running.stop();
  },

  async 'a tab keeps its ensemble through a restart, and a slow switch takes no clicks'(tab, { address, cli }) {
    tab.expectFailure('net');
    await put(address, { '/swap/test/who': 'of test', '/swap/live/who': 'of live' });
    const port = await freePort();
    const start = (/** @type {string[]} */ ...names) => startConsole(port, ...names.flatMap((name) => ['--server', `${name}=${address}/swap/${name}`]));
    const first = await start('test', 'live');
    await tab.open(first.link);
    await tab.row('who').click();
    await tab.press('Edit');
    await tab.field('New value').fill('edited');
    await first.stop();
    const second = await start('live', 'test');
    await tab.press('Review and save');
    await tab.shows(tab.dialog, /on\s+test/, 'of test');
    await tab.confirm('Save');
    assert.deepEqual([String(await cli('get', '/swap/test/who')), String(await cli('get', '/swap/live/who'))], ['edited\n', 'of live\n']);

    await tab.slowDown();
    await tab.field('Ensemble').selectOption('live');
    assert.doesNotMatch(await tab.main.innerText(), /edited/);
    await tab.row('who').click();
    await tab.shows(tab.card('Value'), 'of live');
    await tab.page.goto('about:blank');
    await second.stop();
  },
};
