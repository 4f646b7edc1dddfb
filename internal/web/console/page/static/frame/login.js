// SPDX-License-Identifier: Apache-2.0

// The login to the console, and the credentials that a person shows to ZooKeeper.

import { call } from '../api/client.js';
import { describe } from '../api/failure.js';
import { fill, h } from '../lib/dom.js';
import { badge, button, field, segments, select, textInput } from '../ui/controls.js';
import { openDialog } from '../ui/dialog.js';
import { icon } from '../ui/icons.js';
import { notice } from '../ui/states.js';
import { clearCredentials } from './logout.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Context } from './pages.js' */

/**
 * @param {Schemas['Console']['logins']} ways
 * @param {() => unknown} done
 */
export function loginForm(ways, done) {
  const token = textInput({ type: 'password', required: true });
  const user = textInput({ required: true, autocomplete: 'username' });
  const password = textInput({ type: 'password', required: true, autocomplete: 'current-password' });
  const fields = h('div', { class: 'stack' });
  const problem = h('div', { class: 'stack' },
    location.hash === '#old-link' && notice('warning', 'The token in this link is not valid. Use the link that the console printed at its latest start.'));

  const offer = (/** @type {string} */ way) => fill(fields, way === 'token'
    ? field('Token', token, 'The console printed a link when it started. Open that link, or paste its token here.')
    : [field('User', user), field('Password', password)]);

  /** @param {Event} event */
  async function onsubmit(event) {
    event.preventDefault();
    const body = token.isConnected ? { token: token.value.trim().replace(/^.*token=/, '') } : { user: user.value, password: password.value };
    try {
      await call('post', '/api/v1/login', { body });
      history.replaceState(null, '', location.pathname + location.search);
      done();
    } catch (error) {
      fill(problem, notice('bad', describe(error).text));
    }
  }

  const first = ways.includes('password') ? 'password' : 'token';
  offer(first);
  return h('form', { class: 'card login stack', onsubmit },
    h('h1', { class: 'brand' }, icon('fence'), 'Log in to paddock'),
    ways.length > 1 && h('div', {}, segments('Login method', { password: 'Password', token: 'Token' }, first, offer)),
    fields, problem,
    h('button', { class: 'button primary' }, 'Log in'));
}

/**
 * Opens the login for a person who can use some ensembles without one.
 * @param {() => unknown} done
 */
export function logIn(done) {
  const user = textInput({ required: true, autocomplete: 'username' });
  const password = textInput({ type: 'password', required: true, autocomplete: 'current-password' });
  async function run() {
    await call('post', '/api/v1/login', { body: { user: user.value, password: password.value } });
    done();
  }

  openDialog('Log in', { content: [field('User', user), field('Password', password)], action: { label: 'Log in', run } });
}

/**
 * Opens the dialog that adds credentials to the person's own session, or forgets them.
 * @param {Context} context
 */
export function editCredentials({ ensemble, restart }) {
  const scheme = select({ digest: 'digest', sasl: 'sasl (DIGEST-MD5)', '': 'another scheme' }, 'digest', { onchange: () => offer() });
  const name = textInput({ required: true });
  const secret = textInput({ type: 'password', required: true });
  const fields = h('div', { class: 'stack' });
  const offer = () => fill(fields, field(scheme.value ? 'User' : 'Scheme name', name), field(scheme.value ? 'Password' : 'Data', secret));
  const forget = () => {
    close();
    clearCredentials(restart);
  };

  offer();
  const close = openDialog('Credentials', {
    content: [
      h('p', { class: 'muted' }, 'You get your own ZooKeeper session, with the permissions of these credentials. A wrong digest password is accepted but grants no access.'),
      ensemble.credentials.length > 0 && h('div', { class: 'row' },
        h('div', { class: 'row grow' }, 'In use:', ensemble.credentials.map((held) => badge(`${held.scheme}:${held.user}`, 'good'))),
        button('Clear', forget)),
      field('Scheme', scheme), fields,
    ],
    action: {
      label: 'Add',
      async run() {
        const body = scheme.value ? { scheme: scheme.value, data: `${name.value}:${secret.value}` } : { scheme: name.value, data: secret.value };
        await call('post', '/api/v1/credentials', { body });
        restart();
      },
    },
  });
}
