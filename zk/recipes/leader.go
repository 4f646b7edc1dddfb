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

// A LeaderSelector takes part in an election and runs a function whenever it is the
// leader. It is compatible with Curator's LeaderSelector or kazoo's Election.
type LeaderSelector struct{ lock *Lock }

// NewLeaderSelector returns a candidate for the election at path, which joins when
// [LeaderSelector.Run] is called. [WithID] names the candidate.
func NewLeaderSelector(c *zk.Client, path string, opts ...Option) *LeaderSelector {
	return &LeaderSelector{NewLock(c, path, opts...)}
}

// Run blocks until the candidate is elected, then calls lead. The context passed to lead
// is canceled when leadership can no longer be guaranteed or ctx is done; lead must then
// return. When lead returns, Run resigns and rejoins the election.
//
// Run returns when ctx is done, the client stops, the server rejects a request, or lead
// returns an error without having lost the leadership, even if it has released the Hold.
// It always returns a non-nil error. When it first joins, it refuses another layout as a [Lock] does.
// Call it inside [Connector.Run] to continue in a new session.
func (s *LeaderSelector) Run(ctx context.Context, lead func(context.Context, *Hold) error) error {
	for {
		if err := s.term(ctx, lead); err != nil {
			return err
		}
		s = &LeaderSelector{s.lock.rejoining()}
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
	err = lead(h.Context(), h)
	if h.Context().Err() == nil {
		return err
	}
	switch cause := context.Cause(h.Context()); {
	case cause == context.Canceled && ctx.Err() == nil: // lead has released the Hold, which is no loss
		return ignore(err, context.Canceled)
	case errors.Is(cause, zk.ErrNoAuth):
		return cause // the leader may not watch its znode, so each term would end at once
	}
	return nil
}

// A LeaderLatch takes part in an election in the background until it is closed. It is
// compatible with Curator's LeaderLatch or kazoo's Election, and is safe for concurrent
// use.
//
// As soon as its leadership can no longer be guaranteed, the latch resigns and rejoins
// the election. Use a [LeaderSelector] if the next leader should wait for your work to
// stop. When a latch first joins, it refuses another layout as a [Lock] does.
type LeaderLatch struct {
	task task

	mu      sync.Mutex
	hold    *Hold         // the latest leadership, or nil
	elected chan struct{} // closed at the next leadership
}

// NewLeaderLatch returns immediately and joins the election at path in the background.
// [WithID] names the candidate. The caller must close the latch.
//
// The latch stops permanently if its client stops or the server rejects one of its
// requests; see [LeaderLatch.Done]. Use [JoinElection] for a latch that recovers from
// both.
func NewLeaderLatch(c *zk.Client, path string, opts ...Option) *LeaderLatch {
	l := &LeaderLatch{elected: make(chan struct{})}
	b := newBase(c, path, opts)
	go l.task.prepare(context.Background(), func(ctx context.Context) error { return l.stand(ctx, b) })()
	return l
}

// JoinElection is like [NewLeaderLatch], but the latch rejoins the election in each new
// session and after any error. JoinElection blocks until the candidate has joined, not
// until it is elected. After it returns, ctx has no effect.
func JoinElection(ctx context.Context, conn *Connector, path string, opts ...Option) (*LeaderLatch, error) {
	l := &LeaderLatch{elected: make(chan struct{})}
	err := l.task.start(ctx, conn, func(ctx context.Context, c *zk.Client) error { return l.stand(ctx, newBase(c, path, opts)) })
	if err != nil {
		return nil, err
	}
	return l, nil
}

func (l *LeaderLatch) stand(ctx context.Context, b base) error {
	b.joined = l.task.started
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

// IsLeader reports whether the latch is currently the leader.
func (l *LeaderLatch) IsLeader() bool {
	h, _ := l.current()
	return h != nil
}

// Await blocks until the latch is the leader or ctx is done. The caller need not release
// the returned Hold, but may do so to resign and rejoin the election. If the latch stops,
// Await returns the error from [LeaderLatch.Err].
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

// Err returns the error that is keeping the latch out of the election, or nil. After
// Close it returns context.Canceled, or [zk.ErrClosed] if the latch was created by
// [JoinElection].
func (l *LeaderLatch) Err() error { return l.task.lastErr() }

// Done returns a channel that is closed when the latch has stopped. Err then says why.
func (l *LeaderLatch) Done() <-chan struct{} { return l.task.done }

// Close leaves the election, resigning if the latch is the leader. If the client is
// disconnected, the candidate's znode is deleted later, in the background.
func (l *LeaderLatch) Close() { l.task.stop() }
