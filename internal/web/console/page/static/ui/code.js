// SPDX-License-Identifier: Apache-2.0

// Shows values and diffs, which the API has already decoded and highlighted.

import { h } from '../lib/dom.js';
import { sentence } from '../lib/format.js';
import { notice } from './states.js';

/** @import { Schemas } from '../api/client.js' */

/** More tokens than this would keep the browser busy for seconds, so they go without colour. */
const mostTokens = 30_000;

/** @param {Schemas['Value']} value */
export function code({ tokens, view }) {
  return h('div', { class: 'code', tabindex: 0, role: 'group', 'aria-label': 'Content', 'data-key': 'content' },
    h('pre', { class: view.format === 'hex' && 'hex' }, tokens.length > mostTokens
      ? tokens.map(({ text }) => text).join('')
      : tokens.map(({ kind, text }) => (kind === 'plain' ? text : h('span', { class: `token-${kind}` }, text)))));
}

const marks = { same: { tone: '', sign: '' }, removed: { tone: 'bad', sign: '−' }, added: { tone: 'good', sign: '+' } };

/**
 * @param {Schemas['ValueDiff']} difference
 * @param {string} name
 */
export function diff({ lines, note }, name) {
  return h('div', { class: 'stack' },
    note && notice('info', sentence(note)),
    lines.length > 0 && h('div', { class: 'code diff boxed', tabindex: 0, role: 'group', 'aria-label': name }, lines.map((line) => line.kind === 'gap'
      ? h('div', { class: 'skipped' }, line.text || '…')
      : h('div', { class: marks[line.kind].tone }, [line.old, line.new, marks[line.kind].sign, line.text].map((cell) => h('span', {}, String(cell ?? '')))))));
}
