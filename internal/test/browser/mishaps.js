// SPDX-License-Identifier: Apache-2.0

// The Tree page with large plans, outdated screens, busy znodes and slips of the hand.

import assert from 'node:assert/strict';
import { utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { put } from './fixture.js';
import { out, session } from './servers.js';

/** @import { Tab } from './browser.js' */
/** @import { Site } from './console.test.js' */

/**
 * Opens the import dialog, and chooses an export of source.
 * @param {Tab} tab
 * @param {Site} site
 * @param {string} source
 */
async function chooseExport(tab, { cli }, source) {
  const buffer = await cli('export', source, '-');
  await tab.press('Import');
  await tab.field('File').setInputFiles({ name: 'export.json', mimeType: 'application/json', buffer });
}

/**
 * @param {string} parent
 * @param {number} length
 * @param {string} value
 */
function children(parent, length, value) {
  return Object.fromEntries(Array.from({ length }, (_, i) => [`${parent}/${String(i).padStart(5, '0')}`, value]));
}

/** @type {import('./console.test.js').Tests} */
export const tests = {
  async 'a preview begins with deletions and ACLs, and can show every row'(tab, site) {
    await put(site.address, {
      ...children('/plan/new', 299, 'new'), ...children('/plan/old', 299, 'old'), '/plan/old/secret': '',
    });
    await site.cli('setAcl', '/plan/new/00298', 'world:anyone:rwa');
    await tab.visit('tree/plan');
    await chooseExport(tab, site, '/plan/new');
    await tab.field('Destination path').fill('/plan/old');
    await tab.field('If a znode exists and differs').selectOption('overwrite');
    await tab.field('Delete znodes that the source lacks').check();
    await tab.press('Preview');
    const rows = tab.field('Plan');
    await tab.shows(rows, /^delete\s+\/plan\/old\/secret\s+set ACL\s+\/plan\/old\/00298\s/);
    await tab.shows(rows, /overwrite\s+\/plan\/old\/00298$/);
    await tab.shows(tab.dialog, /\+\s+world:anyone:rwa/);
    await tab.glance('plan-order');

    await put(site.address, children('/plan/large', 10_002, ''));
    await tab.visit('tree/plan/large');
    await tab.press('Delete');
    await tab.shows(rows, /\/plan\/large\/09998\s+and 3 more$/);
    await tab.press('Show all rows');
    await tab.shows(rows, /delete\s+\/plan\/large\/10001$/);
    await tab.page.goto('about:blank');
    await site.cli('deleteall', '/plan');
  },

  async 'the ACL of a subtree does not readmit somebody who was removed'(tab, { address, cli }) {
    tab.expectFailure(412);
    const setACL = (/** @type {number[]} */ ...hosts) =>
      cli('setAcl', '/team', ['world:anyone:cdrwa', ...hosts.map((host) => `ip:10.0.0.${host}:r`)].join());
    await put(address, { '/team/key': '' });
    await setACL(1, 2, 3, 4);
    await tab.visit('tree/team');
    await tab.shows(tab.card('ACL'), '10.0.0.1');
    await setACL(2, 3, 4); // before the dialog
    await tab.press('Edit ACL');
    await tab.field('Also replace the ACL of every znode below it').check();
    assert.equal(await tab.field('Identity').nth(1).inputValue(), '10.0.0.2');
    await tab.field('delete').first().uncheck();
    await setACL(3, 4); // before the preview
    await tab.press('Review');
    await tab.shows(tab.field('Their change'), /−\s+ip:10.0.0.2:r/);
    await tab.glance('acl-subtree-merged');
    await setACL(4); // before the write
    await tab.press('Replace ACLs');
    await tab.shows(tab.field('Their change'), /−\s+ip:10.0.0.3:r/);
    await tab.confirm('Replace ACLs');
    for (const path of ['/team', '/team/key']) {
      assert.equal(String(await cli('getAcl', path)), "'world,'anyone\n: crwa\n'ip,'10.0.0.4\n: r\n");
    }
  },

  async 'a znode is created again with the bytes of a save, and with its last ACL'(tab, { address, cli }) {
    tab.expectFailure(404);
    /** @type {(name: string, old: string, text: string) => Promise<void>} */
    const edit = async (name, old, text) => {
      await tab.visit(`tree/again/${name}`);
      await tab.shows(tab.card('ACL'), 'world:anyone');
      await cli('setAcl', `/again/${name}`, 'ip:127.0.0.1:cdrwa');
      await tab.press('Edit');
      await tab.field('New value').fill((await tab.field('New value').inputValue()).replace(old, text));
      await tab.shows(tab.card('ACL'), 'ip:127.0.0.1');
    };
    await put(address, { '/again/json': '{"a":1,"b":2}', '/again/crlf': 'a=1\r\nb=2\r\n', '/again/broken': '{"a":1}' });
    for (const [name, want] of Object.entries({ json: '{"a":9,"b":2}', crlf: 'a=9\r\nb=2\r\n' })) {
      await edit(name, '1', '9');
      await cli('delete', `/again/${name}`);
      await tab.press('Review and save');
      await tab.confirm('Create it again');
      assert.equal(JSON.parse(String(await cli('get', '--json', `/again/${name}`))).data, want);
      assert.equal(String(await cli('getAcl', `/again/${name}`)), "'ip,'127.0.0.1\n: cdrwa\n");
    }

    await edit('broken', '1', '1,');
    await tab.press('Review and save');
    await tab.shows(tab.dialog, 'This replaces version 0');
    await cli('delete', '/again/broken');
    await tab.press('Save anyway');
    await tab.shows(tab.dialog, 'Someone deleted', 'ip:127.0.0.1', 'not valid JSON');
    await tab.glance('create-again-invalid');
  },

  async 'a changed plan says how, and a subtree in use can be copied, closed and deleted'(tab, { address, cli }) {
    tab.expectFailure(404);
    tab.expectFailure(409);
    await put(address, { '/used/beat': '0', '/used/locks': '' });
    const client = await session(address, 'create -e /used/locks/0');
    let beat = 0;
    const work = async () => {
      await client.run(`multi "delete /used/locks/${beat}" "create -e /used/locks/${++beat}" "set /used/beat ${beat}"`);
      await cli('sync', '/used');
    };
    const finish = async (/** @type {string} */ label, /** @type {RegExp[]} */ ...changes) => {
      await tab.field('Plan').waitFor();
      await work();
      await tab.press(label);
      await tab.shows(tab.dialog, 'nothing was written', ...changes);
      await tab.glance(`changed-${beat}`);
      await work();
      await tab.confirm('Continue anyway');
    };
    await tab.visit('tree/used');
    await tab.press('Copy');
    await tab.press('Preview');
    await finish('Copy', /Changed\s+\/used-copy\/beat/);
    assert.equal(String(await cli('get', '/used-copy/beat')).trim(), '2');

    await tab.visit('tree/used');
    await tab.press('Edit ACL');
    await tab.field('Scheme').fill('ip');
    await tab.field('Identity').fill('127.0.0.1');
    await tab.field('Also replace the ACL of every znode below it').check();
    await tab.press('Review');
    await finish('Replace ACLs', /New in the plan\s+\/used\/locks\/3\n/, /No longer in it\s+\/used\/locks\/2\n/);
    assert.match(String(await cli('getAcl', '/used/locks/4')), /127.0.0.1/);

    await tab.press('Delete');
    await finish('Delete', /New in the plan\s+\/used\/locks\/5\n/);
    await assert.rejects(cli('stat', '/used'));
    await client.close();
  },

  async 'a merge shows the other person’s change'(tab, { address, cli }) {
    tab.expectFailure(412);
    const property = (/** @type {string} */ name, /** @type {number} */ n) =>
      `  <property>\n    <name>${name}</name>\n    <value>${n}</value>\n  </property>\n`;
    const document = (first = '', last = '') =>
      `<configuration>\n${first}${property('a', 1)}${property('b', 1)}${property('c', 1)}${last}</configuration>`;
    await put(address, { '/hdfs-site.xml': document() });
    await tab.visit('tree/hdfs-site.xml');
    await tab.press('Edit');
    await tab.field('New value').fill(document(property('dfs.replication', 2)));
    await cli('set', '/hdfs-site.xml', document('', property('dfs.replication', 5)));
    await tab.press('Review and save');
    await tab.shows(tab.dialog, /\+\s+<value>5</, /\+\s+<value>2</);
    await tab.glance('their-change');
  },

  async 'an import goes to the path that its form shows'(tab, site) {
    const get = async (/** @type {string} */ path) => String(await site.cli('get', path)).trim();
    await put(site.address, { '/serving': 'exported', '/staging': '' });
    await tab.visit('tree/staging');
    await chooseExport(tab, site, '/serving');
    await site.cli('set', '/serving', 'newer');
    await tab.field('If a znode exists and differs').selectOption('overwrite');
    await tab.press('Preview');
    await tab.confirm('Import');
    assert.deepEqual([await get('/serving'), await get('/staging/imported')], ['newer', 'exported']);

    await tab.shows(tab.main.getByRole('heading', { level: 1 }), 'imported');
    await chooseExport(tab, site, '/serving');
    await site.cli('set', '/serving', 'newest');
    await tab.field('Use the paths in the file').check();
    await tab.field('If a znode exists and differs').selectOption('keep');
    await tab.glance('import-in-place');
    await tab.press('Preview');
    await tab.shows(tab.dialog, 'differ from the source are kept: /serving');
  },

  async 'the search finds a part of a path, and a pasted one'(tab, { address }) {
    await put(address, { '/find/config/db/pool': '' });
    for (const typed of ['config/db', ' /find/config/db ', '/find/config/db/']) {
      await tab.visit('');
      await tab.field('Search').fill(typed);
      await tab.field('Search').press('Enter');
      await tab.card('Results').getByRole('button', { name: 'Stop' }).waitFor({ state: 'detached' });
      await tab.shows(tab.card('Results'), '1 match in', /^\/find\/config\/db$/m);
    }
  },

  async 'the dialogs keep typed text, and say what is wrong with a file'(tab, { address, cli }) {
    await put(address, { '/slips/配置': null });
    await tab.visit('tree/slips/配置');
    await tab.press('Hex');
    await tab.card('Value').getByRole('button', { name: 'Hex', pressed: true }).waitFor();
    await tab.glance('empty-hex');
    await tab.press('Edit');
    await tab.field('New value').fill('ff 00');
    await tab.press('Move');
    await tab.field('New path').fill('/slips/other');
    await tab.press('Preview');
    await tab.shows(tab.dialog, 'Your unsaved edit of /slips/配置 will not be moved');
    await tab.press('Cancel');
    await tab.press('Review and save');
    await tab.confirm('Save');
    assert.equal(JSON.parse(String(await cli('get', '--json', '-b', '/slips/配置'))).dataBase64, '/wA=');

    await tab.press('New child');
    const value = tab.dialog.getByLabel('Value', { exact: true });
    await value.fill('typed');
    await tab.page.keyboard.press('Escape');
    await tab.shows(tab.dialog, 'Press Escape again');
    assert.equal(await value.inputValue(), 'typed');
    await tab.page.keyboard.press('Escape');
    await tab.dialog.waitFor({ state: 'detached' });

    const file = join(out, 'edited.json');
    writeFileSync(file, await cli('export', '/slips', '-'));
    await tab.press('Import');
    await tab.field('File').setInputFiles(file);
    await tab.press('Preview');
    await tab.field('Plan').waitFor();
    utimesSync(file, 1e9, 1e9);
    await tab.press('Import');
    await tab.shows(tab.dialog, 'has changed since you chose it');
    await tab.press('Cancel');

    const client = await session(address, 'create -e /slips/配置/锁');
    await tab.press('Export');
    await tab.press('Export');
    await tab.shows(tab.dialog, 'left out: /slips/配置/锁');
    await client.close();
  },
};
