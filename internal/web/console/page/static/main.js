// SPDX-License-Identifier: Apache-2.0

// Asks the console what it offers, and shows the login or the page that the address names.

import { bind, bound } from './api/binding.js';
import { call, failures } from './api/client.js';
import { Failure, hasCode } from './api/failure.js';
import { addressOf, here } from './frame/address.js';
import { bar } from './frame/bar.js';
import { banner, monitor } from './frame/connection.js';
import { loginForm } from './frame/login.js';
import { followCredentials, followOtherTabs, forgetUser } from './frame/logout.js';
import { askForName, question, recallName } from './frame/name.js';
import { pages } from './frame/pages.js';
import { fill, h, refill } from './lib/dom.js';
import { latest } from './lib/tasks.js';
import { button } from './ui/controls.js';
import { showOwnDialogs } from './ui/dialog.js';
import { empty, failed, loading } from './ui/states.js';
import { applyTheme } from './ui/theme.js';

/** @import { Schemas } from './api/client.js' */
/** @import { Context, View } from './frame/pages.js' */

const header = h('header', { class: 'bar', hidden: true });
const main = h('main', { tabindex: -1 }, loading());
const skip = h('div', { class: 'skip' }, button('Skip to content', () => main.focus()));
const nextStart = latest(new AbortController().signal);

/** The last one who has logged in. All who have the token are the same. */
let lastUser = '';

async function restart() {
  const signal = nextStart();
  fill(main, loading()); // the old page must not take clicks under the name of a new ensemble
  try {
    const about = await call('get', '/api/v1/console', { signal });
    if (about.refusal) throw new Failure(about.refusal);
    const user = about.user ?? '';
    if (about.loggedIn && user !== lastUser) forgetUser();
    if (about.loggedIn) lastUser = user;
    followCredentials(about);
    const ensemble = chooseEnsemble(about);
    bind(user, ensemble);
    showOwnDialogs();
    await recallName(about);
    signal.throwIfAborted();
    fill(header).hidden = true;
    banner.hidden = true;
    askForName(about, restart);
    if (ensemble || about.loggedIn || about.logins.length === 0) return route(about, ensemble, signal);
    document.title = 'Log in · paddock';
    fill(main, loginForm(about.logins, restart)).querySelector('input')?.focus();
  } catch (error) {
    if (!signal.aborted) fill(main, failed(error, restart));
  }
}

/**
 * Returns the ensemble that the address names, or else that of the page so far, or the first. If there are several, the
 * address gets its name, because a restart of the console can change their order.
 * @param {Schemas['Console']} about
 */
function chooseEnsemble({ ensembles }) {
  const named = (/** @type {string | undefined} */ wanted) => ensembles.find(({ name }) => name === wanted);
  const chosen = here().query.get('ensemble');
  if (chosen !== null) return named(chosen);
  const ensemble = named(bound.ensemble?.name) ?? ensembles[0];
  if (ensemble && ensembles.length > 1) {
    const url = new URL(location.href);
    url.searchParams.set('ensemble', ensemble.name);
    history.replaceState(null, '', url);
  }
  return ensemble;
}

/**
 * Follows the address until the signal ends.
 * @param {Schemas['Console']} about
 * @param {Context['ensemble'] | undefined} ensemble
 * @param {AbortSignal} signal
 */
function route(about, ensemble, signal) {
  const chosen = here().query.get('ensemble');
  const lacksToken = about.logins.includes('token') && !about.loggedIn;
  const nextPage = latest(signal);
  /** @type {{name: string, context: Context, view: Promise<View>} | undefined} */
  let current;

  async function follow() {
    const address = here();
    if (address.query.get('ensemble') !== chosen) return restart();
    if (!ensemble) return fill(main, missing(`The console has no ensemble named “${chosen}” for you.`, addressOf('tree', '/', { ensemble: null })));
    if (current?.name !== address.page) {
      const context = { ensemble, lacksToken, readOnly: about.readOnly, writable: !about.readOnly, signal: nextPage(), restart };
      current = { name: address.page, context, view: open(address.page, context) };
    }
    const { context, view } = current;
    header.hidden = false;
    refill(header, bar(about, context));
    document.title = [address.path !== '/' && address.path, pages[address.page]?.title, about.ensembles.length > 1 && ensemble.name, 'paddock'].filter(Boolean).join(' · ');
    const { show } = await view;
    return context.signal.aborted || show?.(address);
  }

  window.addEventListener('popstate', follow, { signal });
  failures.addEventListener('error', (event) => hasCode(/** @type {ErrorEvent} */ (event).error, 'LoginRequired', 'Rebound') && restart(), { signal });
  if (ensemble) monitor(signal);
  follow();
}

/**
 * Puts a page on the screen.
 * @param {string} name
 * @param {Context} context
 * @returns {Promise<View>}
 */
async function open(name, context) {
  fill(main, loading());
  /** @type {{open: (context: Context) => View} | undefined} */
  const code = await pages[name]?.load().catch(() => {
    // A browser does not try a second time to load a module.
    const error = new Failure({ code: 'Offline', message: 'the page could not be loaded' });
    return { open: () => ({ element: failed(error, () => location.reload()) }) };
  });
  const view = code?.open(context) ?? { element: missing('The console has no page at this address.', addressOf('tree')) };
  if (!context.signal.aborted) fill(main, view.element);
  return view;
}

/**
 * @param {string} text
 * @param {string} href
 */
function missing(text, href) {
  return empty('search', 'Not found', text, h('a', { class: 'button', href }, 'Go to the tree'));
}

applyTheme();
document.getElementById('unstarted')?.remove();
document.body.prepend(skip, header, banner, question, main);
followOtherTabs(restart);
restart();
