// SPDX-License-Identifier: Apache-2.0

// The dialog that transfers leadership.

import { call } from '../api/client.js';
import { describe } from '../api/failure.js';
import { h } from '../lib/dom.js';
import { field } from '../ui/controls.js';
import { openDialog } from '../ui/dialog.js';
import { toast } from '../ui/toast.js';
import { asksForWord, whitelistNotice } from '../ui/whitelist.js';

/** @import { Schemas } from '../api/client.js' */

/**
 * @param {Schemas['Ensemble']} overview
 * @param {() => void} changed
 */
export function confirmHandOver({ members, admin }, changed) {
  // A member that reports no role may be a voter. The leader knows, and refuses with the reason.
  const candidates = members.filter(({ id, mode }) => admin && id && (!mode || mode === 'follower'));
  const choice = h('select', {},
    h('option', { value: '' }, 'Any member: the most up-to-date follower'),
    candidates.map(({ id, address, host, state }) => h('option', { value: id }, `#${id} ${address || host}`, state !== 'ready' && ` (${state.replace('-', ' ')})`)));

  /** @param {AbortSignal} signal */
  async function run(signal) {
    try {
      const { leader } = await call('post', '/api/v1/handover', { query: { to: choice.value || undefined } });
      toast(`Server ${leader} is now the leader.`);
      return changed();
    } catch (error) {
      if (!asksForWord(describe(error).text)) throw error;
      return { content: await whitelistNotice(signal), replaces: true };
    }
  }

  openDialog('Transfer leadership', {
    content: [
      h('p', {}, 'Writes pause briefly. Sessions and ephemeral znodes are kept.'),
      field('Next leader', choice, admin ? undefined : 'To choose a member, start the console with --admin.'),
    ],
    action: { label: 'Transfer', run },
  });
}
