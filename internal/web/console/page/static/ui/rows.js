// SPDX-License-Identifier: Apache-2.0

// A list of any length that draws only the rows in view.

import { h } from '../lib/dom.js';

/** Browsers cannot lay out a box much taller than this. A longer list scrolls faster instead. */
const tallest = 8_000_000;

/** Rows that are drawn beyond each edge, so that a quick scroll shows no gap. */
const margin = 10;

export class Rows {
  #count = 0;
  #window = h('div', { class: 'rows-window' });
  #space = h('div', { class: 'rows-space' }, this.#window);

  /**
   * @param {HTMLElement} viewport The element that scrolls.
   * @param {number} height The height of each row, in pixels.
   * @param {(from: number, to: number) => HTMLElement[]} render Returns the rows from one index up to another.
   * @param {AbortSignal} signal
   */
  constructor(viewport, height, render, signal) {
    this.viewport = viewport;
    this.height = height;
    this.render = render;
    viewport.append(this.#space);
    viewport.addEventListener('scroll', () => this.draw(), { passive: true });
    const observer = new ResizeObserver(() => this.draw());
    observer.observe(viewport);
    signal.addEventListener('abort', () => observer.disconnect());
  }

  /**
   * Sets the number of rows, and draws.
   * @param {number} count
   */
  resize(count) {
    this.#count = count;
    this.#space.style.height = `${Math.min(count * this.height, tallest)}px`;
    this.draw();
  }

  /** The number of rows that fit into the viewport. */
  get screenful() {
    return Math.max(1, Math.floor(this.viewport.clientHeight / this.height));
  }

  /** The pixels of the list that pass for each pixel of the scroll bar. */
  get #speed() {
    const { clientHeight } = this.viewport;
    return Math.max(1, (this.#count * this.height - clientHeight) / (tallest - clientHeight));
  }

  draw() {
    const { scrollTop } = this.viewport;
    const top = scrollTop * this.#speed;
    const first = Math.floor(top / this.height);
    const from = Math.max(0, first - margin);
    const rows = this.render(from, Math.min(this.#count, first + this.screenful + margin));
    this.#window.style.translate = `0 ${scrollTop - top + from * this.height}px`;

    // A row that looks the same stays, or a redraw between press and release would swallow a click.
    const drawn = new Map([...this.#window.children].map((row) => [row.id, row]));
    const next = rows.map((row) => (drawn.get(row.id)?.isEqualNode(row) && drawn.get(row.id)) || row);
    for (const row of drawn.values()) {
      if (!next.includes(row)) row.remove();
    }
    next.forEach((row, i) => {
      const there = this.#window.children[i] ?? null;
      if (there !== row) this.#window.insertBefore(row, there);
    });
  }

  /**
   * Scrolls until a row is in view. A row that is far away comes to the middle.
   * @param {number} index
   */
  reveal(index) {
    const { clientHeight, scrollTop } = this.viewport;
    const above = scrollTop * this.#speed - index * this.height;
    const below = this.height - clientHeight - above;
    if (Math.max(above, below) > clientHeight) {
      this.viewport.scrollTop = (index * this.height - clientHeight / 2) / this.#speed;
    } else if (above > 0) {
      this.viewport.scrollTop -= Math.ceil(above / this.#speed);
    } else if (below > 0) {
      this.viewport.scrollTop += Math.ceil(below / this.#speed);
    }
    this.draw();
  }
}
