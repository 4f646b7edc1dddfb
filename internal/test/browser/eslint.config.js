// SPDX-License-Identifier: Apache-2.0

// The patterns are relative to the root of the repository, where `run lint` starts ESLint.

import js from '@eslint/js';
import globals from 'globals';

const markup = ['innerHTML', 'outerHTML', 'insertAdjacentHTML', 'setHTMLUnsafe', 'createContextualFragment', 'srcdoc'];

export default [
  js.configs.recommended,
  {
    languageOptions: { globals: globals.browser },
    rules: {
      eqeqeq: ['error', 'always', { null: 'ignore' }],
      'no-eval': 'error',
      'no-restricted-properties': ['error', ...markup.map((property) => ({ property, message: 'Names and values stay text: use lib/dom.js.' }))],
      'no-shadow': 'error',
      'no-var': 'error',
      'object-shorthand': 'error',
      'prefer-const': 'error',
    },
  },
  {
    files: ['**/page/**/*.js'],
    ignores: ['**/api/client.js'],
    rules: {
      'no-console': 'error',
      'no-restricted-globals': ['error', ...['fetch', 'EventSource', 'XMLHttpRequest'].map((name) => ({ name, message: 'Use api/client.js, which knows the routes.' }))],
    },
  },
  { files: ['**/browser/*.js'], languageOptions: { globals: globals.node } },
];
