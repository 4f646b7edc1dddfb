// SPDX-License-Identifier: Apache-2.0

// The bar at the top: the ensemble, the pages, and who you are.

import { titleOf } from '../api/binding.js';
import { h } from '../lib/dom.js';
import { badge, button, iconButton, select } from '../ui/controls.js';
import { icon } from '../ui/icons.js';
import { switchTheme } from '../ui/theme.js';
import { addressOf, go, here } from './address.js';
import { indicator } from './connection.js';
import { editCredentials, logIn } from './login.js';
import { logOut } from './logout.js';
import { editName } from './name.js';
import { pages } from './pages.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Context } from './pages.js' */

/**
 * @param {Schemas['Console']} about
 * @param {Context} context
 */
export function bar(about, context) {
  const { ensemble, restart } = context;
  const { page, path } = here();
  const names = Object.fromEntries(about.ensembles.map(({ name }) => [name, name]));
  const choice = select(names, ensemble.name, {
    'aria-label': 'Ensemble', title: ensemble.servers, 'data-key': 'ensemble', onchange: () => go(addressOf(here().page, '/', { ensemble: choice.value })),
  });
  const who = ensemble.credentials.map(({ scheme, user }) => user || scheme).join(', ');
  const hasLogin = about.loggedIn || about.ensembles.some(({ credentials }) => credentials.length > 0);

  // Tree and History show the same znode in two ways, so their links keep it.
  const kept = (/** @type {string} */ other) => ([page, other].every((name) => name === 'tree' || name === 'history') ? path : '/');

  return [
    h('div', { class: 'brand', title: `paddock ${about.version}` }, icon('fence'), h('span', {}, 'paddock')),
    about.ensembles.length > 1 ? choice : h('span', { class: 'ensemble mono muted', title: ensemble.servers }, titleOf(ensemble)),
    h('nav', { 'aria-label': 'Pages' }, Object.entries(pages).map(([name, { title, icon: picture }]) =>
      h('a', { href: addressOf(name, kept(name)), 'aria-current': name === page ? 'page' : null, 'data-key': name }, icon(picture), title))),
    h('div', { class: 'tools' },
      about.readOnly && badge('Read-only', 'info'),
      indicator,
      h('button', { type: 'button', class: 'button quiet who', title: 'ZooKeeper credentials', 'data-key': 'who', onclick: () => editCredentials(context) },
        icon('user'), h('span', {}, who || 'Credentials')),
      about.name !== undefined && !about.readOnly && h('button', { type: 'button', class: 'button quiet who name', title: 'Your name in History', 'data-key': 'name', onclick: () => editName(about.name ?? '', restart) },
        icon('edit'), h('span', {}, about.name || 'Set name')),
      iconButton('theme', 'Switch between light and dark', switchTheme),
      about.user && h('span', { class: 'user muted', title: `Logged in as ${about.user}` }, about.user),
      !about.loggedIn && about.logins.includes('password') && button('Log in', () => logIn(restart), { kind: 'quiet' }),
      hasLogin && button('Log out', () => logOut(restart), { kind: 'quiet' })),
  ];
}
