// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"paddock/internal/data/contender"
	"paddock/zk"
)

// A LeaderSelector runs a function while its caller leads. It is Curator's
// LeaderSelector or kazoo's Election.
type LeaderSelector struct{ lock *Lock }

// NewLeaderSelector returns the election at path. [WithID] names the candidate.
func NewLeaderSelector(c *zk.Client, path string, opts ...Option) *LeaderSelector {
	return &LeaderSelector{NewLock(c, path, opts...)}
}

// Run waits for the leadership and calls lead. The context of lead ends when the
// leadership may be lost or ctx is done; lead must then return.
//
// When lead returns, Run gives up the leadership and stands again. Run ends when ctx
// is done, the client stops, the server refuses a call, or lead fails before its
// context has ended. Its error is never nil. [Connector.Run] continues in a new session.
func (s *LeaderSelector) Run(ctx context.Context, lead func(context.Context, *Hold) error) error {
	for {
		if err := s.term(ctx, lead); err != nil {
			return err
		}
	}
}

func (s *LeaderSelector) term(ctx context.Context, lead func(context.Context, *Hold) error) (err error) {
	h, err := s.lock.Acquire(ctx)
	if err != nil {
		return err
	}
	defer func() {
		releaseErr := h.Release(ctx)
		err = cmp.Or(err, releaseErr)
	}()
	defer context.AfterFunc(ctx, func() { h.cancel(context.Cause(ctx)) })()
	if err := lead(h.Context(), h); h.Context().Err() == nil {
		return err
	}
	if cause := context.Cause(h.Context()); errors.Is(cause, zk.ErrNoAuth) {
		return cause // the leader may not watch its znode, so each term would end at once
	}
	return nil
}

// A LeaderLatch is a candidate that stands in the background until it is closed.
// It is Curator's LeaderLatch or kazoo's Election. It is safe for concurrent use.
//
// The latch gives up a leadership as soon as it may be lost, and stands again. Use
// a [LeaderSelector] if the next leader should wait for your work to stop.
type LeaderLatch struct {
	task task

	mu      sync.Mutex
	hold    *Hold         // the latest leadership, or nil
	elected chan struct{} // closed at the next leadership
}

// NewLeaderLatch joins the election at path. [WithID] names the candidate. The
// caller must close the latch. It stops with its client, and if the server refuses
// it: see [LeaderLatch.Done]. The latch of [JoinElection] goes on after both.
func NewLeaderLatch(c *zk.Client, path string, opts ...Option) *LeaderLatch {
	l := &LeaderLatch{elected: make(chan struct{})}
	b := newBase(c, path, opts)
	go l.task.prepare(context.Background(), func(ctx context.Context) error { return l.stand(ctx, b) })()
	return l
}

// JoinElection is like [NewLeaderLatch], but the latch stands again in each new session and
// after each error. It returns when the candidate is in line. After that ctx has no effect.
func JoinElection(ctx context.Context, conn *Connector, path string, opts ...Option) (*LeaderLatch, error) {
	l := &LeaderLatch{elected: make(chan struct{})}
	err := l.task.start(ctx, conn, func(ctx context.Context, c *zk.Client) error { return l.stand(ctx, newBase(c, path, opts)) })
	if err != nil {
		return nil, err
	}
	return l, nil
}

func (l *LeaderLatch) stand(ctx context.Context, b base) error {
	b.inLine = func() { l.task.report(nil) }
	selector := LeaderSelector{&Lock{[]base{b}, contender.Latch}}
	return selector.Run(ctx, l.lead)
}

func (l *LeaderLatch) lead(ctx context.Context, h *Hold) error {
	l.mu.Lock()
	close(l.elected)
	l.hold, l.elected = h, make(chan struct{})
	l.mu.Unlock()
	<-ctx.Done()
	return nil
}

// current returns the leadership, or nil and a channel that signals the next one.
func (l *LeaderLatch) current() (*Hold, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.hold != nil && l.hold.Context().Err() == nil {
		return l.hold, nil
	}
	return nil, l.elected
}

// IsLeader reports whether the latch leads now.
func (l *LeaderLatch) IsLeader() bool {
	h, _ := l.current()
	return h != nil
}

// Await waits until the latch leads. The caller need not release the Hold, but may
// do so to step down and stand again. If the latch has stopped, Await returns its Err.
func (l *LeaderLatch) Await(ctx context.Context) (*Hold, error) {
	for {
		h, elected := l.current()
		if h != nil {
			return h, nil
		}
		select {
		case <-elected:
		case <-l.Done():
			return nil, l.Err()
		case <-ctx.Done():
			if err := l.Err(); err != nil {
				return nil, errors.Join(ctx.Err(), err)
			}
			return nil, ctx.Err()
		}
	}
}

// Err returns why the latch is not a candidate, or nil. After Close it is context.Canceled,
// or [zk.ErrClosed] for the latch of [JoinElection].
func (l *LeaderLatch) Err() error { return l.task.lastErr() }

// Done returns a channel that is closed when the latch has stopped. Err then says why.
func (l *LeaderLatch) Done() <-chan struct{} { return l.task.done }

// Close leaves the election. Without a connection, the znode is deleted later.
func (l *LeaderLatch) Close() { l.task.stop() }
