// SPDX-License-Identifier: Apache-2.0

// What all pages share: the login, the choice of ensemble, --read-only, the theme and outages.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { contend, put } from './fixture.js';
import { freePort, out, standalone, startConsole } from './servers.js';

/** @type {import('./console.test.js').Tests} */
export const tests = {
  async 'the token logs in, and the address outlasts the login'(tab) {
    tab.expectFailure(401);
    await tab.page.context().clearCookies();
    await tab.open(tab.link.href);
    assert.doesNotMatch(tab.page.url(), /token/);
    await tab.press('Log out');
    await tab.field('Token').waitFor();
    await tab.visit('tree/app/config');
    await tab.field('Token').fill('wrong');
    await tab.press('Log in');
    await tab.shows(tab.main.getByRole('alert'), 'wrong');
    await tab.inspect('login');
    await tab.field('Token').fill(tab.link.searchParams.get('token') ?? '');
    await tab.press('Log in');
    await tab.shows(tab.card('Value'), 'checkout');
    await tab.page.context().clearCookies();
    await tab.field('Token').waitFor();
  },

  async 'a user of rest.properties logs in'(tab, { address }) {
    const file = join(out, 'rest.properties');
    writeFileSync(file, `rest.endpoint.1 = /;${address}\nrest.endpoint.1.http.auth = carol:letmein\n`, { mode: 0o600 });
    const other = await startConsole(await freePort(), '--rest-properties', file);
    await tab.open(other.link);
    await tab.field('User').fill('carol');
    await tab.field('Password').fill('letmein');
    await tab.press('Log in');
    await tab.row('app').waitFor();
  },

  async 'the theme is kept, and a wrong address says so'(tab) {
    await tab.visit('history/nothing');
    await tab.press('Switch between light and dark');
    await tab.visit('nowhere');
    await tab.shows(tab.main, 'no page at this address');
    assert.equal(await tab.page.evaluate(() => getComputedStyle(document.body).colorScheme), 'dark');
    await tab.visit('tree?ensemble=nowhere');
    await tab.follow('Go to the tree');
    await tab.row('app').waitFor();
  },

  async 'with --read-only no page offers a write'(tab, { address, servers }) {
    await put(address, { '/readonly/lock': null });
    const holder = await contend(address, '/readonly/lock/_c_00000000-0000-0000-0000-000000000000-lock-', 'holder');
    const other = await startConsole(await freePort(), '--server', address, '--from', servers[0]?.config ?? '', '--read-only');
    await tab.open(other.link);
    for (const [page, text] of Object.entries({ 'tree/app/config': 'world:anyone', 'locks/readonly': 'holder', ensemble: 'ready', 'history/readonly': 'created' })) {
      await tab.visit(page);
      await tab.shows(tab.page.locator('body'), 'Read-only', text);
      assert.deepEqual(await tab.page.getByRole('button', { name: /^(New child|Copy$|Move|Import|Delete|Edit|End|Hand over|Undo)/ }).allInnerTexts(), []);
    }
    await holder.close();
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
    for (const [page, text] of Object.entries({ History: '--from', 'Load and space': '4lw.commands.whitelist', Ensemble: 'add mntr' })) {
      await tab.follow(page);
      await tab.shows(tab.main, text);
    }
    await tab.shows(tab.card('Doctor'), 'not checked');
    await tab.inspect('switch-on');

    tab.expectFailure(503);
    tab.expectFailure('net');
    const body = tab.page.locator('body');
    await tab.visit('tree/only-here?ensemble=bare');
    await tab.shows(tab.card('Value'), 'before');
    await bare.stop();
    await tab.shows(body, 'No server of the ensemble answers', 'before');
    await tab.inspect('disconnected');
    bare.start();
    await bare.ready();
    await tab.shows(body, 'Connected');

    await other.stop();
    await tab.shows(body, 'The console does not answer', 'before');
    await put(bare.address, { '/meanwhile': '' });
    await start();
    await tab.row('meanwhile').waitFor();
    await tab.shows(body, 'Connected');
    await bare.stop();
  },
};
