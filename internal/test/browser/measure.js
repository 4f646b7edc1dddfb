// SPDX-License-Identifier: Apache-2.0

// Times the Tree page. The clocks run in the page, and stop after the frame that shows the result.

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

/** @import { Page } from 'playwright-core' */

/** Pixels that a scroll covers in a frame. At 60 frames a second that is 230 rows, as in a hard fling. */
const scrollStep = 100;

/**
 * Runs in the page. It returns the time, in ms since 1970, after the first frame with an element that has the text.
 * @param {{selector: string, text?: string}} wanted
 * @returns {Promise<number>}
 */
function drawn({ selector, text = '' }) {
  return new Promise((resolve, reject) => {
    setTimeout(() => reject(new Error(`the page has no ${selector} with "${text}"`)), 60_000);
    const look = () => {
      if (![...document.querySelectorAll(selector)].some((element) => element.textContent.includes(text))) return requestAnimationFrame(look);
      return setTimeout(() => resolve(performance.timeOrigin + performance.now()));
    };
    requestAnimationFrame(look);
  });
}

/**
 * Runs in the page. It scrolls a little in each frame, and returns the frames' lengths, and whether each had a row in view without its name.
 * @param {Element} tree
 * @param {{frames: number, step: number}} how
 */
async function scroll(tree, { frames, step }) {
  const next = () => /** @type {Promise<number>} */ (new Promise(requestAnimationFrame));
  const [lengths, blank] = /** @type {[number[], number[]]} */ ([[], []]);
  const view = tree.getBoundingClientRect();
  const inView = (/** @type {Element} */ row) => row.getBoundingClientRect().top < view.bottom && row.getBoundingClientRect().bottom > view.top;
  for (let last = await next(); lengths.length < frames;) {
    tree.scrollTop += step;
    const now = await next();
    lengths.push(now - last);
    blank.push(Number([...tree.querySelectorAll('.pending')].some(inView)));
    last = now;
  }
  return { lengths, blank };
}

/**
 * Returns the samples of each figure. It changes the first child of parent, and adds and removes one.
 * @param {Page} page
 * @param {string} link That of a console.
 * @param {string} parent It has many children, which have none.
 * @param {{samples: number, frames: number}} size
 */
export async function measure(page, link, parent, { samples, frames }) {
  const url = (/** @type {string} */ address) => new URL(address, link).href;
  const tree = page.getByRole('tree');
  const child = `[aria-level="${parent.split('/').length + 1}"]:not(.pending)`;
  const now = () => performance.timeOrigin + performance.now();
  const token = new URL(link).searchParams.get('token');

  /**
   * Writes as a program does, beside the browser.
   * @param {object} op
   */
  async function write(op) {
    const headers = { 'Content-Type': 'application/json', ...token && { Authorization: `Bearer ${token}` } };
    const answer = await fetch(url('multi/v1'), { method: 'POST', headers, body: JSON.stringify({ ops: [op] }) });
    assert.ok(answer.ok, await answer.text());
  }

  /**
   * @param {string} name
   * @param {(i: number) => Promise<number>} once
   */
  async function sample(name, once) {
    const values = [];
    if (samples > 1) console.error(`  ${name}`);
    for (let i = 0; i < samples; i++) values.push(await once(i));
    return { name, values };
  }

  /**
   * Returns the time from the start of a write until the page shows it.
   * @param {object} op
   * @param {{selector: string, text?: string}} wanted
   */
  async function delay(op, wanted) {
    await sleep(500); // the page merges changes that are closer
    const shown = page.evaluate(drawn, wanted);
    const start = now();
    await write(op);
    return await shown - start;
  }

  const first = await sample('first screen', async () => {
    await page.goto('about:blank');
    await page.goto(url('tree'), { waitUntil: 'commit' });
    const parts = ['[aria-level="2"]:not(.pending)', '[aria-label="List of children"]'];
    const times = await Promise.all(parts.map((selector) => page.evaluate(drawn, { selector })));
    return Math.max(...times) - await page.evaluate(() => performance.timeOrigin);
  });

  const scratch = `${parent}/!scratch`; // it sorts first
  const opening = await sample('opening the parent', async () => {
    for (const op of ['create', 'delete']) await write({ op, path: scratch }); // or the console would still have the list
    await page.goto(url(`tree${parent.slice(0, parent.lastIndexOf('/'))}`));
    const row = tree.getByTitle(parent.slice(parent.lastIndexOf('/') + 1), { exact: true });
    const start = await row.evaluate((element) => {
      element.dispatchEvent(new MouseEvent('click', { bubbles: true }));
      return performance.timeOrigin + performance.now();
    });
    return await page.evaluate(drawn, { selector: child }) - start;
  });

  const name = await page.locator(child).first().getAttribute('title');
  await page.goto(url(`tree${parent}/${name}`));
  await page.locator(child).first().waitFor();
  const value = await sample('a new value', (i) => {
    const text = `sample ${i}.`;
    return delay({ op: 'set', path: `${parent}/${name}`, data: text }, { selector: '[aria-label="Value"]', text });
  });
  const sibling = await sample('a new child of the parent', async () => {
    const ms = await delay({ op: 'create', path: scratch }, { selector: child, text: '!scratch' });
    await write({ op: 'delete', path: scratch });
    await tree.getByTitle('!scratch').waitFor({ state: 'detached' });
    return ms;
  });

  const { lengths, blank } = await tree.evaluate(scroll, { frames, step: scrollStep });
  const jump = await sample('a jump of the scroll bar', async (i) => {
    await sleep(300);
    const start = await tree.evaluate((element, share) => {
      element.scrollTop = element.scrollHeight * share;
      return performance.timeOrigin + performance.now();
    }, (i + 2) / (samples + 3));
    return await page.evaluate(drawn, { selector: '.outline:not(:has(.pending))' }) - start;
  });
  const shares = [100 * blank.reduce((sum, one) => sum + one) / frames];
  return [first, opening, value, sibling, jump, { name: 'a frame of a scroll', values: lengths }].map((figure) => ({ ...figure, unit: 'ms' }))
    .concat({ name: 'frames with a blank row', values: shares, unit: '%' });
}
