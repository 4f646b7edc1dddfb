// SPDX-License-Identifier: Apache-2.0

// What all pages share: the login, the theme and --read-only. None of it depends on the kind of server.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { contend, put } from './fixture.js';
import { freePort, out, startConsole } from './servers.js';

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
};
