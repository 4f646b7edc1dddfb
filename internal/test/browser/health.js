// SPDX-License-Identifier: Apache-2.0

// The bar, the banner and the table show the verdict of paddock status --ensemble.

import assert from 'node:assert/strict';
import { narrow } from './browser.js';
import { command, ensemble, ensembleOf, freePort, startConsole } from './servers.js';

/** @import { Tab } from './browser.js' */
/** @import { Server } from './servers.js' */

/** @param {Server[]} servers */
async function byRole(servers) {
  const rows = String(await command(['status', '--wait', '1m', ...servers.map(({ address }) => address)])).split('\n');
  const withRole = (/** @type {string} */ role) => servers.filter((_, i) => rows[i]?.includes(role));
  const [leader, follower] = [withRole('leader')[0], withRole('follower')[0]];
  assert.ok(leader && follower);
  return { leader, follower };
}

/**
 * Opens the Ensemble page of a new console, and returns the function that stops everything.
 * @param {Tab} tab
 * @param {Server[]} servers
 * @param {Server[]} given
 */
async function watch(tab, servers, given) {
  for (const status of /** @type {const} */ ([503, 504, 'net'])) tab.expectFailure(status);
  const { link, stop } = await startConsole(await freePort(), '--server', given.map(({ address }) => address).join());
  await tab.open(link);
  await tab.follow('Ensemble');
  return async () => {
    await tab.page.goto('about:blank');
    await Promise.all([stop(), ...servers.map((server) => server.stop())]);
  };
}

/** @type {import('./console.test.js').Tests} */
export const tests = {
  async 'health: members that the console cannot see are not healthy'(tab) {
    const servers = await ensemble();
    const { leader, follower } = await byRole(servers);
    const stop = await watch(tab, servers, [follower]);
    await leader.stop();
    await tab.shows(tab.page.locator('.connection'), '1 ready, cannot see 2');
    await tab.shows(tab.card('Members'), '#1', '#2', '#3', 'name it in --server');
    await tab.shows(tab.main, 'conf,cons,diag,hand,');
    await tab.press('Check again');
    await tab.shows(tab.card('Doctor'), 'does not respond');
    assert.equal(await tab.page.locator('.connection.good, h1 + span .good').count(), 0);
    await tab.glance('unseen-members');
    await stop();
  },

  async 'health: the loss of the console’s own server is no outage of the ensemble'(tab) {
    const servers = await ensemble('4lw.commands.whitelist=conf');
    const { follower } = await byRole(servers);
    const stop = await watch(tab, servers, [follower]);
    await tab.shows(tab.main, '3 of 3 ready');
    await follower.stop();
    await tab.shows(tab.main, '2 of 3 ready');
    await tab.shows(tab.page.locator('.outage'), 'own server is down, but the ensemble has a quorum');
    await tab.page.setViewportSize(narrow);
    const box = await tab.card('Members').getByText('dial tcp').boundingBox();
    assert.ok(box && box.x + box.width <= narrow.width, 'the reason is off the screen');
    await tab.inspect('own-server-down');
    await stop();
  },

  async 'health: an observer does not count for the quorum'(tab) {
    const servers = await ensembleOf(['participant', 'participant', 'participant', 'observer'], ['4lw.commands.whitelist=*']);
    const { follower } = await byRole(servers);
    const stop = await watch(tab, servers, servers);
    await tab.shows(tab.main, '4 of 4 ready');
    await tab.shows(tab.page.locator('.connection'), 'Connected');
    await Promise.all([follower.stop(), servers[3]?.stop()]);
    await tab.shows(tab.page.locator('.connection'), '2 of 4 ready');
    assert.ok(await tab.page.locator('.outage').isHidden());
    await tab.shows(tab.card('Members'), '2 of 3 voters are ready; the ensemble can lose 0');
    await stop();
  },
};
