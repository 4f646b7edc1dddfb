// SPDX-License-Identifier: Apache-2.0

// A parent of 100,000 children. It comes last, because it would slow every walk of the tree and of the logs.

import assert from 'node:assert/strict';
import { crowd, populateCrowd } from './fixture.js';
import { measure } from './measure.js';
import { eventually } from './servers.js';

const rowHeight = 26; // as in tree.css

/** @type {import('./console.test.js').Tests} */
export const tests = {
  async 'of 100,000 children only those on the screen are drawn and watched'(tab, { kind, address, cli }) {
    await populateCrowd(address);
    /** @type {Set<import('playwright-core').Request>} Those that are open. */
    const streams = new Set();
    tab.page.on('request', (request) => request.url().includes('/watch/v1') && streams.add(request));
    tab.page.on('requestfailed', (request) => streams.delete(request));
    tab.page.on('requestfinished', (request) => streams.delete(request));

    await tab.visit('');
    await tab.row('crowd').click();
    await tab.row('item-000000').waitFor();
    // The middle of the list depends on the znodes of other tests, so count from the first child.
    const first = await tab.row('item-000000').boundingBox() ?? assert.fail('the row is not drawn');
    const down = first.y + 50_000 * rowHeight;
    await tab.page.getByRole('tree').evaluate((tree, y) => tree.scrollBy(0, y - tree.getBoundingClientRect().top), down);
    await tab.row('item-050005').click();
    assert.ok(await tab.page.getByRole('treeitem').count() < 100);
    await eventually(() => {
      const watched = [...streams].flatMap((stream) => stream.postDataJSON().paths);
      assert.ok(streams.size === 1 && watched.includes('/crowd/item-050006') && watched.length < 100, String(watched));
    });
    await cli('create', '/crowd/item-050005a');
    await tab.row('item-050005a').waitFor();

    const hide = (/** @type {boolean} */ value) => {
      Object.defineProperty(document, 'hidden', { value, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
    };
    await tab.page.evaluate(hide, true);
    await eventually(() => assert.equal(streams.size, 0));
    await cli('delete', '/crowd/item-050004');
    await tab.page.evaluate(hide, false);
    await tab.row('item-050004').waitFor({ state: 'detached' });

    streams.clear();
    await tab.visit(`tree/crowd/item-0${crowd - 1}`);
    await tab.row('item-099998').waitFor();
    await tab.follow('crowd');
    await tab.press('Next');
    await tab.shows(tab.card('Children'), '51 to 100 of 100,000');
    tab.expectFailure(409);
    await tab.press('Changed');
    await tab.shows(tab.card('Children'), 'Filter the children');
    await tab.press('Sort by name');
    await tab.field('Filter the children').fill('77777');
    await tab.shows(tab.card('Children'), 'item-077777');

    await tab.field('Search').fill('nowhere');
    await tab.field('Search').evaluate((input) => { // in one step, or a quick search would end first
      input.closest('form')?.requestSubmit();
      [...document.querySelectorAll('button')].find((button) => button.textContent === 'Stop')?.click();
    });
    await tab.shows(tab.card('Results'), 'Search stopped');
    await tab.follow('History');
    await eventually(() => assert.equal(streams.size, 0));

    if (kind === 'paddock') { // so that the benchmark keeps working
      const figures = await measure(tab.page, tab.link.href, '/crowd', { samples: 1, frames: 5 });
      assert.ok(figures.every(({ values }) => values.length > 0 && values.every((value) => value >= 0)), JSON.stringify(figures));
    }
  },
};
