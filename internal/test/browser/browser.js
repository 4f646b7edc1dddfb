// SPDX-License-Identifier: Apache-2.0

// Drives Chromium, and holds every test to the same rules: no error in the browser's console, no request to another origin.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import axe from 'axe-core';
import { chromium } from 'playwright-core';
import { eventually, out, patience } from './servers.js';

/** @import { Locator, Page } from 'playwright-core' */

export const wide = { width: 1280, height: 760 };
export const narrow = { width: 390, height: 760 };
const looks = /** @type {const} */ ([['dark', 'dark', wide], ['narrow', 'light', narrow], ['light', 'light', wide]]);

/** Starts Chromium with one window. All tests share it, because a new one costs more than most tests. */
export async function launch() {
  const browser = await chromium.launch({
    executablePath: process.env['CHROMIUM'] ?? execFileSync('sh', ['-c', 'command -v chromium'], { encoding: 'utf8' }).trim(),
    args: ['--disable-gpu', '--disable-quic', '--no-proxy-server'],
    ignoreDefaultArgs: ['--hide-scrollbars'],
  });
  const context = await browser.newContext({ locale: 'en-US', timezoneId: 'Asia/Shanghai', permissions: ['clipboard-read', 'clipboard-write'] });
  context.setDefaultTimeout(patience);
  return { browser, page: await context.newPage() };
}

/** One person's window. */
export class Tab {
  /** @type {string[]} */
  #errors = [];
  /** @type {RegExp[]} */
  #expected = [/status of 410 /]; // any call can cross a change of the credentials

  /**
   * @param {Page} page
   * @param {string} link
   * @param {string} label The kind of server, with which the screenshots' names begin.
   */
  constructor(page, link, label) {
    this.page = page;
    this.link = new URL(link);
    this.label = label;
    this.main = page.getByRole('main');
    this.dialog = page.getByRole('dialog');
    page.on('pageerror', (error) => this.#errors.push(error.stack ?? error.message));
    page.on('console', (message) => {
      if (message.type() === 'error' && !this.#expected.some((pattern) => pattern.test(message.text()))) {
        this.#errors.push(`${message.text()} at ${message.location().url}`);
      }
    });
    page.on('request', (request) => {
      if (new URL(request.url()).origin !== this.link.origin) this.#errors.push(`a request to ${request.url()}`);
    });
  }

  /**
   * Runs a test in an empty window, with a new login.
   * @param {Page} page
   * @param {string} link
   * @param {string} label
   * @param {(tab: Tab) => Promise<void>} test
   */
  static async run(page, link, label, test) {
    const tab = new Tab(page, link, label);
    try {
      await page.setViewportSize(wide);
      await page.emulateMedia({ colorScheme: 'light' });
      await page.context().clearCookies();
      await page.request.get(link);
      await page.request.put(new URL('api/v1/name', link).href, { data: { name: 'ops' } });
      await test(tab);
      assert.deepEqual(tab.#errors, []);
    } catch (error) {
      console.error(...tab.#errors, await tab.#shoot(`failed-${Date.now()}`));
      throw error;
    } finally {
      await page.unrouteAll({ behavior: 'ignoreErrors' });
      await page.evaluate(() => location.protocol === 'http:' && localStorage.clear());
      await page.goto('about:blank');
      for (const event of ['pageerror', 'console', 'request', 'requestfailed', 'requestfinished']) page.removeAllListeners(event);
    }
  }

  /** @param {string} link That of a console. */
  async open(link) {
    await this.page.goto('about:blank');
    this.link = new URL(link);
    await this.page.goto(link);
    await this.main.getByRole('heading', { level: 1 }).waitFor();
  }

  /**
   * Allows Chromium's own line about a request that the test makes fail.
   * @param {number | 'net'} status An HTTP status, or a failure of the network.
   */
  expectFailure(status) {
    this.#expected.push(new RegExp(`^Failed to load resource: ${status === 'net' ? 'net::' : `the server responded with a status of ${status} `}`));
  }

  /**
   * Types an address into the browser.
   * @param {string} address Below the console's prefix, as in `tree/app`.
   */
  async visit(address) {
    await this.page.goto(new URL(address, this.link).href);
  }

  /**
   * Presses the button with this name, in the dialog if one is open.
   * @param {string} name
   */
  async press(name) {
    const scope = (await this.dialog.count()) ? this.dialog : this.page;
    await scope.getByRole('button', { name, exact: true }).click();
  }

  /**
   * Presses the last button of a dialog, and waits until its action has worked.
   * @param {string} name
   */
  async confirm(name) {
    await this.press(name);
    await this.dialog.waitFor({ state: 'detached' });
  }

  /** @param {string} label */
  field(label) {
    return this.page.getByLabel(label, { exact: true });
  }

  /** @param {string} name */
  card(name) {
    return this.page.getByRole('region', { name, exact: true });
  }

  /**
   * Returns a row of the outline.
   * @param {string} name
   */
  row(name, remark = '') {
    return this.page.getByRole('tree').getByTitle(name, { exact: true }).filter({ hasText: remark });
  }

  /** @param {string} name */
  async follow(name) {
    await this.page.getByRole('link', { name, exact: true }).click();
  }

  /**
   * Logs in as a user of rest.properties, whose password is NAME-pw.
   * @param {string} user
   */
  async logIn(user) {
    await this.field('User').fill(user);
    await this.field('Password').fill(`${user}-pw`);
    await this.press('Log in');
    await this.page.getByTitle(`Logged in as ${user}`).waitFor();
  }

  /** Makes every later call of the API take a second. */
  async slowDown() {
    await this.page.route('**/api/v1/**', async (route) => {
      await sleep(1000);
      await route.continue();
    });
  }

  /** Gives the session the credentials of the fixture's user. */
  async becomeAlice() {
    await this.press('Credentials');
    await this.field('User').fill('alice');
    await this.field('Password').fill('secret');
    await this.confirm('Add');
    await this.page.getByRole('button', { name: 'alice' }).waitFor();
  }

  /**
   * Waits until a part of the page shows all of these.
   * @param {Locator} part
   * @param {(string | RegExp)[]} texts
   */
  async shows(part, ...texts) {
    await eventually(async () => {
      const shown = await part.innerText();
      for (const text of texts) assert.ok(typeof text === 'string' ? shown.includes(text) : text.test(shown), `no ${text} in:\n${shown}`);
    });
  }

  /**
   * Checks the page as it is now with axe-core, and takes screenshots: light, dark, and in a narrow window.
   * With Apache's server one look is enough.
   * @param {string} name
   */
  async inspect(name, allLooks = this.label !== 'apache') {
    const { page } = this;
    if (!(await page.evaluate('"axe" in window'))) await page.evaluate(axe.source); // the policy admits no script element
    for (const [look, colorScheme, size] of allLooks ? looks : looks.slice(-1)) {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize(size);
      const file = await this.#shoot(`${name}-${look}`);
      assert.ok(await page.evaluate(() => [document.documentElement, ...document.querySelectorAll('main, dialog')].every((box) => box.scrollWidth <= box.clientWidth)),
        `the page scrolls sideways: ${file}`);
      // The themes differ only in their colours.
      const options = { resultTypes: ['violations'], runOnly: look === 'dark' ? ['color-contrast', 'link-in-text-block'] : undefined };
      const { violations } = /** @type {axe.AxeResults} */ (await page.evaluate(`axe.run(${JSON.stringify(options)})`));
      const serious = violations.filter(({ impact }) => impact === 'serious' || impact === 'critical');
      assert.deepEqual(serious.map(({ id, nodes: [first] }) => `${id}: ${first?.html}: ${first?.failureSummary}`), [], file);
    }
  }

  /**
   * Like inspect, but only in one look and with one kind of server, because each takes a second.
   * @param {string} name
   */
  async glance(name) {
    if (this.label !== 'apache') await this.inspect(name, process.env['BROWSER_LOOKS'] === 'all');
  }

  /** @param {string} name */
  async #shoot(name) {
    const path = join(out, 'screenshots', `${this.label}-${name}.png`);
    await this.page.screenshot({ path });
    return path;
  }
}
