// SPDX-License-Identifier: Apache-2.0

// A server with default settings as a second ensemble, which then goes away, as the console does.

import { put } from './fixture.js';
import { freePort, standalone, startConsole } from './servers.js';

/** @type {import('./console.test.js').Tests} */
export const tests = {
  async 'a second ensemble says what to switch on, and the page outlasts outages'(tab, { kind, address }) {
    const bare = await standalone(kind);
    await put(bare.address, { '/only-here': 'before' });
    const port = await freePort();
    const start = () => startConsole(port, '--server', `first=${address}`, '--server', `bare=${bare.address}`);
    const other = await start();
    await tab.open(other.link);
    await tab.row('app').waitFor();
    await tab.field('Ensemble').selectOption('bare');
    await tab.row('only-here').waitFor();
    for (const [page, text] of Object.entries({ History: '--from', 'Load and space': '4lw.commands.whitelist', Ensemble: 'add mntr' })) {
      await tab.follow(page);
      await tab.shows(tab.main, text);
    }
    await tab.shows(tab.card('Doctor'), 'not checked');
    await tab.inspect('switch-on');

    tab.expectFailure(503);
    tab.expectFailure(504);
    tab.expectFailure('net');
    const body = tab.page.locator('body');
    await tab.visit('tree/only-here?ensemble=bare');
    await tab.shows(tab.card('Value'), 'before');
    await bare.stop();
    await tab.shows(body, 'No server of the ensemble answers', 'before');
    await tab.inspect('disconnected');
    bare.start();
    await bare.ready();
    await tab.shows(body, 'Connected');

    await other.stop();
    await tab.shows(body, 'The console does not answer', 'before');
    await put(bare.address, { '/meanwhile': '' });
    await start();
    await tab.row('meanwhile').waitFor();
    await tab.shows(body, 'Connected');
    await bare.stop();
  },
};
