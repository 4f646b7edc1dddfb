// SPDX-License-Identifier: Apache-2.0

// Lays out a treemap, by the method of Bruls, Huizing and van Wijk.

/** @typedef {{x: number, y: number, width: number, height: number}} Box */

/**
 * Divides a box into one box for each weight, each as near to a square as it can be.
 * @param {number[]} weights Positive, and the largest first.
 * @param {Box} box
 * @returns {Box[]}
 */
export function squarify(weights, box) {
  if (weights.length === 0) return [];
  const wide = box.width >= box.height;
  const [long, short] = wide ? [box.width, box.height] : [box.height, box.width];
  const total = sum(weights);

  // A strip along the short side takes more boxes while that makes its worst one squarer.
  const worst = (/** @type {number} */ n) => {
    const strip = weights.slice(0, n);
    const depth = (long * sum(strip)) / total;
    return Math.max(...strip.map((weight) => (short * weight) / sum(strip) / depth).map((ratio) => Math.max(ratio, 1 / ratio)));
  };
  let n = 1;
  while (n < weights.length && worst(n + 1) <= worst(n)) n++;

  const strip = weights.slice(0, n);
  const depth = (long * sum(strip)) / total;
  const boxes = strip.map((weight, i) => {
    const [offset, length] = [(short * sum(strip.slice(0, i))) / sum(strip), (short * weight) / sum(strip)];
    return wide ? { x: box.x, y: box.y + offset, width: depth, height: length } : { x: box.x + offset, y: box.y, width: length, height: depth };
  });
  const rest = wide ? { ...box, x: box.x + depth, width: long - depth } : { ...box, y: box.y + depth, height: long - depth };
  return [...boxes, ...squarify(weights.slice(n), rest)];
}

/** @param {number[]} numbers */
function sum(numbers) {
  return numbers.reduce((a, b) => a + b, 0);
}
