// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"paddock/zk"
)

// An Item is an element of a queue that one consumer holds.
type Item struct {
	Data []byte
	ID   string // only in an [IDQueue]

	claim    *claim
	ack      zk.Op
	lease    context.Context
	endLease context.CancelFunc
	ended    atomic.Bool
}

// Context returns a context that ends before the session can expire and another
// consumer can receive the item. It also ends with Ack or Release, and the caller
// must call one of these in any case.
func (it *Item) Context() context.Context { return it.lease }

// Ack removes the item from the queue. It succeeds at most once among all
// consumers. The error is [ErrLost] if the claim or the item is gone. If ctx ends
// first, the removal continues in the background.
func (it *Item) Ack(ctx context.Context) error { return it.end(ctx, it.ack) }

// Release returns the item to its place in the queue. If ctx ends first, that
// continues in the background. After Ack it does nothing, so it can be deferred.
func (it *Item) Release(ctx context.Context) error { return ignore(it.end(ctx), ErrLost) }

func (it *Item) end(ctx context.Context, ops ...zk.Op) error {
	if it.ended.Swap(true) {
		return ErrLost
	}
	it.endLease()
	return it.claim.end(ctx, ops...)
}

// open claims and reads an item. It returns nil if the item is held or gone.
func (q *queue) open(ctx context.Context, e entry) (*Item, error) {
	cl, err := q.claim(ctx, e.name)
	if cl == nil {
		return nil, err
	}
	path := q.child(e.name)
	it := &Item{ID: e.id, claim: cl, ack: zk.DeleteOp(path, zk.AnyVersion)}
	items, err := q.read(ctx, e.name)
	if err == nil && len(items) == 0 {
		return nil, ignore(cl.end(ctx, it.ack), ErrLost)
	}
	if err == nil {
		it.lease, it.endLease, err = q.c.Lease(ctx)
	}
	if err != nil {
		cl.abandon()
		return nil, ignore(err, zk.ErrNoNode)
	}
	if it.Data = items[0]; len(items) > 1 {
		it.ack, cl.hasMore = zk.SetOp(path, encodeItems(items[1:]...), zk.AnyVersion), true
	}
	return it, nil
}

// read returns the items of one znode.
func (q *queue) read(ctx context.Context, name string) ([][]byte, error) {
	var data []byte
	err := retry(ctx, func() (err error) {
		data, _, err = q.c.Get(ctx, q.child(name))
		return err
	})
	if err != nil {
		return nil, err
	}
	if q.layout == Kazoo {
		return [][]byte{data}, nil
	}
	items, ok := decodeItems(data)
	if !ok {
		q.backlog.skip(name)
		return nil, fmt.Errorf("%w: %s is not an item of a queue", ErrMalformed, q.child(name))
	}
	return items, nil
}

// A claim is an ephemeral znode that keeps other consumers from an item.
type claim struct {
	q       *queue
	path    string
	token   string // the znode's data, which tells the consumers of one session apart
	hasMore bool   // the item's znode remains after Ack
}

// claim claims the named item. It returns nil if the item is held or gone.
func (q *queue) claim(ctx context.Context, name string) (*claim, error) {
	cl := &claim{q: q, path: q.at(q.lockPath).child(name), token: q.layout.uuid()}
	check, create := zk.CheckOp(q.child(name), zk.AnyVersion), zk.CreateOp(cl.path, []byte(cl.token), q.acl, zk.Ephemeral)
	unknown := false // whether a failed attempt may have been applied
	err := retry(ctx, func() error {
		if unknown {
			if data, stat, err := q.latest(ctx, cl.path); ignore(err, zk.ErrNoNode) != nil || cl.owns(data, stat) {
				return err
			}
		}
		for {
			results, err := q.c.Multi(ctx, check, create)
			unknown = unknown || transient(err) || ctx.Err() != nil
			if len(results) == 0 || !errors.Is(results[1].Err, zk.ErrNoNode) {
				return err
			}
			if err := q.ensure(ctx, q.lockPath, []byte{}); err != nil {
				return err
			}
		}
	})
	if err == nil {
		return cl, nil
	}
	if unknown {
		cl.abandon()
	}
	return nil, ignore(ignore(err, zk.ErrNoNode), zk.ErrNodeExists)
}

func (cl *claim) owns(data []byte, _ zk.Stat) bool { return string(data) == cl.token }

// end deletes the claim and applies ops with it. It deletes the claim even if they fail.
func (cl *claim) end(ctx context.Context, ops ...zk.Op) error {
	return complete(ctx, func(ctx context.Context) error {
		found, err := cl.q.removeOwn(ctx, cl.path, cl.owns, ops...)
		if err != nil && len(ops) > 0 {
			cl.abandon()
		}
		if len(ops) == 0 || cl.hasMore {
			cl.q.backlog.clear()
		}
		if err == nil && !found || errors.Is(err, zk.ErrNoNode) {
			return ErrLost
		}
		return err
	})
}

// abandon deletes the claim of a call that has failed.
func (cl *claim) abandon() { cleanUp(func(ctx context.Context) { cl.end(ctx) }) }
