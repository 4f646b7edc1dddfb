// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"time"

	"paddock/zk"
)

// ErrLost is the [context.Cause] of [Hold.Context] when another client has deleted the
// holder's znode. [Item.Ack] returns it when the consumer no longer holds the item.
var ErrLost = errors.New("recipes: the holder's znode was deleted")

// A Hold represents ownership of a lock, of one semaphore lease, or of the leadership in
// an election. It is safe for concurrent use.
type Hold struct {
	b        base
	grants   []grant // in the order of locking
	ctx      holdContext
	cancel   context.CancelCauseFunc
	endLease context.CancelFunc
}

// Context returns a context that is canceled when the Hold is released or can no longer
// be guaranteed. If contact with the ensemble is lost, it is canceled before the session
// can expire, and therefore before another caller takes over; see [zk.Client.Lease]. It
// survives a quick reconnect, and the end of the context that was passed to Acquire.
//
// [context.Cause] returns [zk.ErrLeaseExpired], [ErrLost], the error that stopped the
// client, or context.Canceled after Release.
func (h *Hold) Context() context.Context { return h.ctx }

// Fence returns the Hold's fencing token. It is greater than the token of every earlier
// holder that conflicts with this one (two readers, for example, do not conflict). Tokens
// can go backwards if the ensemble is wiped or restored.
//
// A process can pause after checking [Hold.Context] and resume after losing the Hold. To
// be safe, send the token with each write to the protected resource, and have the
// resource reject any token lower than the highest it has seen. That rule suits only
// exclusive holders: it would reject valid readers, and valid holders of a semaphore.
func (h *Hold) Fence() int64 { return h.grants[len(h.grants)-1].fence }

// Checks returns operations that make a [zk.Client.Multi] fail with [zk.ErrNoNode] once
// the Hold's znodes are gone. Add them to a Multi so that its writes are applied only
// while the caller is still the holder. For external resources, use [Hold.Fence].
func (h *Hold) Checks() []zk.Op {
	ops := make([]zk.Op, len(h.grants))
	l, hasConnector := lossesOf.Load(h.b.c)
	for i, g := range h.grants {
		ops[i] = zk.CheckOp(g.path, zk.AnyVersion)
		if hasConnector {
			l.(*losses).noteCheck(h.ctx.Context, g.path)
		}
	}
	return ops
}

// Release cancels the Hold's context and deletes its znodes, so that the next waiter can
// proceed. Call it even if that context is already done, because the session may have
// survived. Releasing a lost or already released Hold is not an error.
//
// Release blocks until the znodes are deleted. If ctx is done first, it returns an error
// and the deletion continues in the background.
//
// It is safe to pass the Hold's own context, or one derived from it, as ctx. Release then
// ignores the Hold's cancellation, and waits no longer than ctx's deadline or the session
// timeout, whichever comes first.
func (h *Hold) Release(ctx context.Context) error {
	h.cancel(nil)
	h.endLease()
	ctx, cancel := h.ctx.outlive(ctx, h.b.c.SessionTimeout())
	defer cancel()
	for i, g := range h.grants {
		if err := h.b.remove(ctx, g.path); err != nil && !sessionOver(err) {
			h.b.discardGrants(h.grants[i:])
			return err
		}
	}
	return nil
}

// hold turns grants into a Hold, or discards them. The lease proves that the
// session, and so each grant, has outlived the read that showed the turn.
func (b base) hold(ctx context.Context, grants ...grant) (*Hold, error) {
	lease, endLease, err := b.c.Lease(ctx)
	if err != nil {
		b.discardGrants(grants)
		return nil, err
	}
	held, cancel := newHoldContext(b.c, lease)
	h := &Hold{b, grants, held, cancel, endLease}
	for _, g := range grants {
		go h.watch(g.path)
	}
	return h, nil
}

// watch ends the context if the znode is deleted, as by an operator who breaks a lock.
func (h *Hold) watch(path string) {
	var err error
	for err == nil {
		err = h.b.awaitChange(h.ctx, path)
	}
	if errors.Is(err, zk.ErrNoNode) {
		err = ErrLost
	}
	h.cancel(err)
}

func (b base) discardGrants(grants []grant) {
	cleanUp(func(ctx context.Context) {
		for _, g := range grants {
			b.remove(ctx, g.path)
		}
	})
}

// A holdContext is a child of a lease. It makes the lease read the clock, because a
// process that was stopped may run before its timers do.
type holdContext struct {
	context.Context
	lease context.Context
}

func newHoldContext(c *zk.Client, lease context.Context) (holdContext, context.CancelCauseFunc) {
	held, cancel := context.WithCancelCause(lease)
	if l, ok := lossesOf.Load(c); ok {
		l.(*losses).follow(held)
	}
	ctx := holdContext{held, lease}
	return ctx, func(cause error) {
		if ctx.Err() == nil { // a lease that has run out is the earlier cause
			cancel(cause)
		}
	}
}

func (c holdContext) Err() error {
	if c.lease.Err() != nil {
		<-c.Context.Done() // the lease may still be cancelling its children
	}
	return c.Context.Err()
}

func (c holdContext) Done() <-chan struct{} {
	c.Err()
	return c.Context.Done()
}

// Value answers for the key c.lease, which lets outlive recognize the descendants of c.
func (c holdContext) Value(key any) any {
	if key == c.lease {
		return true
	}
	return c.Context.Value(key)
}

// outlive returns the context for a call that has ended c. If ctx has ended with c, the
// result lasts until the deadline of ctx, and for at most limit. Otherwise it is ctx.
func (c holdContext) outlive(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if ctx.Value(c.lease) == nil || !errors.Is(context.Cause(ctx), context.Cause(c)) {
		return ctx, func() {}
	}
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline))
	}
	return context.WithTimeout(context.WithoutCancel(ctx), limit)
}
