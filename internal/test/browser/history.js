// SPDX-License-Identifier: Apache-2.0

// The History page, and the tree of the past.

import assert from 'node:assert/strict';
import { config, put } from './fixture.js';
import { eventually } from './servers.js';

/** @type {import('./console.test.js').Tests} */
export const tests = {
  async 'history shows who changed what, shows the past, and undoes a deletion'(tab, { kind, address, cli }) {
    await put(address, { '/shop/config': config, '/shop/rates/欧元': '7.8', '/shop/rates/usd': '7.1' });
    await cli('set', '/shop/config', config.replace('1500', '2000'));
    await cli('-auth', 'digest:bob:password', 'deleteall', '/shop/rates');
    const changes = tab.card('Changes');
    const change = (/** @type {RegExp} */ text) => changes.getByRole('listitem').filter({ hasText: text });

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
    await change(/deleted\/shop\/rates(?!\/)/).locator('summary').click();
    await tab.press('Undo');
    await tab.shows(tab.dialog, '/shop/rates/欧元', '/shop/rates/usd');
    await tab.glance('undo');
    await assert.rejects(cli('stat', '/shop/rates'));
    await tab.confirm('Bring back');
    await tab.shows(tab.card('Children'), '欧元');
    assert.equal(String(await cli('get', '/shop/rates/usd')).trim(), '7.1');
  },

  async 'history takes moments, and pages through many changes'(tab, { address, cli }) {
    tab.expectFailure(400);
    await put(address, { '/diary/lost': 'found' });
    await put(address, Object.fromEntries(Array.from({ length: 120 }, (_, i) => [`/diary/page-${i}`, ''])));
    await cli('delete', '/diary/lost');
    await tab.visit('history');
    await tab.field('Subtree').fill('/diary');
    await tab.field('Since').fill('yesterday');
    await tab.press('Show');
    await tab.shows(tab.main.getByRole('alert'), 'want a zxid');
    await tab.field('Since').fill('');
    await tab.press('Show');
    await tab.press('Show older changes');
    await tab.shows(tab.card('Changes'), /created\s+\/diary\/lost/);

    await tab.press('Undo deletions');
    await tab.press('Preview');
    await tab.confirm('Bring back');
    await tab.row('lost').waitFor();
    await tab.follow('History');
    await tab.press('View at a moment');
    await tab.field('Moment').fill('now');
    await tab.glance('moment');
    await tab.confirm('View');
    await tab.page.waitForURL(/\/tree\/diary\?at=0x/);
    await tab.follow('Back to now');
    await tab.page.getByRole('button', { name: 'New child' }).waitFor();
  },
};
