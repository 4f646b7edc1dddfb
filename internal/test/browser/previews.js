// SPDX-License-Identifier: Apache-2.0

// A dialog acts only on what it has shown, and a page says what it has not seen.

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { put } from './fixture.js';
import { ensemble, eventually, freePort, session, shell, startConsole } from './servers.js';

/** @type {import('./console.test.js').Tests} */
export const tests = {
  async 'times are those of the browser’s zone, and a row’s time selects that row'(tab, { address, cli }) {
    await put(address, { '/rate': 'earlier' });
    await cli('set', '/rate', 'later');
    await tab.visit('history/rate');
    const rows = tab.card('Changes').locator('time');
    const shown = await rows.last().innerText();
    assert.match(shown, /\+08:00$/);
    const typed = shown.replace('+08:00', '').replace(/ 0/, ' ');
    await tab.field('Until').fill(typed);
    await tab.press('Show');
    await eventually(async () => assert.deepEqual(await rows.allInnerTexts(), [shown]));
    assert.equal(await tab.field('Until').inputValue(), typed);

    await tab.press('View as of…');
    await tab.field('Point in time').fill('2099-01-01 9:30');
    await tab.press('View');
    await tab.shows(tab.dialog, '2099-01-01 09:30:00.000+08:00', 'The files end before');
    await tab.glance('wrong-year');
    await tab.press('Back');
    await tab.field('Point in time').fill(typed);
    await tab.confirm('View');
    await tab.shows(tab.card('Value'), 'earlier');
  },

  async 'Undo deletions groups the sessions of an author, excludes some, and shows its filters'(tab, { address, cli }) {
    await put(address, { '/loop/a': '', '/loop/b': '', '/loop/c': '', '/loop/job': '' });
    for (const name of ['a', 'b', 'c']) await cli('-auth', 'digest:bob:password', 'delete', `/loop/${name}`);
    await cli('delete', '/loop/job');
    await tab.visit('history/loop?until=2099-01-01');
    await tab.press('Undo deletions');
    assert.equal(await tab.field('Deleted until').inputValue(), '2099-01-01');
    await eventually(async () => { // the logs of clients are written a moment later
      await tab.press('Preview');
      await tab.field('All 4 sessions').waitFor();
      const text = await tab.dialog.innerText();
      await tab.press('Back');
      assert.match(text, /3 deletions by 3 sessions\s+.digest:bob. at 127/);
    });
    await tab.press('Preview');
    await tab.field('All 4 sessions').check();
    await tab.dialog.getByLabel('1 deletion by session').first().uncheck();
    await tab.dialog.getByText('Choose sessions').click();
    await tab.glance('undo-groups');
    await tab.press('Preview');
    await tab.shows(tab.dialog, '3 znodes to create', /Until\s+2099-01-01 23:59:59.999\+08:00/, /Made by\s+.digest:bob. at 127.* \(session 0x/);
    await tab.glance('undo-filters');
    await tab.confirm('Restore');
    assert.equal(String(await cli('ls', '/loop')).trim(), '[a, b, c]');
  },

  async 'Undo reverts all of a multi, and asks before it restores a consumer’s jobs'(tab, { address, cli }) {
    tab.expectFailure(409);
    await put(address, { '/books/a': '100', '/books/b': '0', '/jobs/done': '' });
    await cli('multi', 'set /books/a 40', 'set /books/b 60');
    await tab.visit('history/books/a');
    const undoLatest = (/** @type {string} */ text) => tab.card('Changes').locator('.changes > li').filter({ hasText: text }).first().getByRole('button', { name: 'Undo' }).click();
    await undoLatest('changed');
    await tab.shows(tab.dialog, /overwrite\s+\/books\/a/, /overwrite\s+\/books\/b/);
    await tab.glance('undo-multi');
    await tab.confirm('Revert');
    assert.equal(String(await cli('get', '/books/b')).trim(), '0');

    const consumer = await session(address, 'delete /jobs/done');
    await sleep(1100);
    await consumer.run('delete /jobs');
    await consumer.close();
    await tab.visit('history/jobs');
    await tab.shows(tab.card('Changes'), /deleted[^]*deleted/);
    await undoLatest('deleted');
    await tab.field('Restore only this transaction').check();
    await tab.glance('undo-earlier');
    await tab.press('Preview');
    await tab.shows(tab.dialog, '1 znode to create', /Earlier deletions\s+not restored/);
    await tab.glance('undo-alone');
    await tab.confirm('Restore');
    assert.equal(String(await cli('ls', '/jobs')).trim(), '[]');
  },

  async 'with slow responses a double click is one action, and Copy shows what it overwrites'(tab, { address, cli }) {
    tab.expectFailure(409);
    await put(address, { '/slow/from': 'first', '/slow/to': 'old', '/slow/to/surplus': '' });
    await tab.visit('tree/slow/from');
    await tab.press('Copy');
    await tab.slowDown();
    await tab.field('Destination path').fill('/slow/to');
    await tab.field('If a znode exists and differs').selectOption('overwrite');
    await tab.field('Delete znodes that the source lacks').check();
    await tab.dialog.getByRole('button', { name: 'Preview' }).dblclick();
    await tab.shows(tab.dialog, /−\s*old/, /\+\s*first/, /delete\s+\/slow\/to\/surplus/);
    await cli('set', '/slow/from', 'second');
    await tab.press('Copy');
    await tab.shows(tab.dialog, 'nothing was written', /\+\s*second/);
    await tab.glance('copy-diff');
    await tab.confirm('Copy');
    assert.equal(String(await cli('get', '/slow/to')).trim(), 'second');
  },

  async 'a lost response, a recreated znode and a deleted one are named as such'(tab, { address, cli }) {
    tab.expectFailure(404);
    tab.expectFailure('net');
    await put(address, { '/fickle': 'one' });
    await tab.visit('tree/fickle');
    await tab.press('Edit');
    await tab.field('New value').fill('mine');
    await shell(address, [], 'delete /fickle\ncreate /fickle two\n');
    await tab.shows(tab.card('Value'), 'deleted and recreated');
    await cli('delete', '/fickle');
    await tab.press('Review and save');
    await tab.shows(tab.dialog, 'Someone deleted /fickle');
    await tab.page.route((url) => url.pathname.endsWith('/znode') && !url.searchParams.has('path'), (route) => route.abort(), { times: 1 });
    await tab.press('Create it again');
    await tab.shows(tab.dialog, 'may have been made');
    await tab.glance('create-again');
    await tab.confirm('Create it again');
    assert.equal(String(await cli('get', '/fickle')).trim(), 'mine');
  },

  async 'an ACL is applied to a subtree, which then is not measured as empty'(tab, { address, cli }) {
    tab.expectFailure(403);
    await put(address, { '/sealed/open': 'text', '/sealed/inner/a/b': 'text' });
    await tab.visit('tree/sealed/inner');
    await tab.press('Edit ACL');
    await tab.field('Scheme').fill('digest');
    await tab.field('Identity').fill('bob');
    await tab.field('Password').fill('password');
    await tab.field('Also replace the ACL of every znode below it').check();
    await tab.press('Review');
    await tab.shows(tab.dialog, '3 ACLs to replace', '/sealed/inner/a/b', 'may not let you');
    await tab.glance('acl-subtree');
    await tab.confirm('Replace ACLs');
    await assert.rejects(cli('get', '/sealed/inner/a/b'));

    await tab.visit('load/sealed');
    await tab.press('Measure');
    await tab.shows(tab.card('Space'), /inner\s+at least 1\s+no permission/, 'at least 4 B');
    await tab.card('Space').locator('footer').scrollIntoViewIfNeeded();
    await tab.glance('space-unreadable');
    await tab.visit('locks/sealed');
    await tab.press('Search');
    await tab.shows(tab.main, 'The result is incomplete', 'no permission');
    await tab.glance('locks-incomplete');
  },

  async 'End session rechecks the lock and the znodes of every preview'(tab) {
    tab.expectFailure(409);
    const servers = await ensemble('4lw.commands.whitelist=*'); // without the closed znodes of other tests, anyone is an operator
    const address = servers.map((server) => server.address).join();
    const cli = (/** @type {string[]} */ ...args) => shell(address, args);
    const other = await startConsole(await freePort(), '--server', address, '--admin', servers.map(({ admin }) => admin).join());
    await tab.open(other.link);
    await put(address, { '/busy/job': '' });
    const holder = await session(address, 'create -e /busy/job/x-lock-0000000000 worker');
    const holderRuns = async (/** @type {string} */ line) => {
      await holder.run(line);
      await cli('sync', '/busy'); // so that every member has the change
    };
    await tab.visit('locks/busy');
    await tab.press('Search');
    await tab.press('End session');
    await tab.shows(tab.dialog, 'loses 1 ephemeral znode');
    for (const n of [2, 3]) {
      await holderRuns(`create -e /busy/unseen-${n}`);
      await tab.dialog.getByRole('button', { name: 'End session' }).click();
      await tab.shows(tab.dialog, 'was not ended', `loses ${n} ephemeral znodes`);
    }
    await tab.glance('end-session-again');
    await holderRuns('delete /busy/job/x-lock-0000000000');
    await tab.press('End session');
    await tab.shows(tab.dialog, 'no longer holds');
    await tab.glance('end-session-released');
    assert.match(String(await cli('ls', '/busy')), /unseen-2, unseen-3/);
    await tab.page.goto('about:blank');
    await holder.close();
    await Promise.all([other, ...servers].map((program) => program.stop()));
  },

  async 'locks that are still held follow a screen of released ones'(tab, { address, cli }) {
    const lock = (/** @type {number} */ i) => `/held/lock${10 + i}/x-lock-0000000000`;
    const filler = Array.from({ length: 1100 }, (_, i) => `/held/data${i % 2}/${i}`); // so that the search is not repeated
    await put(address, Object.fromEntries([...filler, ...Array.from({ length: 25 }, (_, i) => lock(i))].map((path) => [path, ''])));
    await tab.visit('locks/held');
    await tab.press('Search');
    await tab.card('/held/lock10').waitFor();
    await shell(address, [], Array.from({ length: 20 }, (_, i) => `delete ${lock(i)}\n`).join(''));
    await tab.card('/held/lock34').waitFor();
    await tab.page.goto('about:blank');
    await cli('deleteall', '/held');
  },

  async 'an empty page of History leads to older changes'(tab, { address }) {
    await put(address, { '/buried': '' });
    // In place of 50,000 changes that have become unreadable.
    await tab.page.route((url) => url.pathname.endsWith('/v1/history') && !url.searchParams.get('until'),
      (route) => route.fulfill({ json: { changes: [], warnings: [], older: 'now' } }));
    await tab.visit('history/buried');
    await tab.shows(tab.card('Changes'), 'The result is incomplete');
    await tab.glance('history-incomplete');
    await tab.press('Show older changes');
    await tab.shows(tab.card('Changes'), 'created');
  },

  async 'Load below a chroot says what its tables cover'(tab, { address }) {
    const other = await startConsole(await freePort(), '--server', `${address}/solr`);
    await tab.open(other.link);
    await tab.follow('Load and space');
    await tab.shows(tab.main, 'busiest paths that are in /solr', 'cover the whole server');
    await tab.glance('load-chroot');
    await tab.page.goto('about:blank');
    await other.stop();
  },
};
