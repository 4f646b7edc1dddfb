// SPDX-License-Identifier: Apache-2.0

// Whose changes the console's Undo reverts, and how much of a transaction.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { config, put } from './fixture.js';
import { eventually, freePort, out, session, shell, startConsole } from './servers.js';

/** @import { Tab } from './browser.js' */

/** @param {Tab} tab */
function rowsOf(tab) {
  return tab.card('Changes').locator('.changes > li');
}

/**
 * Opens the Undo of the row at a position, once the list has so many rows.
 * @param {Tab} tab
 * @param {string} path
 * @param {number} position The newest is 0.
 * @param {number} rows
 */
async function undoRow(tab, path, position, rows) {
  await eventually(async () => {
    await tab.visit(`history${path}`);
    await rowsOf(tab).first().waitFor();
    assert.equal(await rowsOf(tab).count(), rows);
  });
  await rowsOf(tab).nth(position).getByRole('button', { name: 'Undo' }).click();
}

/**
 * Opens the step after the form of Undo deletions, once the client log has an author.
 * @param {Tab} tab
 * @param {string} path
 * @param {RegExp} author
 */
async function previewDeletions(tab, path, author) {
  await tab.visit(`history${path}?op=delete`);
  await eventually(async () => {
    await tab.press('Show');
    assert.match(await tab.card('Changes').innerText(), author);
  });
  await tab.press('Undo deletions');
  await tab.press('Preview');
}

/** @type {import('./console.test.js').Tests} */
export const tests = {
  async 'each user of the console is an author'(tab, { address, servers, cli }) {
    await put(address, { '/desk/ann': '', '/desk/bob': '' });
    const properties = join(out, 'authors.properties');
    writeFileSync(properties, `rest.endpoint.1=/;${address}\nrest.http.auth=ann:one,bob:one\n`, { mode: 0o600 });
    const { link, stop } = await startConsole(await freePort(), '--rest-properties', properties, '--from', servers[0]?.config ?? '');
    for (const user of ['ann', 'bob']) {
      const headers = { Authorization: `Basic ${btoa(`${user}:one`)}`, 'Content-Type': 'application/json' };
      const remove = (/** @type {object} */ mode) =>
        fetch(`${link}api/v1/delete`, { method: 'POST', headers, body: JSON.stringify({ path: `/desk/${user}`, ...mode }) });
      const { fingerprint } = /** @type {{fingerprint: string}} */ (await (await remove({ dryRun: true })).json());
      assert.ok((await remove({ fingerprint })).ok);
    }
    tab.link = new URL(link);
    await tab.page.request.post(`${link}api/v1/login`, { data: { user: 'ann', password: 'one' } });

    await previewDeletions(tab, '/desk', /bob at 127[^]*ann at 127/);
    await tab.shows(tab.dialog, /bob at 127[^]*ann at 127/);
    await tab.dialog.getByRole('listitem').filter({ hasText: 'ann at' }).getByRole('checkbox').check();
    await tab.glance('undo-users');
    await tab.press('Preview');
    await tab.shows(tab.dialog, /Made by\s+.ann. at 127/);
    await tab.confirm('Restore');
    assert.equal(String(await cli('ls', '/desk')).trim(), '[ann]');
    await tab.page.goto('about:blank');
    await stop();
  },

  async 'Undo of a multi is all or nothing'(tab, { address, cli }) {
    tab.expectFailure(409);
    await put(address, { '/ledger/a': '100', '/ledger/b': '0' });
    await cli('multi', 'set /ledger/a 40', 'set /ledger/b 60');
    await cli('set', '/ledger/b', '61');
    await undoRow(tab, '/ledger', 1, 3);
    await tab.shows(tab.dialog, 'cannot be reverted on its own');
    await tab.press('Preview rollback');
    await tab.shows(tab.dialog, /overwrite\s+\/ledger\/a/, /overwrite\s+\/ledger\/b/, /Later changes\s+discarded/);
    await tab.glance('undo-overwrite');
    await tab.confirm('Restore');
    assert.deepEqual([String(await cli('get', '/ledger/a')).trim(), String(await cli('get', '/ledger/b')).trim()], ['100', '0']);
  },

  async 'Undo of a create names a possible move'(tab, { address, cli }) {
    tab.expectFailure(409);
    await put(address, { '/shelf/old': 'precious' });
    await shell(address, [], 'create /shelf/new precious\ndelete /shelf/old\n');
    await undoRow(tab, '/shelf/new', 0, 1);
    await tab.shows(tab.dialog, 'If that was a move');
    await tab.press('Preview anyway');
    await tab.shows(tab.dialog, 'only copy of a moved one');
    assert.doesNotMatch(await tab.dialog.innerText(), /Later changes/);
    await tab.confirm('Revert');
    assert.equal(String(await cli('ls', '/shelf')).trim(), '[]');
  },

  async 'changes can be undone one after the other, the last first'(tab, { address, cli }) {
    await put(address, { '/stack/config': config });
    await cli('set', '/stack/config', config.replace('1500', '15'));
    await cli('set', '/stack/config', config.replace('1500', '15').replace('32', '64'));
    await undoRow(tab, '/stack/config', 0, 3);
    await tab.confirm('Revert');
    await undoRow(tab, '/stack/config', 2, 4);
    await tab.confirm('Revert');
    assert.equal(String(await cli('get', '/stack/config')).trim(), config);
  },

  async 'the preview of Undo deletions names its only author'(tab, { address, cli }) {
    await put(address, { '/inbox/job': '' });
    await cli('-auth', 'digest:consumer:password', 'delete', '/inbox/job');
    await previewDeletions(tab, '/inbox', /digest:consumer/);
    await tab.shows(tab.dialog, /Made by\s+.digest:consumer. at 127/, 'repeat finished commands');
    await tab.glance('undo-one-author');
    await tab.confirm('Cancel');
  },

  async 'Undo deletions lists applications apart from a loop on their host'(tab, { address, cli }) {
    await put(address, { '/host/a': '', '/host/b': '', '/host/c': '', '/host/queue/1': '', '/host/queue/2': '' });
    const [running, ended] = [await session(address, 'delete /host/queue/1'), await session(address, 'create -e /host/lock', 'delete /host/queue/2')];
    await ended.close();
    for (const name of ['a', 'b', 'c']) await cli('delete', `/host/${name}`);
    await eventually(async () => {
      await previewDeletions(tab, '/host', /(127[^]*){5}/);
      await tab.field('All 5 sessions').waitFor();
      assert.match(await tab.dialog.innerText(), /3 deletions by 3 sessions[^]*(application[^]*\/host\/queue\/\d[^]*){2}/);
    });
    await tab.glance('undo-applications');
    await tab.confirm('Cancel');
    await running.close();
  },

  async 'History filters by a whole name and a whole day, and offers no Undo that must fail'(tab, { address, cli }) {
    tab.expectFailure(404);
    await put(address, { '/names/gone': 'old' });
    await cli('-auth', 'digest:app2:password', 'delete', '/names/gone');
    await cli('-auth', 'digest:app:password', 'create', '-e', '/names/lock');
    await tab.visit('history/names');
    const lock = rowsOf(tab).filter({ hasText: /created.*lock.*digest:app at/ });
    await eventually(async () => {
      await tab.press('Show');
      await lock.waitFor({ timeout: 2000 });
    });
    assert.equal(await lock.getByRole('button', { name: 'Undo' }).count(), 0);
    const day = (await lock.locator('time').innerText()).slice(0, 10);
    await lock.locator('summary').click();
    await tab.follow('Only digest:app');
    await eventually(async () => assert.equal(await rowsOf(tab).filter({ hasText: 'gone' }).count(), 0));
    await tab.field('Author').fill('app2');
    await tab.field('Since').fill(day);
    await tab.field('Until').fill(day);
    await tab.press('Show');
    await rowsOf(tab).filter({ hasText: 'gone' }).locator('summary').click();
    await tab.follow('View before');
    await tab.press('Restore this value');
    await tab.follow('Show its deletion');
    await rowsOf(tab).filter({ hasText: /deleted.*gone/ }).getByRole('button', { name: 'Undo' }).waitFor();
  },
};
