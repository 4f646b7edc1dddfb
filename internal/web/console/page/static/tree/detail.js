// SPDX-License-Identifier: Apache-2.0

// One znode: its name, what can be done with it, its value, its Stat, its ACL and its children.

import { call } from '../api/client.js';
import { Failure, hasCode, isOutage } from '../api/failure.js';
import { addressOf, go } from '../frame/address.js';
import { editCredentials } from '../frame/login.js';
import { restoreValue } from '../history/undo.js';
import { fill, h, refill } from '../lib/dom.js';
import { dateTime, sentence } from '../lib/format.js';
import { nameOf } from '../lib/paths.js';
import { coalesced, sleep } from '../lib/tasks.js';
import { badge, button, iconButton } from '../ui/controls.js';
import { crumbs } from '../ui/crumbs.js';
import { icon } from '../ui/icons.js';
import { empty, failed, loading, notice } from '../ui/states.js';
import { copyText } from '../ui/toast.js';
import { aclCard } from './acl.js';
import { childrenCard } from './children.js';
import { create } from './create.js';
import { statCard } from './stat.js';
import { copy, exportFile, importFile, move, remove } from './subtree.js';
import { valueCard } from './value.js';

/** @import { Schemas } from '../api/client.js' */
/** @import { Context } from '../frame/pages.js' */
/** @import { IconName } from '../ui/icons.js' */

/**
 * @param {Context} context
 * @param {string} path
 * @param {string | undefined} at
 * @param {() => void} aclChanged
 */
export function detail(context, path, at, aclChanged) {
  const { signal, writable } = context;
  const head = h('div', { class: 'stack' }, heading(context, path, at));
  const problem = h('div', { class: 'stack' }, loading());
  const read = coalesced(async () => {
    try {
      show(await call('get', '/api/v1/znode', { query: { path, at, indent: writable, ...value.view() }, signal }));
    } catch (error) {
      if (!signal.aborted) fail(error);
    }
    await sleep(100, signal); // a busy znode is read ten times a second at most
  });
  const value = valueCard(context, path, read);
  const stat = statCard(signal, at);
  const acl = aclCard(writable, () => [read(), aclChanged()]);
  const children = childrenCard(context, path, at);
  const others = h('div', { class: 'stack', hidden: true }, children.element, h('div', { class: 'columns' }, stat.element, acl.element));

  /** @param {Schemas['TreeZnode']} znode */
  function show(znode) {
    refill(head, heading(context, path, at, znode));
    fill(problem);
    value.show(znode);
    stat.show(znode);
    children.show(znode);
    acl.show(znode);
    others.hidden = false;
  }

  /** @param {unknown} error */
  function fail(error) {
    if (!others.hidden && isOutage(error)) return;
    refill(head, heading(context, path, at));
    value.show(undefined);
    others.hidden = true;
    if (error instanceof Failure && error.code === 'NoAuth') {
      const cause = `An ACL does not give your session read permission. ${error.hint ?? ''}`;
      refill(problem, empty('lock', 'You cannot read this znode', cause, button('Add credentials', () => editCredentials(context))));
    } else if (hasCode(error, 'NoNode')) {
      const past = context.ensemble.history && h('a', { class: 'button', href: addressOf('history', path) }, 'See its history');
      refill(problem, empty('search', at ? 'This znode did not exist then' : 'Znode not found', !at && 'It will appear here when it is created.', past));
    } else {
      refill(problem, failed(error, read));
    }
  }

  read();
  return { path, read, element: h('div', { class: 'page' }, head, problem, value.element, others) };
}

/**
 * @param {Context} context
 * @param {string} path
 * @param {string | undefined} at
 * @param {Schemas['TreeZnode']} [znode] Absent if it cannot be read.
 */
function heading({ writable, readOnly, ensemble }, path, at, znode) {
  const label = znode?.label || nameOf(path) || '/';
  const action = (/** @type {string} */ text, /** @type {IconName} */ name, /** @type {(path: string) => void} */ run) =>
    button(text, () => run(path), { icon: name, key: text, kind: name === 'trash' ? 'danger' : undefined });
  const durable = !znode?.ephemeral;
  const then = znode?.at;
  return [
    at && notice('info', ['This is the tree as it was ', h('strong', {}, znode?.at ? `at ${dateTime(znode.at.time)}, after ${znode.at.zxid}` : `at ${at}`), '.'],
      h('a', { class: 'button', href: addressOf('tree', path) }, 'Back to now')),
    znode?.warnings?.map((warning) => notice('warning', sentence(warning))),
    h('div', {},
      path !== '/' && crumbs(path, (parent) => addressOf('tree', parent, { at }), false),
      h('div', { class: 'title' },
        h('h1', { class: label.length > 60 && 'long' }, label),
        !durable && badge('ephemeral', 'warning'),
        iconButton('copy', 'Copy the path', () => copyText(path, 'path')))),
    znode && h('div', { class: 'row' },
      then && !readOnly && button('Restore this value', () => restoreValue(path, then, () => go(addressOf('tree', path))), { icon: 'undo', key: `restore ${then.zxid}` }),
      writable && durable && action('New child', 'plus', create),
      writable && durable && path !== '/' && [action('Copy', 'copy', copy), action('Move', 'move', move)],
      !at && durable && action('Export', 'download', exportFile),
      writable && durable && action('Import', 'upload', importFile),
      ensemble.history && h('a', { class: 'button', href: addressOf('history', path), 'data-key': 'changes' }, icon('history'), 'Changes'),
      writable && path !== '/' && action('Delete', 'trash', remove)),
  ];
}
