// SPDX-License-Identifier: Apache-2.0

// A small chart of the last minutes, with a line for each series.

import { fill, h, svg } from '../lib/dom.js';
import { dateTime, figure } from '../lib/format.js';

/** @typedef {{time: number, values: (number | undefined)[]}} Sample A value for each series. A missing one leaves a gap. */

/** The chart widens from the shortest span to the longest as samples come, in ms. */
const [shortest, longest] = [15_000, 300_000];

export class Chart {
  /** @type {Sample[]} */
  #samples = [];
  /** @type {string[]} */
  #names = [];
  /** @type {number | undefined} Where the pointer is, from 0 at the left to 1. */
  #pointer;
  #plot = svg('svg', { viewBox: '0 0 100 100', preserveAspectRatio: 'none', 'aria-hidden': true });
  #scale = h('div', { class: 'chart-scale', 'aria-hidden': true });
  #times = h('div', { class: 'chart-times', 'aria-hidden': true });
  #legend = h('ul', { class: 'legend' });

  /**
   * @param {string} title
   * @param {string} unit
   */
  constructor(title, unit) {
    this.element = h('figure', { class: 'card chart' },
      h('figcaption', {}, h('strong', {}, title), h('span', { class: 'muted' }, unit)),
      h('div', { class: 'chart-plot' }, this.#scale, this.#plot, this.#times),
      this.#legend);
    this.#plot.addEventListener('pointermove', (event) => {
      const box = this.#plot.getBoundingClientRect();
      this.#pointer = (event.clientX - box.left) / box.width;
      this.#draw();
    });
    this.#plot.addEventListener('pointerleave', () => {
      this.#pointer = undefined;
      this.#draw();
    });
  }

  /**
   * Adds the newest sample. The chart starts again if the series are others than before.
   * @param {string[]} names
   * @param {Sample} sample
   */
  add(names, sample) {
    const same = names.join() === this.#names.join();
    this.#samples = [...this.#samples.filter(({ time }) => same && time >= sample.time - longest), sample];
    this.#names = names;
    this.#draw();
  }

  #draw() {
    const samples = this.#samples;
    const [first, last] = [samples[0], samples.at(-1)];
    if (!first || !last) return;
    const span = Math.max(shortest, last.time - first.time);
    const top = roundUp(Math.max(...samples.flatMap(({ values }) => values.map((value) => value ?? 0))));
    const x = (/** @type {Sample} */ { time }) => 100 - (100 * (last.time - time)) / span;
    const read = samples.find((sample) => x(sample) >= 100 * (this.#pointer ?? 1)) ?? last;

    const lines = this.#names.map((_, series) => {
      const steps = samples.map((sample, i) => {
        const value = sample.values[series];
        if (value === undefined) return '';
        return `${samples[i - 1]?.values[series] === undefined ? 'M' : 'L'}${x(sample)} ${100 - (100 * value) / top}h0`;
      });
      return svg('path', { class: `line series-${series % 6}`, d: steps.join('') });
    });
    fill(this.#plot, svg('path', { d: `M0 0h100M0 50h100M0 100h100${read === last ? '' : `M${x(read)} 0v100`}` }), lines);
    fill(this.#scale, [top, top / 2, 0].map((value) => h('span', {}, figure(value))));
    fill(this.#times, [last.time - span, read.time].map((time) => h('span', {}, dateTime(time).slice(11))));
    fill(this.#legend, this.#names.map((name, series) => {
      const value = read.values[series];
      return h('li', { class: `series-${series % 6}` }, h('span', { class: 'muted' }, name), h('strong', {}, value === undefined ? '–' : figure(value)));
    }));
  }
}

/**
 * Returns the top of a scale for this value: a number whose half is round too.
 * @param {number} value
 */
function roundUp(value) {
  if (value <= 0) return 2;
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([2, 4, 6, 8].find((step) => step * power >= value) ?? 10);
}
