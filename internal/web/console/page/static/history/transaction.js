// SPDX-License-Identifier: Apache-2.0

// One row of the list: a transaction, its author, and the button that takes it back. It opens to show its changes.

import { fill, h } from '../lib/dom.js';
import { count, dateTime } from '../lib/format.js';
import { lineOf } from '../lib/paths.js';
import { badge, button } from '../ui/controls.js';
import { icon } from '../ui/icons.js';
import { pathText } from '../ui/path.js';
import { load } from '../ui/states.js';
import { authorOf, shownLogin } from './author.js';
import { changeDetails, kindBadge, operations } from './change.js';
import { addressWith } from './filters.js';
import { undoACL, undoTransaction } from './undo.js';

/** @import { Child } from '../lib/dom.js' */
/** @import { Change } from './change.js' */
/** @import { Listing } from './page.js' */

const causes = { multi: '', sessionEnd: '', cleanup: 'by the server', reconfig: 'by a reconfig' };
const endings = {
  expiry: 'when its session expired',
  client: 'when its client closed the session',
  operator: 'when an operator ended its session',
};

/** How many znodes an opened row lists at first. */
const firstListed = 20;

/**
 * @param {Listing} listing
 * @param {Change} first It stands for what all steps have in common.
 * @param {Change[]} steps The changes of one transaction, the last first.
 */
export function transactionRow(listing, first, steps) {
  const changes = netChanges(steps);
  const [one = first] = changes;
  const root = commonPath(changes);
  const atRoot = changes.find(({ path }) => path === root);
  const oneKind = changes.every(({ op }) => op === one.op);
  const extent = changes.length > 1 && (oneKind && atRoot ? `and ${count(changes.length - 1)} below` : countsOf(changes));
  const cause = first.endedBy ? endings[first.endedBy] : first.cause && causes[first.cause];
  const remark = [extent, cause].filter(Boolean).join(', ');

  const summary = [
    h('time', { class: 'muted', datetime: first.time }, dateTime(first.time)),
    h('span', {}, oneKind ? kindBadge(one) : badge('multi')),
    h('span', { class: 'what' }, pathText(root), remark && h('span', { class: 'hint' }, ` ${remark}`)),
    h('span', { class: 'author' }, authorOf(first)),
  ];
  const content = async () => [changes.length > 1 ? changeList(listing, changes) : await changeDetails(listing, one), origin(listing, first)].flat(2);
  return h('li', {}, opening(listing, summary, content), listing.writable && undoButton(listing, first, changes));
}

/**
 * Returns one change for each znode, in the order of their paths. No client sees the steps inside a transaction.
 * @param {Change[]} steps The last first.
 */
function netChanges(steps) {
  const net = [...Map.groupBy(steps, ({ path }) => path).values()].flatMap((ofZnode) => {
    const [last, first] = [ofZnode[0], ofZnode.at(-1)];
    if (!last || !first) return [];
    if (first.op === 'create') return last.op === 'delete' ? [] : [first];
    return [first.op === 'delete' && last.op !== 'delete' ? { ...last, op: /** @type {const} */ ('setData') } : last];
  });
  return (net.length > 0 ? net : steps.slice(0, 1)).sort((a, b) => a.path.localeCompare(b.path, 'en', { numeric: true }));
}

/**
 * Returns the root of the smallest subtree that has all the changes.
 * @param {Change[]} changes
 */
function commonPath(changes) {
  const hasAll = (/** @type {string} */ root) => changes.every(({ path }) => `${path}/`.startsWith(`${root}/`));
  return lineOf(changes[0]?.path ?? '/').findLast(hasAll) ?? '/';
}

/** @param {Change[]} changes */
function countsOf(changes) {
  return [...Map.groupBy(changes, ({ op }) => op)].map(([op, ofKind]) => `${count(ofKind.length)} ${operations[op][0]}`).join(', ');
}

/**
 * Returns a line that loads its content when it is first opened.
 * @param {Listing} listing
 * @param {Child} summary
 * @param {() => Promise<Child>} content
 */
function opening({ signal }, summary, content) {
  const body = h('div', { class: 'stack' });
  const details = h('details', {}, h('summary', {}, icon('chevron'), summary), body);
  details.addEventListener('toggle', () => load(body, signal, content), { once: true });
  return details;
}

/**
 * @param {Listing} listing
 * @param {Change[]} changes
 */
function changeList(listing, changes) {
  const item = (/** @type {Change} */ change) =>
    h('li', {}, opening(listing, [h('span', {}, kindBadge(change)), pathText(change.path)], () => changeDetails(listing, change)));
  const list = h('ul', { class: 'steps', 'aria-label': 'Znodes' }, changes.slice(0, firstListed).map(item));
  const rest = h('div', { class: 'row' });
  const showAll = () => {
    list.append(...changes.slice(firstListed).map(item));
    rest.remove();
    list.children[firstListed]?.querySelector('summary')?.focus();
  };
  return [list, changes.length > firstListed && fill(rest, button(`Show all ${count(changes.length)}`, showAll))];
}

/**
 * Returns the zxid of a transaction, and links to the other changes of its author.
 * @param {Listing} listing
 * @param {Change} change
 */
function origin({ filter }, { zxid, session, login, loginAddress, user }) {
  const author = loginAddress ? login : user;
  return h('p', { class: 'origin hint' },
    h('span', {}, 'Transaction ', h('span', { class: 'mono' }, zxid)),
    author && h('a', { href: addressWith(filter, { author: `"${author}"` }) }, `Only ${shownLogin(author)}`),
    session && h('a', { href: addressWith(filter, { session }) }, `Only session ${session}`));
}

/**
 * @param {Listing} listing
 * @param {Change} transaction
 * @param {Change[]} changes
 */
function undoButton({ reload }, transaction, changes) {
  const options = /** @type {const} */ ({ icon: 'undo', kind: 'quiet' });
  if (transaction.op === 'setACL') return button('Undo', () => undoACL(transaction, reload), options);
  if (transaction.cause && transaction.cause !== 'multi') return null; // no client has made it
  if (changes.every(({ ephemeral, op }) => ephemeral && op !== 'setData')) return null; // only its owner can create or release it
  return button('Undo', () => undoTransaction({ ...transaction, path: commonPath(changes) }, changes, reload), options);
}
