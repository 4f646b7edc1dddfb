// SPDX-License-Identifier: Apache-2.0

// The tree at the left, with the keys of a tree view.

import { describe, hasCode, isOutage } from '../api/failure.js';
import { assign, h } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { lineOf, nameOf, parentOf } from '../lib/paths.js';
import { coalesced, sleep } from '../lib/tasks.js';
import { icon } from '../ui/icons.js';
import { Rows } from '../ui/rows.js';
import { Branch } from './model.js';

/** @import { Change } from '../api/streams.js' */
/** @import { Row } from './model.js' */

const rowHeight = 26; // as in tree.css

export class Outline {
  element = h('div', { class: 'outline', role: 'tree', 'aria-label': 'Znodes', tabindex: 0 });
  #selected = '/';
  /** @type {string | undefined} The znode to scroll to, once its parents are read. */
  #target;
  /** The row that the keys act on. Row 0 is the root. */
  #cursor = 0;
  /** @type {string | undefined} Its znode, which the cursor follows when rows come and go above it. */
  #cursorPath;
  /** @type {Row[]} */
  #drawn = [];
  #root;
  #rows;
  #options;

  /**
   * @param {object} options
   * @param {string} [options.at] A moment of the past.
   * @param {AbortSignal} options.signal
   * @param {(path: string) => void} options.choose The user wants to see this znode.
   * @param {(paths: string[]) => void} options.shown These znodes decide what is on the screen.
   */
  constructor(options) {
    this.#options = options;
    this.#root = new Branch('/', options);
    this.#rows = new Rows(this.element, rowHeight, (from, to) => this.#render(from, to), options.signal);
    this.element.addEventListener('scroll', this.#read, { passive: true });
    this.element.addEventListener('click', (event) => this.#click(event));
    this.element.addEventListener('keydown', (event) => this.#key(event));
    window.addEventListener('resize', this.#read, { signal: options.signal });
  }

  /**
   * Selects a znode, opens it and its parents, and scrolls to it.
   * @param {string} path
   */
  select(path) {
    this.#selected = path;
    // A row that is known is selected at once, so that no late answer undoes the user's next key.
    this.#target = this.#root.rowOf(path) === undefined ? path : undefined;
    if (!this.#target) {
      this.#root.find(parentOf(path))?.expand(nameOf(path));
      this.#cursorPath = path;
      this.#redraw();
      this.#rows.reveal(this.#cursor);
    }
    this.#read();
  }

  /** @param {Change} change */
  changed({ path, children }) {
    if (!children) return;
    // The parent's page has the number of this znode's children.
    for (const branch of [this.#root.find(path), this.#root.find(parentOf(path))]) {
      if (branch) branch.stale = true;
    }
    this.#read();
  }

  /** Reads what the screen lacks. Parents come first, so that a deleted branch is gone before it is asked for. */
  #read = coalesced(async () => {
    const { signal } = this.#options;
    await sleep(0, signal); // the changes of one batch share a read
    if (signal.aborted) return;
    const target = this.#target;
    this.#target = undefined;
    if (target) await this.#reveal(target);
    for (const path of this.#branchesDrawn()) {
      const before = this.#root.size;
      await this.#root.find(path)?.read(this.#indexesDrawn(path));
      this.#redraw();
      if (this.#root.size !== before) this.#read(); // other rows have come into view
    }
    this.#options.shown([this.#selected, ...this.#branchesDrawn(), ...this.#drawn.flatMap(({ path }) => path ?? [])]);
  });

  /** @param {string} target */
  async #reveal(target) {
    /** @type {Branch | undefined} */
    let branch = this.#root;
    for (const name of lineOf(target).slice(1).map(nameOf)) {
      await branch?.read(this.#indexesDrawn(branch.path), name);
      branch = branch?.expand(name);
    }
    await branch?.read(this.#indexesDrawn(target));
    this.#cursorPath = lineOf(target).findLast((path) => this.#root.rowOf(path) !== undefined);
    this.#redraw();
    this.#rows.reveal(Math.min(this.#cursor + Math.min(branch?.size ?? 0, 5), this.#root.size)); // with its first children
    this.#rows.reveal(this.#cursor);
  }

  /** Returns the paths of the open znodes at or above the rows that are drawn. */
  #branchesDrawn() {
    return [...new Set(['/', ...this.#drawn.flatMap(({ parent, branch }) => lineOf((branch ?? parent).path))])];
  }

  /** @param {string} path */
  #indexesDrawn(path) {
    return this.#drawn.filter(({ parent, depth }) => depth > 0 && parent.path === path).map(({ index }) => index);
  }

  #redraw() {
    const n = this.#cursorPath === undefined ? undefined : this.#root.rowOf(this.#cursorPath);
    this.#point(n === undefined ? this.#cursor : n + 1);
    this.#rows.resize(this.#root.size + 1);
  }

  /** @param {number} n The row for the cursor. */
  #point(n) {
    this.#cursor = Math.max(0, Math.min(n, this.#root.size));
    this.#cursorPath = this.#row(this.#cursor).path;
  }

  /**
   * @param {number} n
   * @returns {Row}
   */
  #row(n) {
    const root = this.#root;
    if (n > 0) return root.row(n - 1);
    const entry = { name: '', label: '/', readable: true, numChildren: root.total, dataLength: 0, ephemeral: false };
    return { parent: root, index: 0, depth: 0, entry, path: '/', branch: root };
  }

  /**
   * @param {number} from
   * @param {number} to
   */
  #render(from, to) {
    this.#drawn = Array.from({ length: Math.max(0, to - from) }, (_, i) => this.#row(from + i));
    assign(this.element, { 'aria-activedescendant': from <= this.#cursor && this.#cursor < to ? `row-${this.#cursor}` : null });
    return this.#drawn.map((row, i) => assign(rowElement(row, from + i === this.#cursor), { id: `row-${from + i}`, 'aria-selected': row.path === this.#selected }));
  }

  /** @param {Row} row */
  #toggle({ parent, entry, branch, depth }) {
    if (!entry || depth === 0) return;
    if (branch) parent.open.delete(entry.name);
    else parent.expand(entry.name);
    this.#redraw();
    this.#read();
  }

  /** @param {MouseEvent} event */
  #click({ target }) {
    const element = target instanceof Element && target.closest('.branch');
    if (!element) return;
    this.#point(Number(element.id.slice('row-'.length)));
    const row = this.#row(this.#cursor);
    if (target.closest('.twist') || row.path === this.#selected) this.#toggle(row);
    else if (row.path) this.#options.choose(row.path);
  }

  /** @param {KeyboardEvent} event */
  #key(event) {
    const row = this.#row(this.#cursor);
    const move = (/** @type {number} */ to) => {
      this.#point(to);
      this.#rows.reveal(this.#cursor);
    };
    const choose = () => row.path && this.#options.choose(row.path);
    const act = {
      ArrowDown: () => move(this.#cursor + 1),
      ArrowUp: () => move(this.#cursor - 1),
      PageDown: () => move(this.#cursor + this.#rows.screenful),
      PageUp: () => move(this.#cursor - this.#rows.screenful),
      Home: () => move(0),
      End: () => move(Infinity),
      ArrowRight: () => (row.branch?.total ? move(this.#cursor + 1) : this.#toggle(row)),
      ArrowLeft: () => (row.branch && row.depth > 0 ? this.#toggle(row) : move((this.#root.rowOf(row.parent.path) ?? -1) + 1)),
      Enter: choose,
      ' ': choose,
    }[event.key];
    if (!act || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    act();
  }
}

/**
 * @param {Row} row
 * @param {boolean} hasCursor
 */
function rowElement({ parent, index, depth, entry, branch }, hasCursor) {
  const denied = entry?.readable === false || hasCode(branch?.error, 'NoAuth');
  const children = entry?.numChildren ?? 0;
  const error = branch?.total && isOutage(branch.error) ? undefined : branch?.error;
  const remark = denied ? 'no permission' : error ? describe(error).title : entry?.ephemeral && 'ephemeral';
  const element = h('div', {
    class: `branch ${entry ? '' : 'pending'} ${hasCursor ? 'cursor' : ''}`,
    role: 'treeitem',
    title: entry?.label,
    'aria-label': entry ? null : 'Loading',
    'aria-level': depth + 1,
    'aria-posinset': index + 1,
    'aria-setsize': depth > 0 ? parent.total : 1,
    'aria-expanded': children > 0 ? Boolean(branch) : null,
  },
  h('span', { class: 'twist' }, branch && !branch.known ? h('span', { class: 'spinner' }) : children > 0 && depth > 0 && icon('chevron')),
  entry && icon(denied ? 'lock' : error ? 'alert' : entry.ephemeral ? 'ephemeral' : children > 0 ? 'folder' : 'znode'),
  h('span', { class: 'name' }, entry?.label),
  h('span', { class: 'tally' }, remark || (children > 0 && count(children))));
  element.style.setProperty('--depth', String(Math.max(0, depth - 1)));
  return element;
}
