// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"paddock/zk"
)

// An Item is a queue element that a consumer has claimed with Take, TryTake or Consume.
type Item struct {
	Data []byte
	ID   string // set only by an [IDQueue]

	// Attempts is 1 for a new item, and increases by one with each call to this package's
	// Requeue or RequeueAfter. It does not increase when the item is redelivered after
	// Release or after a consumer's session ends.
	Attempts int

	claim    *claim
	stored   []byte // a copy of Data, which the caller may modify
	ack      change
	ctx      holdContext
	cancel   context.CancelCauseFunc
	endLease context.CancelFunc
	ended    atomic.Bool
	released atomic.Bool // Release has ended it
}

// Context returns a context that is canceled before the session can expire, and therefore
// before the item is redelivered to another consumer. It has the same cancellation causes
// as [Hold.Context]. Ack, Release and Requeue also cancel it, and the caller must call
// one of them even if the context is already done.
//
// It is safe to pass this context, or one derived from it, to those methods. They then
// ignore the item's cancellation, and wait no longer than the context's deadline or the
// session timeout, whichever comes first.
func (it *Item) Context() context.Context { return it.ctx }

// Ack acknowledges the item and removes it from the queue. It succeeds at most once per
// item across all consumers. It returns [ErrLost] if the consumer's claim or the item no
// longer exists. If ctx is done first, Ack returns the context's error and the removal
// continues in the background.
func (it *Item) Ack(ctx context.Context) error {
	return it.end(ctx, func(ctx context.Context) error { return it.claim.end(ctx, it.ack) })
}

// Release makes the item available to consumers again, at its original position in the
// queue. If ctx is done first, Release returns the context's error and finishes in the
// background. After Ack or Requeue it does nothing, so it is safe to defer
// after Take. Do not defer it in the function passed to Consume, which could then not
// acknowledge the item.
func (it *Item) Release(ctx context.Context) error {
	if !it.ended.Load() {
		it.released.Store(true)
	}
	return ignore(it.end(ctx, func(ctx context.Context) error { return it.claim.end(ctx) }), ErrLost)
}

// Requeue atomically moves the item to the back of the queue, so that a failing job does
// not block the others. In a [DelayQueue] the item becomes due now. In a queue with
// priorities, it takes the priority of the last item.
//
// The item keeps its id and its ACL. If the server hides part of that ACL from the
// consumer, the item gets the ACL set by [WithACL] instead. If that is [zk.OpenACL], the
// default, Requeue returns [zk.ErrNoAuth] rather than expose the item.
//
// Requeue handles ctx and returns [ErrLost] as [Item.Ack] does. If the server rejects the
// move, the item is released at its original position.
func (it *Item) Requeue(ctx context.Context) error { return it.RequeueAfter(ctx, 0) }

// RequeueAfter is like Requeue, but no consumer receives the item until delay has
// elapsed, according to that consumer's clock. Later items can be delivered in the
// meantime. Consumers that use Curator, kazoo or an earlier version of this package
// respect the delay only in a [DelayQueue].
func (it *Item) RequeueAfter(ctx context.Context, delay time.Duration) error {
	return it.end(ctx, func(ctx context.Context) error {
		add, err := it.successor(ctx, delay)
		if err != nil {
			it.claim.abandon()
			return err
		}
		return it.claim.q.explain(it.claim.end(ctx, it.ack, add))
	})
}

// end ends the context before f lets the next consumer in.
func (it *Item) end(ctx context.Context, f func(context.Context) error) error {
	if it.ended.Swap(true) {
		return ErrLost
	}
	it.cancel(nil)
	it.endLease()
	ctx, cancel := it.ctx.outlive(ctx, it.claim.q.c.SessionTimeout())
	defer cancel()
	return complete(ctx, f)
}

// successor returns the change that adds a copy of the item behind all others.
func (it *Item) successor(ctx context.Context, delay time.Duration) (change, error) {
	q, name := it.claim.q, it.claim.name
	var acl []zk.ACL
	err := Retry(ctx, func() (err error) {
		acl, _, err = q.c.GetACL(ctx, q.child(name))
		return err
	})
	if errors.Is(err, zk.ErrNoNode) {
		return change{}, ErrLost
	}
	if slices.ContainsFunc(acl, func(a zk.ACL) bool { return a.Scheme == "digest" && strings.HasSuffix(a.ID, ":x") }) {
		// The server has hidden a password's hash.
		if acl = q.acl; slices.Equal(acl, zk.OpenACL) {
			return change{}, fmt.Errorf("recipes: the server masks the ACL of %s, "+
				"so the requeued item would be open to everyone (see recipes.WithACL): %w", q.child(name), zk.ErrNoAuth)
		}
	}
	label := q.label(name)
	_, mark := cutMark(name)
	mark = retryMark{requeues: mark.requeues + 1}
	due := time.Now()
	if delay > 0 {
		due = due.Add(delay).Add(time.Millisecond - 1) // names have whole milliseconds
		mark.notBefore = due.UnixMilli()
	}
	switch {
	case q.kind == delayQueue:
		label = dueLabel(due)
	case q.kind == priorityQueue && err == nil:
		defer q.backlog.use()()
		err = q.backlog.update(ctx, false)
		label = q.label(max(name, q.backlog.last()))
	}
	return q.addition(label+mark.String(), it.stored, acl), err
}

// errReleased is the failure of work that returned nil after Release. Acknowledging the item
// instead would lose a job that was put back on purpose.
var errReleased = errors.New("recipes: the item was released, so it will be delivered again: " +
	"to finish it, return nil to Consume without calling Release")

// process calls work, and ends the item as [Queue.Consume] says. It returns the failure of
// work and the error of the end.
func (it *Item) process(ctx context.Context, work func(context.Context, *Item) error) (failure, err error) {
	defer it.Release(it.ctx) // after a panic
	defer context.AfterFunc(ctx, func() { it.cancel(context.Cause(ctx)) })()
	switch failure = work(it.ctx, it); {
	case failure == nil && it.released.Load() && ctx.Err() == nil:
		return errReleased, nil
	case it.ended.Load():
		return failure, nil
	case failure == nil:
		err = it.Ack(it.ctx)
	case it.ctx.Err() == nil:
		if err = it.Requeue(it.ctx); forbidden(err) { // the job must not stop every worker in turn
			it.claim.q.backlog.skip(it.claim.name, err)
			return errors.Join(failure, err), nil
		}
	default:
		if failure = context.Cause(it.ctx); ctx.Err() != nil {
			failure = nil
		}
		err = it.Release(it.ctx)
	}
	if errors.Is(err, context.DeadlineExceeded) { // the end continues in the background
		return errors.Join(failure, fmt.Errorf("%w: no server has confirmed the outcome for a queue item",
			ErrUnknownOutcome)), nil
	}
	return failure, err
}

// open claims and reads an item, and applies with in the transaction of the claim. It
// returns nil and no error if the claimed znode has no item.
func (q *queue) open(ctx context.Context, e entry, with ...zk.Op) (*Item, error) {
	cl, err := q.claim(ctx, e.name, with...)
	if err != nil {
		return nil, err
	}
	path := q.child(e.name)
	it := &Item{ID: e.id, Attempts: e.requeues + 1, claim: cl, ack: change{op: zk.DeleteOp(path, zk.AnyVersion)}}
	items, czxid, err := q.read(ctx, path)
	it.ack.target = identity{path, czxid} // a queue that is deleted and created again reuses the names
	if err == nil && len(items) == 0 {
		return nil, ignore(complete(ctx, func(ctx context.Context) error { return cl.end(ctx, it.ack) }), ErrLost)
	}
	var lease context.Context
	if err == nil {
		lease, it.endLease, err = q.c.Lease(ctx)
	}
	if err != nil {
		cl.abandon()
		return nil, ignore(err, zk.ErrNoNode)
	}
	if it.Data, it.stored = items[0], slices.Clone(items[0]); len(items) > 1 {
		it.ack.op = zk.SetOp(path, encodeItems(items[1:]...), zk.AnyVersion)
	}
	it.ctx, it.cancel = newHoldContext(q.c, lease)
	go func() { it.cancel(cl.awaitLoss(it.ctx.Context)) }()
	return it, nil
}

// read returns the items of one znode, and its czxid.
func (q *queue) read(ctx context.Context, path string) ([][]byte, zk.Zxid, error) {
	var data []byte
	var stat zk.Stat
	err := Retry(ctx, func() (err error) {
		data, stat, err = q.c.Get(ctx, path)
		return err
	})
	if large, ok := errors.AsType[*zk.ReplyTooLargeError](err); ok && !large.OtherCall || errors.Is(err, zk.ErrNoAuth) {
		return nil, 0, unreadable(err)
	}
	if err != nil {
		return nil, 0, err
	}
	items, ok := [][]byte{data}, true
	if q.layout == Curator {
		items, ok = decodeItems(data)
	}
	if !ok || stat.NumChildren > 0 { // Ack could not delete a parent
		return nil, 0, fmt.Errorf("%w: %s is not an item of a queue", ErrMalformed, path)
	}
	return items, stat.Czxid, nil
}

func unreadable(err error) error {
	return fmt.Errorf("%w: an item cannot be read: %w", ErrMalformed, err)
}
