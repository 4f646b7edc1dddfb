// SPDX-License-Identifier: Apache-2.0

// Log out, and clearing credentials. Somebody else may sit at the browser next, so no tab keeps anything.

import { bound, ownerOf } from '../api/binding.js';
import { call } from '../api/client.js';
import { describe, Failure } from '../api/failure.js';
import { h } from '../lib/dom.js';
import { discardDialogs, openDialog } from '../ui/dialog.js';
import { pathText } from '../ui/path.js';
import { notice } from '../ui/states.js';
import { clearToasts } from '../ui/toast.js';
import { concealDrafts, discardDrafts, unsavedPaths } from './drafts.js';
import { forgetName } from './name.js';

/** @import { Schemas } from '../api/client.js' */

const tabs = new BroadcastChannel(`logout ${document.baseURI}`);

/** Drops all that the last user has typed or seen: in one ensemble if owner is that of bound, and otherwise in all. */
export function forgetUser(owner = '') {
  discardDrafts(owner);
  discardDialogs(owner);
  clearToasts();
}

/** @type {Map<string, string[]>} The credentials that the page has last seen, by owner. */
let held = new Map();

/**
 * Hides what was read with credentials that are gone, as after a restart of the console. The login may be the same.
 * @param {Schemas['Console']} about
 */
export function followCredentials({ user = '', ensembles }) {
  const before = held;
  held = new Map(ensembles.map((ensemble) => [ownerOf(user, ensemble), ensemble.credentials.map((one) => JSON.stringify(one))]));
  for (const [owner, credentials] of before) {
    if (credentials.every((one) => held.get(owner)?.includes(one))) continue;
    concealDrafts(owner);
    discardDialogs(owner);
    clearToasts();
  }
}

/**
 * @param {string} owner As for forgetUser.
 * @param {() => unknown} restart
 */
function leave(owner, restart) {
  forgetUser(owner);
  if (!owner) history.replaceState(null, '', document.baseURI);
  restart();
}

/** @param {() => unknown} restart */
export function followOtherTabs(restart) {
  tabs.addEventListener('message', ({ data }) => leave(data, restart));
}

/** @param {() => unknown} restart */
export function logOut(restart) {
  async function run() {
    try {
      await call('delete', '/api/v1/login');
    } catch (error) {
      throw new Failure({ code: 'LoggedIn', message: 'you are still logged in', hint: describe(error).text });
    }
    forgetName();
    tabs.postMessage('');
    leave('', restart);
  }

  runOrAsk('Log out', unsavedPaths(), run);
}

/** @param {() => unknown} restart */
export function clearCredentials(restart) {
  const { owner } = bound;
  async function run() {
    await call('delete', '/api/v1/credentials');
    tabs.postMessage(owner);
    leave(owner, restart);
  }

  runOrAsk('Clear credentials', unsavedPaths(owner), run);
}

/**
 * Asks first if there are unsaved edits.
 * @param {string} title
 * @param {string[]} unsaved
 * @param {() => Promise<void>} run
 */
function runOrAsk(title, unsaved, run) {
  if (unsaved.length === 0) {
    run().catch((error) => openDialog(title, { content: notice('bad', describe(error).text), action: { label: 'Try again', run } }));
    return;
  }
  openDialog(title, {
    content: [notice('warning', 'Your edits of these znodes are not saved.'), h('ul', { class: 'lines boxed' }, unsaved.map((path) => h('li', {}, pathText(path))))],
    action: { label: `Discard and ${title.toLowerCase()}`, destroys: true, run },
  });
}
