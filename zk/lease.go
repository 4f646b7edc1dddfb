// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"paddock/proto"
)

// ErrLeaseExpired is the [context.Cause] of a [Client.Lease] that ended because the
// ensemble did not confirm the session in time. The session itself may still be alive.
var ErrLeaseExpired = errors.New("the ensemble has not confirmed the session in time")

// Lease returns a context that is canceled before the ensemble can expire the session.
// Use it for work that relies on an ephemeral znode, and call release afterwards.
//
// If the ensemble has not confirmed the session recently, Lease blocks until it does, and
// returns an error if ctx is done or the client stops first. The lease inherits the
// values of ctx, but not its deadline or cancellation.
//
// While any lease is active, the client confirms the session eight times per session
// timeout by sending a probe, a write that changes nothing. A lease ends at most 2/3 of
// the timeout after the last successful probe was sent, so it survives a quick reconnect.
// It also ends when the client stops or [Client.Close] begins. [context.Cause] returns
// [ErrLeaseExpired] or the error that stopped the client.
//
// The lease's Err and Done methods read the clock, so they are correct as soon as a
// paused process or a suspended machine resumes. A lease gives no advance warning if
// another program closes the session.
func (c *Client) Lease(ctx context.Context) (lease context.Context, release context.CancelFunc, err error) {
	if err := ctx.Err(); err != nil {
		return nil, nil, &Error{Op: "lease", Cause: err}
	}
	l := &leaseContext{c: c, granted: make(chan struct{})}
	l.Context, l.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	c.addLease(l)
	select {
	case <-l.granted:
		return l, l.release, nil
	case <-l.Context.Done():
		if err = context.Cause(l.Context); err == ErrLeaseExpired {
			return l, l.release, nil // it was granted, and this goroutine ran late
		}
	case <-ctx.Done():
		err = c.because(ctx.Err())
	}
	l.release()
	return nil, nil, newError("lease", "", err)
}

// LeaseLeft returns the time until the client's leases expire, unless they are renewed
// first; see [Client.Lease]. Use it to set a deadline for work delegated to another
// process, which must stop in time even if this process is paused. The result is
// meaningless for a lease that has already ended.
func (c *Client) LeaseLeft() time.Duration {
	return time.Duration(c.leases.until.Load()) - c.clock.now()
}

// A leaseContext is the context that Lease returns.
type leaseContext struct {
	context.Context
	c       *Client
	cancel  context.CancelCauseFunc
	granted chan struct{}
}

func (l *leaseContext) Err() error {
	l.check()
	return l.Context.Err()
}

func (l *leaseContext) Done() <-chan struct{} {
	l.check()
	return l.Context.Done()
}

// check must not lock Client.mu, because the writer checks contexts under it.
func (l *leaseContext) check() {
	if l.c.LeaseLeft() <= 0 {
		l.cancel(ErrLeaseExpired)
	}
}

func (l *leaseContext) release() { l.cancel(nil) }

// leases holds the leases of a client. Client.mu guards it. Times are those of Client.clock.
type leases struct {
	all     map[*leaseContext]bool // whether the lease has been granted
	until   atomic.Int64           // when granted leases end; also read without the lock
	touches touches
	probeAt time.Duration // when the next probe is due
	probing bool          // a probe is unanswered on this connection
	path    int           // index in probePaths
	timer   *time.Timer   // runs updateLeases
}

func (c *Client) addLease(l *leaseContext) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.leases.all) > 0 { // an update is scheduled, and the client has not stopped
		c.offerLease(l)
		return
	}
	c.leases.all[l] = false
	c.updateLeases()
}

// offerLease grants l if it would last until the next probe extends it. Otherwise l waits.
func (c *Client) offerLease(l *leaseContext) {
	granted := c.LeaseLeft() > c.timeout/6
	if c.leases.all[l] = granted; granted {
		close(l.granted)
	}
}

// updateLeases ends and grants leases, sends a probe if one is due, and sets the
// timer for the next of these steps. The caller must hold c.mu.
func (c *Client) updateLeases() {
	ls, left, stopped := &c.leases, c.LeaseLeft(), c.stopped()
	for l, granted := range ls.all {
		switch {
		case l.Context.Err() != nil:
			delete(ls.all, l)
		case granted && left <= 0: // first, because a process that was stopped may hear later news before its timer runs
			l.cancel(ErrLeaseExpired)
			delete(ls.all, l)
		case stopped != nil:
			l.cancel(stopped)
			delete(ls.all, l)
		case !granted:
			c.offerLease(l)
		}
	}
	if ls.timer != nil {
		ls.timer.Stop()
	}
	if len(ls.all) == 0 {
		return
	}
	next := left
	switch due := ls.probeAt - c.clock.now(); {
	case ls.probing || c.state != Connected:
	case due <= 0:
		c.sendProbe()
	case left <= 0 || due < left:
		next = due
	}
	if next > 0 {
		// A timer may stop while the machine is suspended, so it must be short.
		ls.timer = time.AfterFunc(min(next, c.probeInterval()), func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.updateLeases()
		})
	}
}

// probePaths are the znodes that a probe may check. The audit log shows a refused check as a
// failed write, so the client moves on after one. Anyone may read the first by default. An
// empty multi would not do, because Apache's server checks the session only for each operation.
var probePaths = [...]string{proto.ConfigPath, "/"}

// sendProbe asks the ensemble to confirm the session, ahead of the queued calls.
//
// Only a write needs a quorum. A follower without a leader still answers pings. A
// leader that has been replaced still resumes sessions, and Apache's answers sync.
func (c *Client) sendProbe() {
	check := []subRequest{{code: proto.OpCheck, rec: &proto.PathVersion{Path: probePaths[c.leases.path], Version: AnyVersion}}}
	r := newRequest(proto.OpMulti, &multiRequest{check})
	r.arm = func(proto.Code) error {
		c.leases.probing, c.leases.probeAt = false, c.clock.now()+c.probeInterval()
		_, err := c.results(r, check)
		refused := errors.Is(err, ErrNoAuth) || errors.Is(err, ErrNoNode)
		if refused {
			c.leases.path = (c.leases.path + 1) % len(probePaths)
		}
		c.renewLeases(r.sentAt, err == nil || refused) // a quorum commits a refusal too
		return nil
	}
	c.leases.probing = true
	c.sendFirst(r)
}

func (c *Client) probeInterval() time.Duration { return c.timeout / 8 }

// reconnectLeases handles a handshake from the time dialed. One that created the
// session was a write, and counts as a probe. The caller must hold c.mu.
func (c *Client) reconnectLeases(dialed time.Duration, created bool) {
	ls := &c.leases
	ls.touches, ls.probing, ls.probeAt = touches{reported: dialed}, false, dialed
	if created {
		ls.probeAt += c.probeInterval()
	}
	c.renewLeases(dialed, created)
}

// renewLeases extends the leases if a write from the time sent has confirmed the
// session. The caller must hold c.mu.
func (c *Client) renewLeases(sent time.Duration, confirmed bool) {
	c.updateLeases() // a late answer must not revive a lease whose timer has not run yet
	if confirmed {
		c.leases.until.Store(int64(c.leases.touches.safeUntil(sent, c.timeout)))
		c.updateLeases()
	}
}
