// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"

	"paddock/zk"
)

// A claim is an ephemeral znode that keeps other consumers from an item.
type claim struct {
	q     *queue
	name  string // of the item too
	path  string
	token string // the znode's data, which tells the consumers of one session apart
}

// errMissed means that a claim came too late: the item is held or gone.
var errMissed = errors.New("recipes: another consumer has the item")

// claim claims the named item, and applies with in the same transaction.
func (q *queue) claim(ctx context.Context, name string, with ...zk.Op) (*claim, error) {
	cl := &claim{q: q, name: name, path: q.at(q.lockPath).child(name), token: q.layout.uuid()}
	ops := append([]zk.Op{zk.CheckOp(q.child(name), zk.AnyVersion), zk.CreateOp(cl.path, []byte(cl.token), q.acl, zk.Ephemeral)}, with...)
	unknown := false // whether a failed attempt may have been applied
	err := Retry(ctx, func() error {
		if unknown {
			// A claim that this client may not read is another's.
			data, stat, err := q.latest(ctx, cl.path)
			if ignore(ignore(err, zk.ErrNoNode), zk.ErrNoAuth) != nil || cl.owns(data, stat) {
				return err
			}
		}
		for {
			results, err := q.c.Multi(ctx, ops...)
			unknown = unknown || transient(err) || ctx.Err() != nil
			switch {
			case len(results) == 0:
				return err
			case errors.Is(results[0].Err, zk.ErrNoAuth):
				return unreadable(err)
			case !errors.Is(results[1].Err, zk.ErrNoNode):
				return err
			}
			if err := q.ensureDir(ctx, q.lockPath); err != nil {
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
	if errors.Is(err, zk.ErrNoNode) || errors.Is(err, zk.ErrNodeExists) {
		err = errMissed
	}
	return nil, err
}

func (cl *claim) owns(data []byte, _ zk.Stat) bool { return string(data) == cl.token }

// awaitLoss returns ErrLost when the claim is gone. Another consumer may have made a new one by then.
func (cl *claim) awaitLoss(ctx context.Context) error {
	return Retry(ctx, func() error {
		for {
			data, stat, watch, err := cl.q.c.GetWatch(ctx, cl.path)
			if err == nil && cl.owns(data, stat) {
				err = await(ctx, watch)
			} else if ignore(err, zk.ErrNoNode) == nil {
				err = ErrLost
			}
			if err != nil {
				cl.q.c.CancelWatch(cl.path, watch)
				return err
			}
		}
	})
}

// end deletes the claim and applies changes with it. It deletes the claim even if they fail.
func (cl *claim) end(ctx context.Context, changes ...change) error {
	found, err := cl.q.removeOwn(ctx, cl.path, cl.owns, changes...)
	if err != nil && len(changes) > 0 {
		cl.abandon()
	}
	if err == nil && !found || errors.Is(err, zk.ErrNoNode) {
		return ErrLost
	}
	return err
}

// abandon deletes the claim of a call that has failed.
func (cl *claim) abandon() { cleanUp(func(ctx context.Context) { cl.end(ctx) }) }
