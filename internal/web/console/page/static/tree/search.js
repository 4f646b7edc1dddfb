// SPDX-License-Identifier: Apache-2.0

// The search of names and values. Its results take the outline's place.

import { call, send } from '../api/client.js';
import { describe, Failure, hasCode } from '../api/failure.js';
import { lines } from '../api/streams.js';
import { addressOf } from '../frame/address.js';
import { fill, h } from '../lib/dom.js';
import { count, plural } from '../lib/format.js';
import { latest } from '../lib/tasks.js';
import { button, checkbox, iconButton, select, textInput } from '../ui/controls.js';
import { icon } from '../ui/icons.js';
import { pathText } from '../ui/path.js';
import { noResults, notice, unreadableGap } from '../ui/states.js';

/** @import { Schemas } from '../api/client.js' */

/**
 * @param {AbortSignal} signal
 * @param {HTMLElement} outline
 */
export function search(signal, outline) {
  const next = latest(signal);
  let selected = '/';
  let subtree = '/'; // it stays while the user looks at results
  const input = textInput({ class: null, placeholder: 'Search names and values', 'aria-label': 'Search', 'aria-keyshortcuts': '/', maxlength: 1000, enterkeyhint: 'search' });
  const where = select({ both: 'Names and values', names: 'Names', values: 'Values' }, 'both', { 'aria-label': 'Search in' });
  const below = checkbox('Only this subtree');
  const matchCase = checkbox('Match case');
  const regexp = checkbox('Regular expression');
  const options = h('div', { class: 'row', hidden: true, onchange: () => results.hidden || run() }, where, below.element, matchCase.element, regexp.element);
  const results = h('section', { class: 'results', 'aria-label': 'Results', hidden: true });
  const form = h('form', { class: 'search', role: 'search' }, h('div', { class: 'search-box' }, icon('search'), input), options);

  function close() {
    next();
    input.value = '';
    [options.hidden, results.hidden, outline.hidden] = [true, true, false];
    outline.focus();
  }

  async function run() {
    if (!input.value) return close();
    if (results.hidden) subtree = selected;
    const running = next();
    const q = input.value;
    const path = q.trim().replace(/\/+$/, '');
    const isPath = /^(\/[^/]+)+$/.test(path);
    const list = h('ul', {}, isPath && h('li', {}, h('a', { href: addressOf('tree', path), onclick: close }, `Go to ${path}`)));
    const tally = h('span', { class: 'grow muted' }, 'Searching…');
    const stop = button('Stop', next);
    const ending = h('div', { role: 'status' });
    fill(results, h('div', { class: 'row' }, tally, stop, iconButton('close', 'Close the search', close)), ending, list);
    [results.hidden, outline.hidden] = [false, true];

    let matches = 0;
    /** @type {Schemas['SearchLine']} */
    let last = { visited: 0, unreadable: 0 };
    try {
      const scope = /** @type {'both' | 'names' | 'values'} */ (where.value);
      const query = { q, path: below.input.checked ? subtree : '/', in: scope, matchCase: matchCase.input.checked, regexp: regexp.input.checked };
      for await (const line of lines(await send('get', '/api/v1/search', { query, signal: running }), running)) {
        last = JSON.parse(line);
        if (last.error) throw new Failure(last.error);
        if (last.match) list.append(result(last.match));
        if (last.match) matches++;
        tally.textContent = `${plural(matches, 'match', 'matches')} in ${plural(last.visited, 'znode')} of ${query.path}${last.unreadable ? `, ${count(last.unreadable)} unreadable` : ''}`;
      }
      const gaps = [unreadableGap(last.unreadable), !last.end && 'The search ended early.'];
      if (last.end === 'limit') fill(ending, notice('info', 'There may be more. Narrow the search to see them.'));
      else if (isPath && await exists(path, running)) fill(ending, notice('info', `The znode ${path} exists.`));
      else if (matches === 0) fill(ending, noResults('search', 'Nothing matches', `No znode contains “${q}”.`, gaps));
    } catch (error) {
      if (last.visited === 0) fill(tally);
      fill(ending, running.aborted ? notice('info', 'Search stopped.') : notice('bad', describe(error).text));
    }
    stop.remove();
  }

  form.addEventListener('submit', (event) => {
    event.preventDefault();
    run();
  });
  input.addEventListener('input', () => (options.hidden = !input.value && results.hidden));
  for (const part of [form, results]) part.addEventListener('keydown', (event) => /** @type {KeyboardEvent} */ (event).key === 'Escape' && close());
  document.addEventListener('keydown', (event) => {
    if (event.key !== '/' || (event.target instanceof Element && event.target.closest('input, textarea, select, dialog'))) return;
    event.preventDefault();
    input.focus();
  }, { signal });

  return { elements: [form, results], at: (/** @type {string} */ path) => (selected = path) };
}

/**
 * @param {string} path
 * @param {AbortSignal} signal
 */
async function exists(path, signal) {
  try {
    await call('get', '/api/v1/znode', { query: { path }, signal });
    return true;
  } catch (error) {
    if (hasCode(error, 'NoNode', 'NoAuth', 'BadRequest')) return false;
    throw error;
  }
}

/** @param {NonNullable<Schemas['SearchLine']['match']>} match */
function result(match) {
  return h('li', {}, h('a', { href: addressOf('tree', match.path) },
    pathText(match.path),
    match.in === 'value' && h('span', { class: 'path muted' }, match.before, h('mark', {}, match.text), match.after)));
}
