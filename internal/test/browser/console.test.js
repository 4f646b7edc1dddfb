// SPDX-License-Identifier: Apache-2.0

// Drives every page against three paddocks, and against Apache's server. The first console demands a login, and serves below a prefix.

import { after, before, describe, it } from 'node:test';
import * as authors from './authors.js';
import { launch, Tab } from './browser.js';
import * as crowd from './crowd.js';
import * as edit from './edit.js';
import { populate } from './fixture.js';
import * as frame from './frame.js';
import * as guide from './guide.js';
import * as health from './health.js';
import * as history from './history.js';
import * as logins from './logins.js';
import * as mishaps from './mishaps.js';
import * as operate from './operate.js';
import * as outage from './outage.js';
import * as previews from './previews.js';
import { ensemble, freePort, patience, shell, standalone, startConsole, stopAll } from './servers.js';
import * as tree from './tree.js';

/** @import { Server } from './servers.js' */

/**
 * @typedef {object} Site What a test gets beside its tab.
 * @property {'paddock' | 'apache'} kind
 * @property {Server[]} servers
 * @property {string} address Their connect string.
 * @property {(...args: string[]) => Promise<Buffer>} cli Runs a command of the shell, as another client.
 */
/** @typedef {Record<string, (tab: Tab, site: Site) => Promise<void>>} Tests By name. */

const { browser, page } = await launch();
after(async () => {
  await browser.close();
  stopAll();
});

const words = '4lw.commands.whitelist=*,tops,hand';

for (const kind of /** @type {const} */ (['paddock', 'apache'])) {
  describe(kind, { skip: kind === process.env['BROWSER_SKIP'] }, () => {
    /** @type {Site} */
    let site;
    let link = '';

    before(async () => {
      const servers = kind === 'paddock' ? await ensemble(words) : [await standalone('apache', words)];
      const address = servers.map((server) => server.address).join();
      await populate(address);
      const flags = kind === 'paddock' ? ['--path-prefix', '/zk', '--admin', servers.map((server) => server.admin).join()] : [];
      ({ link } = await startConsole(await freePort(), '--server', address, '--from', servers[0]?.config ?? '', ...flags));
      site = { kind, servers, address, cli: (...args) => shell(address, args) };
    });

    const files = [operate, tree, edit, history, ...(kind === 'paddock' ? [frame, health, logins, previews, authors, guide, mishaps] : []), outage, crowd];
    for (const [name, test] of files.flatMap(({ tests }) => Object.entries(tests))) {
      it(name, { timeout: 10 * patience }, () => Tab.run(page, link, kind, (tab) => test(tab, site)));
    }
  });
}
