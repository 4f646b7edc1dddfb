// SPDX-License-Identifier: Apache-2.0

// The Tree page, for a reader.

import assert from 'node:assert/strict';
import { narrow } from './browser.js';
import { markup, provider, providerPath, put } from './fixture.js';
import { session } from './servers.js';

/** @type {import('./console.test.js').Tests} */
export const tests = {
  async 'a znode has an address, and Back returns to the last one'(tab) {
    await tab.visit('tree/app/config');
    await tab.shows(tab.card('Value'), '"greeting": "欢迎光临"');
    await tab.shows(tab.card('Stat'), /\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3}\+08:00/);
    assert.doesNotMatch(await tab.card('Stat').innerText(), /Kind|ACL/);
    await tab.shows(tab.card('ACL'), 'world:anyone', 'admin');
    assert.equal(await tab.row('config').getAttribute('aria-selected'), 'true');
    await tab.row('features').locator('.twist').click();
    await tab.row('gift-cards').waitFor();
    await tab.inspect('tree');

    await tab.row('配置').click();
    await tab.row('数据库').click();
    await tab.shows(tab.card('Value'), '主库=上海');
    assert.match(decodeURI(tab.page.url()), /\/tree\/app\/配置\/数据库$/);
    await tab.press('Copy the path');
    assert.equal(await tab.page.evaluate(() => navigator.clipboard.readText()), '/app/配置/数据库');
    await tab.press('Fields');
    await tab.shows(tab.card('Stat'), 'dataVersion');
    await tab.page.goBack();
    await tab.shows(tab.card('Children'), '数据库');
  },

  async 'the root shows its number of children without a number of changes'(tab) {
    await tab.visit('tree/');
    await tab.shows(tab.card('Stat'), /Children\s+\d+\s*$/);
  },

  async 'HBase’s messages and Java’s strings are decoded above their bytes'(tab, { address, cli }) {
    const master = '\xff\0\0\0\x0cmaster:16000PBUF\x0a\x1b\x0a\x0fhb1.example.com\x10\x80\x7d\x18\x80\xd0\xea\xb6\xb7\x33\x10\x00\x18\x8a\x7d';
    await put(address, { '/hbase/master': Buffer.from(master, 'latin1'), '/hbase/java': Buffer.from('\xac\xed\0\x05t\0\x05hello', 'latin1') });
    await tab.visit('tree/hbase/master');
    await tab.shows(tab.card('Value'), 'Protocol Buffers', '1: "hb1.example.com"', '2: 16000', 'ff 00 00 00');
    await tab.glance('protobuf');
    await tab.row('java').click();
    await tab.shows(tab.card('Value'), /Java string\s+hello/);
    await tab.page.goto('about:blank');
    await cli('deleteall', '/hbase');
  },

  async 'values are decoded'(tab) {
    const value = tab.card('Value');
    await tab.visit('tree/data');
    for (const [name, text] of Object.entries({ gzip: '"packed": "with gzip"', zlib: '"packed": "with zlib"', null: 'Null', empty: 'No data', binary: 'ff 00 00 00 04', gbk: 'B' })) {
      await tab.row(name).click();
      await tab.shows(tab.main.getByRole('heading', { level: 1 }), name);
      await tab.shows(value, text);
    }
    await tab.press('Hex');
    await tab.shows(value, 'd6 d0 ce c4');
    await tab.press('Text');
    await tab.field('Character set').selectOption('GBK');
    await tab.shows(value, '中文配置');
    await tab.row('gzip').click();
    await tab.shows(value, ' uncompressed');
    await tab.field('Compression').selectOption('Uncompressed');
    await tab.shows(value, '1f 8b 08');
    await tab.visit('tree/app/routes.xml');
    await tab.shows(value, /<routes>\n +<route /);
  },

  async 'names stay text, and Dubbo’s are decoded'(tab) {
    await tab.visit('tree/data');
    await tab.row(markup).click();
    await tab.page.reload();
    await tab.shows(tab.main, markup, '<script>alert(2)</script>');
    assert.equal(await tab.page.locator('body img, body script').count(), 0);

    await tab.visit(`tree${encodeURI(providerPath)}`);
    await tab.shows(tab.main.getByRole('heading', { level: 1 }), provider);
    await tab.shows(tab.card('Value'), '10.0.4.17');
    await tab.inspect('long-name');

    const short = 'dubbo://10.0.4.17:20880…';
    await tab.visit('tree/dubbo/com.example.OrderService/providers');
    const link = tab.card('Children').getByRole('link', { name: short });
    assert.equal(await link.getAttribute('title'), provider);
    await tab.glance('dubbo-children');
    await tab.page.setViewportSize(narrow);
    assert.equal(await link.evaluate((element) => element.getClientRects().length), 1);
    await tab.visit('history/dubbo/com.example.OrderService/providers');
    await tab.card('Changes').locator('summary').first().click();
    await tab.shows(tab.card('Changes'), `/providers/${short}`);
    await tab.glance('dubbo-history');
  },

  async 'the tree is live, and an ephemeral znode has its owner'(tab, { address, cli }) {
    tab.expectFailure(404);
    await put(address, { '/live/value': 'first' });
    await tab.visit('tree/live/value');
    await tab.shows(tab.card('Value'), 'first');
    for (const text of ['second', 'third']) {
      await cli('set', '/live/value', text);
      await tab.shows(tab.card('Value'), text);
    }
    const worker = await session(address, 'create -e /live/worker here');
    await tab.row('worker', 'ephemeral').click();
    await tab.shows(tab.card('Stat'), /Client\s+127\.0\.0\.1:\d+/);
    await worker.close();
    await tab.shows(tab.main, 'Znode not found');
    await tab.row('worker', 'ephemeral').waitFor({ state: 'detached' });
    await cli('create', '/live/worker', 'again');
    await tab.shows(tab.card('Value'), 'again');
  },

  async 'an unreadable znode breaks no list, and credentials open it'(tab) {
    tab.expectFailure(403);
    await tab.visit('tree/vault');
    await tab.row('after').waitFor();
    await tab.row('account', 'no permission').click();
    await tab.shows(tab.main, 'You cannot read this znode');
    await tab.inspect('unreadable');
    await tab.becomeAlice();
    await tab.shows(tab.card('Value'), 'swordfish');
    await tab.press('alice');
    await tab.glance('credentials');
    await tab.confirm('Clear');
    await tab.shows(tab.main, 'You cannot read this znode');
  },

  async 'the keyboard reaches znodes and the search'(tab) {
    const { keyboard } = tab.page;
    await tab.visit('');
    await tab.row('app').waitFor();
    await tab.page.getByRole('tree').focus();
    for (const key of ['ArrowDown', 'ArrowRight']) await keyboard.press(key);
    await tab.row('config').waitFor();
    for (const key of ['ArrowDown', 'Enter']) await keyboard.press(key);
    await tab.shows(tab.card('Value'), 'checkout');
    for (const key of ['ArrowLeft', 'ArrowLeft']) await keyboard.press(key);
    await tab.row('config').waitFor({ state: 'detached' });
    await keyboard.press('/');
    await keyboard.type('/app/features/gift-cards\n');
    await tab.shows(tab.card('Results'), 'The znode /app/features/gift-cards exists');
    await tab.follow('Go to /app/features/gift-cards');
    await tab.shows(tab.card('Value'), 'off');
  },

  async 'the search finds names and values'(tab) {
    const results = tab.card('Results');
    await tab.visit('tree/kafka');
    await tab.field('Search').fill('kafka1.EXAMPLE');
    await tab.field('Only this subtree').check();
    await tab.field('Search').press('Enter');
    await tab.shows(results, '1 match in', '/kafka/brokers/ids/1');
    await results.getByRole('link').click();
    await tab.shows(tab.card('Value'), '9092');
    await tab.inspect('search');
    await tab.field('Match case').check();
    await tab.shows(results, 'Nothing matches');
    await tab.press('Close the search');

    await tab.row('app').click();
    await tab.field('Search').fill('数据.');
    await tab.field('Regular expression').check();
    await tab.field('Search in').selectOption('Names');
    await tab.field('Search').press('Enter');
    await tab.shows(results, '/app/配置/数据库');
  },
};
