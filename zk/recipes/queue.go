// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"paddock/zk"
)

// ErrEmpty is returned by TryTake when no item is available: the queue is empty, or its
// items are held by consumers or not yet due.
var ErrEmpty = errors.New("recipes: no item is available")

// queue is what the four queues share. Its path is the parent of the items.
type queue struct {
	base
	kind    queueKind
	prefix  string // of the items' names
	invalid error  // the error of every call, if the options do not fit the kind

	backlog  *backlog
	receipts *receipts
	spare    chan string // offers the place in line of a Take that has timed out
}

func newQueue(b base, kind queueKind) *queue {
	q := &queue{base: b, kind: kind, prefix: curatorItem}
	if b.layout == Kazoo {
		q.prefix = kazooItem
		if kind == delayQueue || kind == idQueue {
			q.invalid = fmt.Errorf("recipes: the Kazoo layout does not support this queue type: %w",
				errors.ErrUnsupported)
		}
		q.kind = priorityQueue // any producer may give a priority
	}
	switch {
	case b.lockPath == "" && b.layout == Kazoo:
		q.path, q.lockPath = b.child(kazooItems), b.child(kazooClaims)
	case b.lockPath == "":
		q.lockPath = b.path + "-locks"
	case b.lockPath == b.path:
		q.invalid = fmt.Errorf("recipes: the queue %s needs a lock path that differs from its own path: %w",
			b.path, zk.ErrBadArguments)
	}
	q.backlog, q.receipts, q.spare = newBacklog(q), &receipts{base: q.at(q.lockPath)}, make(chan string)
	return q
}

// Take blocks until an item is available or ctx is done. It claims the item, so that no
// other consumer receives it. The caller must then call [Item.Ack], [Item.Release] or
// [Item.Requeue].
//
// If the next znode is not a valid item or cannot be read, Take returns [ErrMalformed].
// The znode stays in the queue, and later calls skip it until it is fixed. Take also
// returns ErrMalformed once if no item is available but the queue contains items written
// with a different [Layout].
func (q *queue) Take(ctx context.Context) (*Item, error) {
	defer q.backlog.use()()
	item, err := q.look(ctx)
	if err == ErrEmpty || err == errMissed || errors.Is(err, zk.ErrQuotaExceeded) { // the line may fill a quota
		return (&waiter{q: q}).wait(ctx)
	}
	return item, err
}

// TryTake is like Take, but fails with [ErrEmpty] if no item is available.
func (q *queue) TryTake(ctx context.Context) (*Item, error) {
	defer q.backlog.use()()
	for pace := newBackoff(); ; {
		if item, err := q.look(ctx); err != errMissed {
			return item, err
		}
		if err := pace.wait(ctx); err != nil {
			return nil, err
		}
	}
}

// Consume takes items in a loop and calls work for each, one at a time. The context
// passed to work is canceled when the claim on the item can no longer be guaranteed or
// ctx is done; work must then return.
//
// Unless work has already acknowledged, released or requeued the item, for example with
// [Item.RequeueAfter], its result determines what happens next:
//   - If work returns nil, Consume acknowledges the item.
//   - If work fails before its context is canceled, Consume requeues the item and pauses
//     for up to a second. If an ACL or a quota prevents requeuing, the item keeps its
//     position, and this consumer skips it for five seconds.
//   - If work fails after its context is canceled, Consume releases the item.
//
// If work releases the item, Consume reports that as a failure and pauses, because the
// same item comes next.
//
// Errors from work, lost items, [ErrMalformed] and a quota that has no room for a claim do
// not stop the loop. Consume passes them to report, if it is not nil.
//
// Consume returns when ctx is done, the client stops, or the server rejects the
// consumer's requests. It always returns a non-nil error. Call it inside [Connector.Run]
// to continue in a new session.
func (q *queue) Consume(ctx context.Context, work func(context.Context, *Item) error, report func(error)) error {
	if report == nil {
		report = func(error) {}
	}
	failed := false
	for {
		err := retryIf(ctx, func(error) bool { return failed }, func() error {
			failed = false
			item, err := q.Take(ctx)
			if errors.Is(err, ErrMalformed) {
				report(err)
				return nil
			}
			if errors.Is(err, zk.ErrQuotaExceeded) { // it ends when the quota is raised, or others make room
				report(err)
				failed = true
			}
			if err != nil {
				return err
			}
			failure, err := item.process(ctx, work)
			if failure != nil {
				report(failure)
			}
			if errors.Is(err, ErrLost) {
				report(err)
			} else if err != nil {
				return err
			}
			failed = failure != nil
			return failure
		})
		if err != nil {
			return cmp.Or(ctx.Err(), err)
		}
	}
}

// Len returns the number of items, including those held by consumers or not yet due. A
// batch added with Curator's putMulti counts as one item.
func (q *queue) Len(ctx context.Context) (int, error) {
	entries, err := q.entries(ctx)
	return len(entries), err
}

// entries lists the items in no particular order.
func (q *queue) entries(ctx context.Context) (entries []entry, err error) {
	if q.invalid != nil {
		return nil, q.invalid
	}
	names, err := q.children(ctx, q.path)
	for _, name := range names {
		if e, ok := q.parse(name); ok {
			entries = append(entries, e)
		}
	}
	return entries, err
}

// look brings the backlog up to date, and makes one attempt at its first item.
func (q *queue) look(ctx context.Context) (*Item, error) {
	if q.invalid != nil {
		return nil, q.invalid
	}
	for {
		if err := q.backlog.update(ctx, false); err != nil {
			return nil, err
		}
		item, err := q.first(ctx)
		if err == ErrEmpty {
			return nil, cmp.Or(q.backlog.reportStray(ctx), err)
		}
		if item != nil || err != nil {
			return item, err
		}
	}
}

// first opens the first available item of the backlog.
func (q *queue) first(ctx context.Context, with ...zk.Op) (*Item, error) {
	e, ok := q.backlog.pick()
	if !ok {
		return nil, ErrEmpty
	}
	item, err := q.open(ctx, e, with...)
	q.backlog.tried(e, err)
	return item, err
}

func (q *queue) put(ctx context.Context, label string, data []byte) error {
	if q.invalid != nil {
		return q.invalid
	}
	for ch := q.addition(label, data, q.acl); ; {
		if err := q.receipts.commit(ctx, ch); !errors.Is(err, zk.ErrNoNode) {
			return q.explain(err)
		}
		if err := q.ensureDir(ctx, q.path); err != nil {
			return err
		}
		if err := q.ensureDir(ctx, q.lockPath); forbidden(err) {
			q.receipts.refuse()
		} else if err != nil {
			return err
		}
	}
}

// addition returns the change that adds an item.
func (q *queue) addition(label string, data []byte, acl []zk.ACL) change {
	if q.layout == Curator {
		data = encodeItems(data)
	} else if data == nil {
		data = []byte{} // kazoo reads null as "no item"
	}
	return change{op: zk.CreateOp(q.child(q.prefix+label), data, acl, zk.Sequential), size: len(data)}
}

// explain adds advice to the error of an addition.
func (q *queue) explain(err error) error {
	if errors.Is(err, zk.ErrNodeExists) {
		return fmt.Errorf("recipes: %s has used up its sequence numbers: delete it when it is empty: %w", q.path, err)
	}
	return err
}

// ensureDir creates one of the queue's directories. It looks first, because a server checks
// the permission to create a znode before it checks whether the znode exists.
func (q *queue) ensureDir(ctx context.Context, dir string) error {
	return Retry(ctx, func() error {
		_, exists, err := q.c.Exists(ctx, dir)
		if exists || err != nil {
			return ignore(err, zk.ErrNoAuth)
		}
		made, err := q.lasting().makeDir(ctx, dir)
		if !made || slices.Equal(q.dirACL, zk.OpenACL) {
			return err
		}
		// A directory that takes no children would stop every user of the queue.
		trial := q.at(dir).child(receiptPrefix + q.layout.uuid())
		results, err := q.c.Multi(ctx, zk.CreateOp(trial, nil, zk.ReadACL, zk.Ephemeral), zk.DeleteOp(trial, zk.AnyVersion))
		if len(results) > 0 && errors.Is(results[0].Err, zk.ErrNoAuth) {
			return q.unmakeDir(ctx, dir, err)
		}
		return nil
	})
}

// lasting returns a base that makes no containers. The numbers of the items must not
// restart, and other clients create the directories only once.
func (q *queue) lasting() base {
	b := q.base
	b.layout = Kazoo
	return b
}
