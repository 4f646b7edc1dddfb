// SPDX-License-Identifier: Apache-2.0

// The Tree page, for a writer. The shell checks what was written.

import assert from 'node:assert/strict';
import { gunzipSync, gzipSync } from 'node:zlib';
import { chineseInGBK, config, put } from './fixture.js';

/** @import { Tab } from './browser.js' */
/** @import { Site } from './console.test.js' */

/**
 * Returns the bytes of a znode, or null.
 * @param {Site} site
 * @param {string} path
 */
async function stored({ cli }, path) {
  const { dataBase64 } = JSON.parse(String(await cli('get', '--json', '-b', path)));
  return typeof dataBase64 === 'string' ? Buffer.from(dataBase64, 'base64') : null;
}

/**
 * Opens the editor, and changes its text.
 * @param {Tab} tab
 * @param {string} old
 * @param {string} text
 */
async function replace(tab, old, text) {
  await tab.press('Edit');
  await tab.field('New value').fill((await tab.field('New value').inputValue()).replace(old, text));
}

/** @param {Tab} tab */
async function save(tab) {
  await tab.press('Review and save');
  await tab.confirm('Save');
}

/** @type {import('./console.test.js').Tests} */
export const tests = {
  async 'a save shows its diff, and never overwrites a concurrent change'(tab, site) {
    tab.expectFailure(412);
    await put(site.address, { '/edit/config': config });
    await tab.visit('tree/edit/config');
    await replace(tab, ': 32', ': 64');
    await tab.row('app').click(); // the edit outlasts a look at another znode
    await tab.row('features').waitFor(); // these rows move the next one
    await tab.row('edit').locator('~ [title=config]').click();
    await tab.field('New value').press('Control+Enter');
    await tab.shows(tab.dialog, /−\s+"poolSize": 32/, /\+\s+"poolSize": 64/);
    await tab.inspect('save');

    await site.cli('set', '/edit/config', 'theirs');
    await tab.press('Save');
    await tab.shows(tab.dialog, 'Somebody has changed this znode');
    await tab.shows(tab.card('Value'), 'Somebody has changed this znode');
    assert.equal(String(await stored(site, '/edit/config')), 'theirs');
    await tab.press('Compare with the new value');
    await tab.shows(tab.dialog, /−\s+theirs/);
    await tab.confirm('Save');
    assert.equal(String(await stored(site, '/edit/config')), config.replace(': 32', ': 64'));
    await tab.shows(tab.card('Value'), '"poolSize": 64');
  },

  async 'a save keeps line ends, the character set, the packing, and null apart from empty'(tab, site) {
    await put(site.address, { '/bytes/crlf': 'a=1\r\nb=2\nc=3\r\n', '/bytes/gbk': chineseInGBK, '/bytes/gzip': gzipSync('{"n":1}'), '/bytes/none': null });
    await tab.visit('tree/bytes/crlf');
    await replace(tab, 'a=1', 'a=9');
    await save(tab);
    assert.equal(String(await stored(site, '/bytes/crlf')), 'a=9\r\nb=2\nc=3\r\n');

    await tab.row('gbk').click();
    await tab.shows(tab.card('Value'), '中文配置');
    await replace(tab, '配置', '中');
    await save(tab);
    assert.equal((await stored(site, '/bytes/gbk'))?.toString('hex'), 'd6d0cec4d6d0');

    await tab.row('gzip').click();
    await tab.shows(tab.card('Value'), 'unpacked');
    await replace(tab, '1', '2');
    await save(tab);
    assert.equal(String(gunzipSync(await stored(site, '/bytes/gzip') ?? '')), '{"n":2}');

    await tab.row('none').click();
    for (const [isNull, shown, value] of /** @type {const} */ ([[false, 'Empty:', Buffer.alloc(0)], [true, 'Null:', null]])) {
      await tab.press('Edit');
      await tab.field('Null, which is not the same as empty').setChecked(isNull);
      await save(tab);
      await tab.shows(tab.card('Value'), shown);
      assert.deepEqual(await stored(site, '/bytes/none'), value);
    }
  },

  async 'create, copy, move, export and import'(tab, site) {
    tab.expectFailure(404); // the znode on the screen is moved away
    tab.expectFailure(409);
    const title = tab.main.getByRole('heading', { level: 1 });
    await tab.visit('');
    await tab.press('New child');
    await tab.field('Name').fill('app');
    await tab.dialog.getByLabel('Value', { exact: true }).fill('新的');
    await tab.press('Create');
    await tab.shows(tab.dialog.getByRole('alert'), /exists/);
    await tab.inspect('create');
    await tab.field('Name').fill('made');
    await tab.confirm('Create');
    await tab.shows(title, 'made');
    await tab.press('New child');
    await tab.field('Name').fill('job-');
    await tab.field('Kind').selectOption('sequential');
    await tab.confirm('Create');
    await tab.row('job-0000000000').waitFor();

    await tab.follow('made');
    await tab.shows(tab.card('Value'), '新的');
    await tab.press('Copy');
    await tab.glance('copy');
    await tab.press('Preview');
    await tab.shows(tab.dialog, '/made-copy/job-0000000000');
    await tab.confirm('Copy');
    await tab.shows(title, 'made-copy');
    await tab.press('Move');
    await tab.field('New path').fill('/moved');
    await tab.glance('move');
    await tab.press('Preview');
    await tab.confirm('Move');
    await tab.shows(title, 'moved');
    await assert.rejects(site.cli('stat', '/made-copy'));

    const download = tab.page.waitForEvent('download');
    await tab.press('Export');
    await tab.glance('export');
    await tab.confirm('Export');
    await tab.press('Import');
    await tab.field('File').setInputFiles(await (await download).path());
    await tab.field('Path for the top znode of the file').fill('/imported');
    await tab.glance('import');
    await tab.press('Preview');
    await tab.confirm('Import');
    assert.equal(String(await stored(site, '/imported')), '新的');
    await site.cli('stat', '/imported/job-0000000000');
  },

  async 'a copy, a move and an import keep the sequence counters, unless their box is cleared'(tab, { address, cli }) {
    tab.expectFailure(404); // the znode on the screen is moved away
    await put(address, { '/counted/a/gone': '', '/counted/b/gone': '' });
    for (const name of ['a', 'b']) await cli('delete', `/counted/${name}/gone`);
    const file = { name: 'a.json', mimeType: 'application/json', buffer: await cli('export', '/counted/a', '-') };
    const targets = { Import: 'Path for the top znode of the file', Copy: 'Path of the copy', Move: 'New path' };
    for (const [action, label] of Object.entries(targets)) {
      for (const [source, keep] of /** @type {const} */ ([['a', true], ['b', false]])) {
        const target = `/counted/${action}-${source}`;
        await tab.visit(`tree/counted/${source}`);
        await tab.press(action);
        if (action === 'Import') await tab.field('File').setInputFiles(file);
        await tab.field(label).fill(target);
        if (!keep) await tab.dialog.getByLabel('With the sequence counters').uncheck();
        await tab.press('Preview');
        await tab.confirm(action);
        assert.match(String(await cli('create', '--json', '-s', `${target}/n-`)), keep ? /n-0000000001/ : /n-0000000000/, target);
      }
    }
  },

  async 'a delete says what it will take, and takes no more'(tab, { address, cli }) {
    tab.expectFailure(404);
    tab.expectFailure(409);
    await put(address, { '/doomed/a/b': 'x', '/doomed/c': 'y' });
    await tab.visit('tree/doomed');
    await tab.press('Delete');
    await tab.shows(tab.dialog, '4 znodes', '/doomed/a/b');
    await tab.page.keyboard.press('Enter'); // a slip: the focus is on Cancel
    await tab.dialog.waitFor({ state: 'detached' });
    await tab.press('Delete');
    await tab.shows(tab.dialog, '4 znodes');
    await cli('create', '/doomed/late');
    await tab.press('Delete');
    await tab.shows(tab.dialog, 'nothing was written', '5 znodes', '/doomed/late');
    assert.equal(await tab.dialog.getByRole('button', { name: 'Back' }).count(), 0); // to the old plan
    await tab.inspect('delete');
    await tab.confirm('Delete');
    await tab.row('doomed').waitFor({ state: 'detached' });
    await assert.rejects(cli('stat', '/doomed'));
  },

  async 'an ACL is edited, with a warning if it locks the editor out'(tab, { address, cli }) {
    await put(address, { '/guarded': 'x' });
    await tab.visit('tree/guarded');
    await tab.press('Edit ACL');
    for (const name of ['create', 'delete', 'write', 'admin']) await tab.field(name).uncheck();
    await tab.press('Add an entry');
    await tab.page.keyboard.type('bob');
    await tab.field('Password').last().fill('password');
    await tab.field('admin').last().check();
    await tab.inspect('acl');
    await tab.press('Review');
    await tab.shows(tab.dialog, 'Save anyway');
    await tab.glance('lock-out');
    await tab.confirm('Save anyway');
    await tab.shows(tab.card('ACL'), 'digest:bob');
    assert.match(String(await cli('-auth', 'digest:bob:password', 'getAcl', '/guarded')), /'world,'anyone\n: r\n'digest,'bob:\S+=\n: ra\n/);
  },
};
