// SPDX-License-Identifier: Apache-2.0

// Prints the figures of measure.js as JSON, for `bench/run console`. The arguments are a console's link and a parent of many children.

import assert from 'node:assert/strict';
import { launch, wide } from './browser.js';
import { measure } from './measure.js';

const [link, parent] = process.argv.slice(2);
assert.ok(link && parent, 'usage: run measure LINK PARENT');
const { browser, page } = await launch();
try {
  await page.setViewportSize(wide);
  console.log(JSON.stringify(await measure(page, link, parent, { samples: 10, frames: 300 })));
} finally {
  await browser.close();
}
