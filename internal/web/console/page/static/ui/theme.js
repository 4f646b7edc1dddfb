// SPDX-License-Identifier: Apache-2.0

// The theme follows the system, until the user chooses the other one.

import { assign } from '../lib/dom.js';

const key = 'paddock.theme';

export function applyTheme() {
  assign(document.documentElement, { 'data-theme': localStorage.getItem(key) });
}

export function switchTheme() {
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
  const next = (localStorage.getItem(key) ?? system) === 'dark' ? 'light' : 'dark';
  if (next === system) localStorage.removeItem(key);
  else localStorage.setItem(key, next);
  applyTheme();
}
