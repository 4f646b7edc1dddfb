// SPDX-License-Identifier: Apache-2.0

// Log out. Somebody else may sit at the browser next, so no tab keeps anything.

import { call } from '../api/client.js';
import { describe, Failure } from '../api/failure.js';
import { h } from '../lib/dom.js';
import { discardDialogs, openDialog } from '../ui/dialog.js';
import { pathText } from '../ui/path.js';
import { notice } from '../ui/states.js';
import { clearToasts } from '../ui/toast.js';
import { drafts, unsavedPaths } from './drafts.js';
import { forgetName } from './name.js';

const tabs = new BroadcastChannel(`logout ${document.baseURI}`);

/** Drops all that the last user has typed or seen. */
export function forgetUser() {
  drafts.clear();
  discardDialogs();
  clearToasts();
}

/** @param {() => unknown} restart */
function leave(restart) {
  forgetUser();
  history.replaceState(null, '', document.baseURI);
  restart();
}

/** @param {() => unknown} restart */
export function followOtherTabs(restart) {
  tabs.addEventListener('message', () => leave(restart));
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
    tabs.postMessage(null);
    leave(restart);
  }

  const unsaved = unsavedPaths();
  if (unsaved.length === 0) {
    run().catch((error) => openDialog('Log out', { content: notice('bad', describe(error).text), action: { label: 'Try again', run } }));
    return;
  }
  openDialog('Log out', {
    content: [notice('warning', 'Your edits of these znodes are not saved.'), h('ul', { class: 'lines boxed' }, unsaved.map((path) => h('li', {}, pathText(path))))],
    action: { label: 'Discard and log out', destroys: true, run },
  });
}
