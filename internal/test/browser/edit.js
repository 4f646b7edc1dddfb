// SPDX-License-Identifier: Apache-2.0

// The Tree page, for a writer. The shell checks what was written.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';
import { chineseInGBK, config, put } from './fixture.js';
import { eventually } from './servers.js';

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

    const theirs = config.replace('false', 'true'); // the next line
    await site.cli('set', '/edit/config', theirs);
    await tab.press('Save');
    await tab.shows(tab.dialog, 'Their change is kept', '"readOnly": true', /\+\s+"poolSize": 64/);
    assert.equal(String(await stored(site, '/edit/config')), theirs);
    await tab.confirm('Save');
    assert.equal(String(await stored(site, '/edit/config')), theirs.replace(': 32', ': 64'));
    await tab.shows(tab.card('Value'), '"poolSize": 64');

    await tab.press('Edit');
    await tab.field('Null, which is not the same as empty').check();
    await site.cli('set', '/edit/config', 'newer');
    await tab.press('Review and save');
    await tab.shows(tab.dialog, 'Null would remove their value', /−\s+newer/);
    await tab.confirm('Remove their value');
    assert.equal(await stored(site, '/edit/config'), null);
  },

  async 'compact JSON is edited indented, and a conflict needs a choice'(tab, site) {
    tab.expectFailure(412);
    await put(site.address, { '/compact': '{"port":3306,"ratio":1.50,"host":"db1","pool":20}' });
    await tab.visit('tree/compact');
    await replace(tab, '"db1",\n  "pool": 20', '"db3",\n  "pool": 20,\n  "tls": true');
    await site.cli('set', '/compact', '{"port":3307,"ratio":1.50,"host":"db2","pool":20}');
    await tab.shows(tab.card('Value'), 'Saving will merge', '1\n2\n3\n4\n5\n6\n7');
    await tab.inspect('editor');
    await tab.press('Review and save');
    await tab.shows(tab.dialog, 'Conflict 1 of 1', '"db1"', '"db2"', '"db3"');
    await tab.press('Review'); // a slip: nothing is chosen
    await tab.field('Keep mine').check();
    await tab.inspect('conflict');
    await tab.press('Review');
    await tab.shows(tab.dialog, /−\s+"host": "db2"/);
    const marks = tab.dialog.getByRole('group', { name: 'Changes' }).locator('mark');
    assert.deepEqual((await marks.allInnerTexts()).slice(0, 2), ['db2', 'db3']);
    await tab.inspect('merged');
    await tab.press('Cancel');
    assert.match(await tab.field('New value').inputValue(), /3307/);
    await save(tab);
    assert.equal(String(await stored(site, '/compact')), '{"port":3307,"ratio":1.50,"host":"db3","pool":20,"tls":true}');

    await put(site.address, { '/hosts': 'db1\n' });
    await tab.visit('tree/hosts');
    await replace(tab, '\n', '\ndb3\n');
    await site.cli('set', '/hosts', 'db1\ndb2\n');
    await tab.press('Review and save');
    await tab.field('Keep both').check();
    await tab.press('Review');
    await tab.confirm('Save');
    assert.equal(String(await stored(site, '/hosts')), 'db1\ndb2\ndb3\n');
  },

  async 'a key that both sides set on different lines needs a choice'(tab, site) {
    tab.expectFailure(412);
    await put(site.address, { '/twice': 'host=db1\nuser=shop\npool=20\n' });
    await tab.visit('tree/twice');
    await replace(tab, 'host', 'port=1\nhost');
    await site.cli('set', '/twice', 'host=db1\nuser=admin\npool=20\nport=2\n');
    await tab.press('Review and save');
    await tab.shows(tab.dialog, 'Both of you set port, on different lines');
    await tab.glance('key-twice');
    await tab.field('Keep mine').check();
    await tab.press('Review');
    await tab.confirm('Save');
    assert.equal(String(await stored(site, '/twice')), 'port=1\nhost=db1\nuser=admin\npool=20\n');
  },

  async 'JSON is merged by its members'(tab, site) {
    tab.expectFailure(412);
    await put(site.address, { '/forms/flags': '{"hosts":["a"],"retries":3,"timeoutMs":3000}' });
    await tab.visit('tree/forms/flags');
    await replace(tab, '3000', '3000,\n  "beta": true');
    await site.cli('set', '/forms/flags', '{"hosts":["a"],"retries":3,"timeoutMs":9000,"tls":true}');
    await save(tab);
    assert.equal(String(await stored(site, '/forms/flags')), '{"hosts":["a"],"retries":3,"timeoutMs":9000,"tls":true,"beta":true}');

    await tab.shows(tab.card('Value'), 'beta');
    await replace(tab, '"a"\n  ],\n  "retries": 3', '"a", "mine"\n  ],\n  "retries": 4');
    await site.cli('set', '/forms/flags', '{"hosts":["a","theirs"],"retries":5}');
    await tab.press('Review and save');
    await tab.shows(tab.dialog, /in\s+hosts\[1\]/, /in\s+retries/);
    await tab.field('Keep mine').last().check();
    await tab.field('Keep both').check();
    await tab.glance('members');
    await tab.press('Review');
    await tab.confirm('Save');
    assert.equal(String(await stored(site, '/forms/flags')), '{"hosts":["a","theirs","mine"],"retries":4}');
  },

  async 'a value that does not parse needs a confirmation'(tab, site) {
    await put(site.address, { '/forms/application.yml': 'server:\n  port: 8080\n  name: shop\n' });
    await tab.visit('tree/forms/application.yml');
    await replace(tab, '  name', '\tname');
    await tab.field('New value').press('Control+Enter');
    await tab.shows(tab.dialog, 'not valid YAML', 'Line 3 has a tab');
    await tab.glance('invalid');
    await tab.page.keyboard.press('Enter'); // a slip: it cancels
    await tab.dialog.waitFor({ state: 'detached' });
    assert.doesNotMatch(String(await stored(site, '/forms/application.yml')), /\t/);
    await tab.press('Review and save');
    await tab.confirm('Save anyway');
    assert.match(String(await stored(site, '/forms/application.yml')), /\tname/);

    await tab.press('New child');
    await tab.field('Name').fill('flags');
    await tab.dialog.getByLabel('Value', { exact: true }).fill('{\n  "a": 1，\n  "b": 2\n}');
    await tab.press('Create');
    await tab.shows(tab.dialog, 'Line 2 has ‘，’');
    await tab.glance('invalid-child');
    await assert.rejects(site.cli('stat', '/forms/application.yml/flags'));
    await tab.confirm('Create anyway');
    assert.match(String(await stored(site, '/forms/application.yml/flags')), /，/);
  },

  async 'a znode that changes during the merge takes a click for each further try'(tab, site) {
    tab.expectFailure(412);
    await put(site.address, { '/busy': 'a=1\nb=1\nc=1\n' });
    await tab.visit('tree/busy');
    await replace(tab, 'a=1', 'a=2');
    await site.cli('set', '/busy', 'a=1\nb=2\nc=1\n');
    await tab.page.route('**/merge/text*', async (route) => {
      await site.cli('set', '/busy', 'a=1\nb=2\nc=2\n');
      await route.continue();
    }, { times: 1 });
    await tab.press('Review and save');
    await tab.shows(tab.dialog, 'again. Nothing was saved');
    await tab.glance('merge-again');
    await tab.press('Merge again');
    await tab.shows(tab.dialog, 'Their change is kept', /\+\s+a=2/);
    await tab.confirm('Save');
    assert.equal(String(await stored(site, '/busy')), 'a=2\nb=2\nc=2\n');
    await tab.page.goto('about:blank');
    await site.cli('delete', '/busy');
  },

  async 'an export offers to leave out what may not be read'(tab) {
    tab.expectFailure(403);
    await tab.visit('tree/vault');
    await tab.press('Export');
    await tab.press('Export');
    await tab.shows(tab.dialog, '/vault/account', 'export the rest');
    await tab.glance('export-rest');
    const download = tab.page.waitForEvent('download');
    await tab.press('Export the rest');
    await tab.shows(tab.dialog, 'The file is saved', /left out.*\/vault\/account/);
    const file = readFileSync(await (await download).path(), 'utf8');
    assert.match(file, /\/vault\/after/);
    assert.doesNotMatch(file, /account/);
  },

  async 'YAML and properties have colours and numbers, and Latin-1 stays Latin-1'(tab, site) {
    const latin = Buffer.from('# Who to call\nowner=Müller\n\ncity=Köln\n', 'latin1');
    await put(site.address, { '/forms/owner': latin, '/forms/yaml': '# The shop\nserver:\n  port: 8080\n  tls: true\nhosts:\n  - name: "db1"\n' });
    await tab.visit('tree/forms/yaml');
    await tab.shows(tab.card('Value').locator('.token-number'), '8080');
    assert.equal(await tab.card('Value').locator('.line-number').count(), 6);
    await tab.inspect('yaml');
    await tab.row('owner').click();
    await tab.shows(tab.card('Value'), 'choose its character set');
    await tab.shows(tab.card('Value'), 'fc 6c 6c');
    await tab.glance('charset');
    await tab.field('Character set').selectOption('Latin-1');
    await tab.shows(tab.card('Value'), 'Müller');
    await tab.press('Edit');
    await tab.field('New value').fill((await tab.field('New value').inputValue()).replace('Köln', 'Zürich'));
    await save(tab);
    assert.equal((await stored(site, '/forms/owner'))?.toString('latin1'), latin.toString('latin1').replace('Köln', 'Zürich'));
  },

  async 'a new child is offered the ACL that its parent has now'(tab, { address, cli }) {
    await put(address, { '/closed': '' });
    await tab.visit('tree/closed');
    await tab.shows(tab.card('ACL'), 'world:anyone');
    await cli('setAcl', '/closed', 'ip:127.0.0.1:cdrwa');
    await tab.press('New child');
    await tab.field('Name').fill('key');
    await tab.confirm('Create');
    assert.match(String(await cli('getAcl', '/closed/key')), /^'ip,'127.0.0.1\n: cdrwa\n$/);

    await cli('setAcl', '/closed/key', `ip:127.0.0.1:cr,digest:bob:${'A'.repeat(27)}=:cdrwa`); // without admin, the hash is hidden
    await tab.shows(tab.main.getByRole('heading', { level: 1 }), 'key');
    await tab.press('New child');
    await tab.shows(tab.dialog, 'hides its passwords');
    assert.equal(await tab.field('Identity').last().inputValue(), 'bob');
    await tab.glance('inherited');
  },

  async 'two edits of an ACL are merged'(tab, { address, cli }) {
    tab.expectFailure(412);
    await put(address, { '/shared': '' });
    await tab.visit('tree/shared');
    await tab.press('Edit ACL');
    await tab.field('delete').uncheck();
    await cli('setAcl', '/shared', 'world:anyone:drwa,ip:10.0.0.1:r');
    await tab.press('Review');
    await tab.field('Keep mine').check();
    await tab.glance('acl-conflict');
    await tab.press('Review');
    await tab.shows(tab.dialog, /\+\s+world:anyone:crwa/);
    await cli('setAcl', '/shared', 'world:anyone:drwa,ip:10.0.0.2:r');
    await tab.press('Save');
    await tab.shows(tab.dialog, 'Their change is kept');
    await tab.confirm('Save');
    assert.equal(String(await cli('getAcl', '/shared')), "'world,'anyone\n: crwa\n'ip,'10.0.0.2\n: r\n");
  },

  async 'the table of children sorts, and deletes several'(tab, { address, cli }) {
    tab.expectFailure(404);
    const state = (/** @type {number} */ i) => JSON.stringify({ leader: i, isr: [0, 1, 2], controller_epoch: 17, leader_epoch: 4, version: 1 });
    await put(address, { ...Object.fromEntries([1, 2, 9, 10, 11].map((i) => [`/parts/${i}`, state(i)])), '/parts/10/below': '' });
    const children = tab.card('Children');
    const lists = (/** @type {string} */ names) => eventually(async () => assert.equal((await children.getByRole('link').allInnerTexts()).join(' '), names));
    await tab.visit('tree/parts');
    await lists('1 2 9 10 11');
    await tab.row('9').locator('+ [title="10"]').waitFor();
    await tab.press('Name');
    await lists('11 10 9 2 1');
    await cli('set', '/parts/2', 'the newest');
    await tab.shows(children, 'the newest', '{"leader":9', /\d{4}-\d\d-\d\d \d\d:\d\d/);
    await tab.press('Changed');
    await tab.shows(children.getByRole('link').first(), '2');
    await tab.field('Select all on this page').check();
    for (const name of ['1', '9']) await tab.field(`Select ${name}`).uncheck();
    await tab.inspect('children');
    await tab.field('Filter the children').fill('1'); // the 2 leaves the page, and so the selection
    await tab.press('Delete 2 selected');
    await tab.shows(tab.dialog, '3 znodes', '/parts/10/below', '/parts/11');
    await tab.confirm('Delete');
    await lists('1');
    assert.equal(String(await cli('ls', '/parts')).trim(), '[1, 2, 9]');
  },

  async 'a save keeps line ends, the character set, the packing, and null apart from empty'(tab, site) {
    await put(site.address, { '/bytes/crlf': 'a=1\r\nb=2\nc=3\r\n', '/bytes/gbk': chineseInGBK, '/bytes/gzip': gzipSync('{"n":1}'), '/bytes/none': null });
    await tab.visit('tree/bytes/crlf');
    await replace(tab, 'a=1', 'a=9');
    await save(tab);
    assert.equal(String(await stored(site, '/bytes/crlf')), 'a=9\r\nb=2\nc=3\r\n');

    await tab.row('gbk').click();
    await tab.shows(tab.card('Value'), 'd6 d0 ce c4');
    await tab.field('Character set').selectOption('GBK');
    await tab.shows(tab.card('Value'), '中文配置');
    await tab.press('Edit');
    await tab.field('New value').fill('中文中');
    await save(tab);
    assert.equal((await stored(site, '/bytes/gbk'))?.toString('hex'), 'd6d0cec4d6d0');

    await tab.row('gzip').click();
    await tab.shows(tab.card('Value'), ' uncompressed');
    await replace(tab, '1', '2');
    await save(tab);
    assert.equal(String(gunzipSync(await stored(site, '/bytes/gzip') ?? '')), '{"n":2}');

    await tab.row('none').click();
    for (const [isNull, shown, value] of /** @type {const} */ ([[false, 'No data', Buffer.alloc(0)], [true, 'Null:', null]])) {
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
    await tab.field('Destination path').fill('/imported');
    await tab.glance('import');
    await tab.press('Preview');
    await tab.confirm('Import');
    assert.equal(String(await stored(site, '/imported')), '新的');
    await site.cli('stat', '/imported/job-0000000000');
  },

  async 'a copy, a move and an import keep the sequence counters, unless they are told to drop them'(tab, { address, cli }) {
    tab.expectFailure(404); // the znode on the screen is moved away
    await put(address, { '/counted/a/gone': '', '/counted/b/gone': '' });
    for (const name of ['a', 'b']) await cli('delete', `/counted/${name}/gone`);
    const file = { name: 'a.json', mimeType: 'application/json', buffer: await cli('export', '/counted/a', '-') };
    const targets = { Import: 'Destination path', Copy: 'Destination path', Move: 'New path' };
    for (const [action, label] of Object.entries(targets)) {
      for (const [source, keep] of /** @type {const} */ ([['a', true], ['b', false]])) {
        const target = `/counted/${action}-${source}`;
        await tab.visit(`tree/counted/${source}`);
        await tab.press(action);
        if (action === 'Import') await tab.field('File').setInputFiles(file);
        await tab.field(label).fill(target);
        if (!keep) await tab.dialog.getByLabel('Sequence counters').selectOption('none');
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
