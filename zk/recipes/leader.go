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
// is done, the client stops, or lead fails before its context has ended. Its error
// is never nil.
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
	defer func() { err = cmp.Or(err, h.Release(ctx)) }()
	defer context.AfterFunc(ctx, func() { h.cancel(context.Cause(ctx)) })()
	if err := lead(h.Context(), h); h.Context().Err() == nil {
		return err
	}
	return nil
}

// A LeaderLatch is a candidate that stands in the background until it is closed.
// It is Curator's LeaderLatch or kazoo's Election. It is safe for concurrent use.
//
// The latch gives up a leadership as soon as it may be lost, and stands again. Use
// a [LeaderSelector] if the next leader should wait for your work to stop.
type LeaderLatch struct {
	stop context.CancelFunc
	done chan struct{} // closed when the latch has stopped
	err  error         // why; set before done is closed

	mu      sync.Mutex
	hold    *Hold         // the latest leadership, or nil
	elected chan struct{} // closed at the next leadership
}

// NewLeaderLatch joins the election at path. [WithID] names the candidate. The
// caller must close the latch.
func NewLeaderLatch(c *zk.Client, path string, opts ...Option) *LeaderLatch {
	ctx, stop := context.WithCancel(context.Background())
	l := &LeaderLatch{stop: stop, done: make(chan struct{}), elected: make(chan struct{})}
	selector := LeaderSelector{&Lock{[]base{newBase(c, path, opts)}, contender.Latch}}
	go func() {
		defer close(l.done)
		l.err = selector.Run(ctx, l.lead)
	}()
	return l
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
// do so to step down and stand again. After Close the error is context.Canceled.
func (l *LeaderLatch) Await(ctx context.Context) (*Hold, error) {
	for {
		h, elected := l.current()
		if h != nil {
			return h, nil
		}
		select {
		case <-elected:
		case <-l.done:
			return nil, l.err
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// Close leaves the election. Without a connection, the znode is deleted later.
func (l *LeaderLatch) Close() {
	l.stop()
	<-l.done
}

// Contenders returns the ids of the callers in the election or the lock at path, in
// the order of their arrival. The first one leads, or holds the lock.
func Contenders(ctx context.Context, c *zk.Client, path string) ([]string, error) {
	b := newBase(c, path, nil)
	names, err := b.children(ctx, path)
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, one := range contender.Line(names) {
		var id []byte
		err := retry(ctx, func() (err error) {
			id, _, err = c.Get(ctx, b.child(one.Name))
			return err
		})
		if err == nil {
			ids = append(ids, string(id))
		} else if !errors.Is(err, zk.ErrNoNode) {
			return nil, err
		}
	}
	return ids, nil
}
