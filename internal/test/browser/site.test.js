// SPDX-License-Identifier: Apache-2.0

// Opens the manual's site as files, as a user does who has unpacked an archive. `run site` builds it.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, beforeEach, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { launch, narrow, wide } from './browser.js';
import { out } from './servers.js';

const site = join(out, 'site');
const { browser, page } = await launch();
const sidebar = page.locator('#mdbook-sidebar');
const results = page.locator('#mdbook-searchresults');
const title = page.getByRole('main').getByRole('heading', { level: 1 });

/** @type {string[]} */
const errors = [];
await page.context().setOffline(true);
page.on('pageerror', (error) => errors.push(error.stack ?? error.message));
page.on('console', (message) => message.type() === 'error' && errors.push(`${message.text()} at ${message.location().url}`));
page.on('request', (request) => /^(file|data):/.test(request.url()) || errors.push(`a request to ${request.url()}`));

beforeEach(() => page.setViewportSize(wide));
afterEach(() => assert.deepEqual(errors.splice(0), []));
after(() => browser.close());

/** @param {string} name */
const read = (name) => readFileSync(join(site, name), 'utf8');
const pages = readdirSync(site, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.html') && name !== 'toc.html');

/** @param {string} name */
async function open(name) {
  await page.goto(pathToFileURL(join(site, name)).href);
}

/** @param {string} name */
async function shoot(name) {
  await page.screenshot({ path: join(out, 'screenshots', `site-${name}.png`), animations: 'disabled' });
}

/**
 * Enters the text without a key, as an input method does.
 * @param {string} text
 */
async function search(text) {
  await page.getByRole('button', { name: 'Toggle Searchbar' }).click();
  await page.getByRole('searchbox').fill(text);
  await page.locator('#mdbook-searchresults-header').getByText(text).waitFor();
}

it('leads from the sidebar to a page, and from there to a source file', async () => {
  await open('index.html');
  await page.getByText(/^paddock \d+\.\d+\.\d+$/).first().waitFor();
  await shoot('wide');
  await sidebar.getByRole('link', { name: 'Docker', exact: true }).click();
  await title.getByText('Docker').waitFor();
  await shoot('wide-page');
  await page.getByRole('main').locator('a[href$="compose.yaml.html"]').first().click();
  await page.getByRole('main').getByText('services:').waitFor();
  await shoot('wide-source');
});

it('has every page in the sidebar', async () => {
  await open('index.html');
  const listed = await sidebar.locator('a[href*=".html"]').evaluateAll((links) => links.map((a) => /** @type {HTMLAnchorElement} */ (a).href));
  assert.deepEqual(pages.filter((name) => !listed.includes(pathToFileURL(join(site, name)).href)), []);
});

it('finds a setting, and opens its section', async () => {
  await open(join('docs', 'install.html'));
  await search('electionPortBindRetry');
  await shoot('wide-search');
  await results.locator('a[href*="configuration.html"]').first().click();
  await page.locator('mark', { hasText: 'electionPortBindRetry' }).first().waitFor();
});

it('ranks user pages before internals', async () => {
  await open('index.html');
  await search('handshake');
  const links = await results.locator('a').evaluateAll((all) => all.map((a) => a.getAttribute('href') ?? ''));
  const kinds = links.map((link) => (/docs\/(internals|protocol)\/|docs\/zh-CN|CONTRIBUTING/.test(link) ? 'internal' : 'user'));
  assert.match(kinds.join(' '), /^user( user)*( internal)+$/);
});

it('ranks a rare word in a body before common words in titles', async () => {
  await open('index.html');
  await search('server error:trustAnchors');
  assert.match((await results.locator('a').first().getAttribute('href')) ?? '', /certificates\.html/);
});

it('finds a word in the middle of a Chinese sentence', async () => {
  const chinese = pages.find((name) => read(name).includes('<html lang="zh-Hans"'));
  await open(chinese ?? assert.fail('the site has no page in Chinese'));
  await shoot('wide-chinese');
  const text = (await page.locator('main p').allInnerTexts()).join(' ');
  const word = /\p{Script=Han}{2}(\p{Script=Han}{4})\p{Script=Han}/u.exec(text)?.[1] ?? assert.fail('no long sentence');
  await open('index.html');
  await search(word);
  await results.locator('em', { hasText: word }).first().waitFor();
  await shoot('wide-search-chinese');
  await results.locator(`a[href*="${chinese}"]`).first().click();
  await page.locator('mark', { hasText: word }).first().waitFor();
});

for (const [query, section] of Object.entries({
  集群搭建: 'zh-CN.html#搭建伪集群',
  集群部署: 'zh-CN.html#部署三节点集群',
  数据迁移: 'zh-CN.html#从-apache-zookeeper-迁移',
  ZooKeeper迁移: 'zh-CN.html#从-apache-zookeeper-迁移',
  '启动失败？': 'zh-CN.html#启动失败',
  选举机制: 'zh-CN.html#leader-选举机制',
  分布式锁: 'zh-CN.html#分布式锁',
  'which node is leader': 'monitoring.html#check-if',
  'check if running': 'monitoring.html#check-if',
  'how leader election works': 'ensembles.html#how-leader-election-works',
})) {
  it(`ranks the answer to "${query}" in the first three results`, async () => {
    await open('index.html');
    await search(query);
    const links = await results.locator('a').evaluateAll((all) => all.map((a) => a.getAttribute('href') ?? ''));
    const top = links.slice(0, 3).map((link) => decodeURI(link.replace(/\?[^#]*/, '')));
    assert.ok(top.some((link) => link.includes(section)), top.join(' '));
  });
}

it('fits the pictures and the widest tables into a narrow screen', async () => {
  await page.setViewportSize(narrow);
  for (const name of [join('docs', 'reference', 'configuration.html'), ...pages.filter((each) => read(each).includes('<img '))]) {
    await open(name);
    const faults = await page.evaluate(() => [
      ...[...document.images].filter((image) => image.naturalWidth === 0).map((image) => `no picture at ${image.src}`),
      ...[...document.querySelectorAll('html, #mdbook-content')].filter((box) => box.scrollWidth > box.clientWidth).map(() => 'too wide'),
    ]);
    assert.deepEqual(faults, [], name);
  }
});

it('opens the sidebar on a narrow screen', async () => {
  await page.setViewportSize(narrow);
  await open('index.html');
  await shoot('narrow');
  await page.locator('#mdbook-sidebar-toggle').click();
  await shoot('narrow-sidebar');
  await sidebar.getByRole('link', { name: 'Install', exact: true }).click();
  await title.getByText('Install').waitFor();
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.locator('#packages').evaluate((heading) => heading.scrollIntoView());
  await shoot('narrow-dark');
});
