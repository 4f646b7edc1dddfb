// SPDX-License-Identifier: Apache-2.0

// The icons: lines on a grid of 16 by 16.

import { svg } from '../lib/dom.js';

const circle = 'M8 1.75a6.25 6.25 0 1 0 0 12.5a6.25 6.25 0 0 0 0-12.5z';

const shapes = {
  alert: 'M8 2l6.5 11.5h-13zM8 6.5v3M8 11.5v.01',
  check: 'M3 8.5l3.25 3.25L13 4.5',
  chevron: 'M6 4l4 4-4 4',
  close: 'M4 4l8 8M12 4l-8 8',
  copy: 'M5.5 5.5h8v8h-8zM10.5 3.5v-1h-8v8h1',
  download: 'M8 2v8M4.5 7L8 10.5 11.5 7M2.5 13.5h11',
  edit: 'M2.5 13.5l.75-3.25L11 2.5 13.5 5l-7.75 7.75zM9.5 4L12 6.5',
  ensemble: 'M2.5 2.5h11v4.5h-11zM2.5 9h11v4.5h-11zM5 4.75v.01M5 11.25v.01',
  ephemeral: 'M9 1.5L3.5 9H8l-1 5.5L12.5 7H8z',
  fence: 'M3.5 2.5v11M8 2.5v11M12.5 2.5v11M1.5 6h13M1.5 10h13',
  folder: 'M2 3.5h4l1.5 2H14v7.5H2z',
  history: `${circle}M8 4.5V8l2.5 1.5`,
  info: `${circle}M8 7.5V11M8 5v.01`,
  leader: 'M2.5 12.5l-.5-8 3.5 3L8 3l2.5 4.5 3.5-3-.5 8z',
  load: 'M3 13.5V9M8 13.5v-11M13 13.5V6',
  lock: 'M3.5 7h9v6.5h-9zM5.5 7V5a2.5 2.5 0 0 1 5 0v2',
  move: 'M2.5 8h11M9.5 4l4 4-4 4',
  offline: `${circle}M3.6 3.6l8.8 8.8`,
  plus: 'M8 3v10M3 8h10',
  queue: 'M2.5 4h11M2.5 8h11M2.5 12h6',
  search: 'M7 2.5a4.5 4.5 0 1 0 0 9a4.5 4.5 0 0 0 0-9zM10.5 10.5l3 3',
  theme: 'M13.5 9.5A5.75 5.75 0 1 1 6.5 2.5a5 5 0 0 0 7 7z',
  trash: 'M2.5 4.5h11M6 4.5v-2h4v2M4 4.5l.5 9h7l.5-9',
  tree: 'M2 2.5h5v3H2zM9 6.5h5v3H9zM9 11.5h5v3H9zM4.5 5.5V13H9M4.5 8H9',
  undo: 'M5.5 3L2.5 6l3 3M2.5 6h7.25a3.5 3.5 0 0 1 0 7H7',
  upload: 'M8 10.5v-8M4.5 5.5L8 2l3.5 3.5M2.5 13.5h11',
  user: 'M8 2.5a2.75 2.75 0 1 0 0 5.5a2.75 2.75 0 0 0 0-5.5zM2.75 14a5.4 4.5 0 0 1 10.5 0',
  znode: 'M4 2h5l3.5 3.5V14H4zM9 2v3.5h3.5',
};

/** @typedef {keyof typeof shapes} IconName */

/**
 * Returns an icon. Screen readers skip it, so words must stand beside it.
 * @param {IconName} name
 */
export function icon(name) {
  return svg('svg', { class: `icon icon-${name}`, viewBox: '0 0 16 16', 'aria-hidden': true }, svg('path', { d: shapes[name] }));
}
