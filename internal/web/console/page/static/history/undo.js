// SPDX-License-Identifier: Apache-2.0

// Brings deleted znodes back, after a preview.

import { call } from '../api/client.js';
import { addressOf, go } from '../frame/address.js';
import { field, textInput } from '../ui/controls.js';
import { openDialog } from '../ui/dialog.js';
import { planStep } from '../ui/plan.js';
import { momentHint, momentOf } from './moment.js';

/** @import { Filter } from './page.js' */

/**
 * @param {Filter & {since: string}} filter
 * @param {AbortSignal} open
 */
function preview(filter, open) {
  return planStep({
    label: 'Bring back',
    send: (mode, signal) => call('post', '/api/v1/history/undo', { body: { ...filter, ...mode }, signal }),
    done: () => go(addressOf('tree', filter.path)),
  }, open);
}

/**
 * Undoes the deletions that the page's filter selects.
 * @param {Filter} filter
 */
export function undoDeletions(filter) {
  const since = textInput({ required: true, value: filter.since ?? '1h' });
  openDialog(`Undo deletions in ${filter.path}`, {
    content: field('Deleted since', since, momentHint),
    action: { label: 'Preview', run: (open) => preview({ ...filter, since: momentOf(since.value) }, open) },
  });
}

/**
 * Undoes one deletion. The children went before it, so all that its session deleted below it in the minute before returns too.
 * @param {{path: string, zxid: string, time: string, session?: string}} change
 */
export function undoDeletion({ path, zxid, time, session }) {
  const since = new Date(Date.parse(time) - 60_000).toISOString();
  openDialog(`Undo the deletion of ${path}`, (open) => preview({ path, since, until: zxid, session }, open));
}
