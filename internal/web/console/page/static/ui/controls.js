// SPDX-License-Identifier: Apache-2.0

// The small controls and boxes that all pages share.

import { assign, h, newID } from '../lib/dom.js';
import { dateTime, duration } from '../lib/format.js';
import { icon } from './icons.js';

/** @import { Attributes, Child } from '../lib/dom.js' */
/** @import { IconName } from './icons.js' */

/**
 * @param {string} label
 * @param {() => unknown} onclick
 * @param {{icon?: IconName, kind?: 'primary' | 'danger' | 'quiet', key?: string}} [options]
 */
export function button(label, onclick, options = {}) {
  const attributes = { type: 'button', class: `button ${options.kind ?? ''}`, 'data-key': options.key, onclick };
  return h('button', attributes, options.icon && icon(options.icon), label);
}

/**
 * Returns a button that shows only its icon.
 * @param {IconName} name
 * @param {string} label
 * @param {() => unknown} onclick
 */
export function iconButton(name, label, onclick) {
  return h('button', { type: 'button', class: 'button quiet square', title: label, 'aria-label': label, 'data-key': label, onclick }, icon(name));
}

/**
 * Returns a control below its label.
 * @param {string} label
 * @param {HTMLElement} control
 * @param {string} [hint]
 */
export function field(label, control, hint) {
  const id = newID();
  assign(control, { id, 'aria-describedby': hint && `${id}-hint` });
  return h('div', { class: 'field' }, h('label', { for: id }, label), control, hint && h('p', { id: `${id}-hint`, class: 'hint' }, hint));
}

/**
 * Returns a field for a path, a name or another text that no browser should correct.
 * @param {Attributes} [attributes]
 */
export function textInput(attributes = {}) {
  return h('input', { type: 'text', class: 'mono', autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false', ...attributes });
}

/**
 * @param {string} label
 * @param {Attributes} [attributes]
 */
export function checkbox(label, attributes = {}) {
  const input = h('input', { type: 'checkbox', ...attributes });
  return { input, element: h('label', { class: 'check' }, input, label) };
}

/**
 * @param {Record<string, string>} labels By value.
 * @param {string} chosen
 * @param {Attributes} [attributes]
 */
export function select(labels, chosen, attributes = {}) {
  return h('select', attributes, Object.entries(labels).map(([value, label]) => h('option', { value, selected: value === chosen }, label)));
}

/**
 * Returns a row of buttons of which one is pressed.
 * @template {string} Value
 * @param {string} name
 * @param {Record<Value, string>} labels
 * @param {string} chosen
 * @param {(value: Value) => unknown} choose
 */
export function segments(name, labels, chosen, choose) {
  const buttons = /** @type {Value[]} */ (Object.keys(labels)).map((value) => {
    const onclick = () => {
      for (const other of buttons) assign(other, { 'aria-pressed': other === self });
      choose(value);
    };
    /** @type {HTMLButtonElement} */
    const self = h('button', { type: 'button', 'aria-pressed': value === chosen, 'data-key': `${name} ${value}`, onclick }, labels[value]);
    return self;
  });
  return h('div', { class: 'segments', role: 'group', 'aria-label': name }, buttons);
}

/**
 * @param {string} text
 * @param {'good' | 'warning' | 'bad' | 'info' | 'plain'} [tone]
 */
export function badge(text, tone = 'plain') {
  return h('span', { class: `badge ${tone}` }, text);
}

/**
 * Returns a measurement for a table. Zero and an unknown value are muted, so that the others stand out.
 * @param {number | null} value
 * @param {(value: number) => string} format
 */
export function reading(value, format) {
  return value ? format(value) : h('span', { class: 'muted' }, value === null ? '–' : '0');
}

/**
 * Returns a percentage beside its bar.
 * @param {number} percent
 * @param {'good' | 'bad'} [tone]
 */
export function share(percent, tone = 'good') {
  const bar = h('span');
  bar.style.setProperty('--percent', `${percent.toFixed(1)}%`);
  return h('span', { class: `share ${tone}` }, bar, h('span', {}, percent > 0 && percent < 1 ? '< 1 %' : `${Math.round(percent)} %`));
}

/**
 * Returns a box with a heading, and with tools beside the heading.
 * @param {string} title
 * @param {Child} tools
 * @param {...Child} content
 */
export function card(title, tools, ...content) {
  return h('section', { class: 'card', 'aria-label': title }, h('header', {}, h('h2', {}, title), h('div', { class: 'tools' }, tools)), ...content);
}

/**
 * Returns a list of terms. A term without a description is left out.
 * @param {[string, Child][]} entries
 */
export function facts(entries) {
  return h('dl', { class: 'facts' }, entries.map(([term, text]) => text ? h('div', {}, h('dt', {}, term), h('dd', {}, text)) : null));
}

/**
 * @template Row
 * @typedef {{title: string | Node, class?: string, sorted?: string, cell: (row: Row) => Child}} Column The field sorted is ARIA's direction.
 */

/**
 * Returns a table, which scrolls sideways in a narrow window.
 * @template Row
 * @param {string} name
 * @param {Column<Row>[]} columns
 * @param {Row[]} rows
 */
export function table(name, columns, rows) {
  return h('div', { class: 'table', role: 'group', 'aria-label': name, tabindex: 0, 'data-key': name },
    h('table', {},
      h('thead', {}, h('tr', {}, columns.map((column) => h('th', { scope: 'col', class: column.class, 'aria-sort': column.sorted }, h('span', {}, column.title))))),
      h('tbody', {}, rows.map((row) => h('tr', {}, columns.map((column) => h('td', { class: column.class }, column.cell(row))))))));
}

/**
 * Returns the time that has passed since a moment. It counts on by itself.
 * @param {string} time
 */
export function age(time) {
  return h('time', { class: 'age', datetime: time, title: dateTime(time) }, duration(Date.now() - Date.parse(time)));
}

setInterval(() => {
  for (const time of document.querySelectorAll('time.age')) {
    time.textContent = duration(Date.now() - Date.parse(time.getAttribute('datetime') ?? ''));
  }
}, 1000);
