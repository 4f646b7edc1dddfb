// SPDX-License-Identifier: Apache-2.0

package visible

import (
	"context"
	"sync"

	"paddock/internal/ops/history/past"
	"paddock/proto"
)

// A Follower reads the logs as they grow, once for all its subscriptions, and waits for none of them.
// One goroutine calls Advance and Prepare. The other methods are safe for concurrent use.
type Follower struct {
	ctx   context.Context
	files *past.Files
	tail  *past.Tail
	acls  *past.ACLs

	mu       sync.Mutex
	inboxes  inboxes
	recent   recent
	at       proto.Zxid    // the inboxes have the changes up to it
	advanced chan struct{} // closed at the end of an Advance; nil if nobody waits for that
}

// Follow returns a follower of the changes after a transaction. It owns files, and ends with ctx.
// Advance it to since and call Prepare before any other use.
func Follow(ctx context.Context, files *past.Files, since proto.Zxid) *Follower {
	tail := files.Tail(ctx, since)
	return &Follower{ctx: ctx, files: files, tail: tail, inboxes: inboxes{}, recent: recent{after: since}, at: since}
}

// Prepare reads the ACLs that the znodes have at the start.
func (f *Follower) Prepare() (err error) {
	f.acls, err = f.files.ACLs(f.ctx, f.tail.Zxid())
	return err
}

// Advance passes on the changes up to z, which a server has reported as committed. After
// past.ErrBehind the caller may try again. After any other error the Follower is useless.
func (f *Follower) Advance(z proto.Zxid) error {
	err := f.tail.Advance(z, func(changes []past.Change) error {
		f.mu.Lock()
		defer f.mu.Unlock()
		for _, c := range changes {
			r := newRecord(f.acls, c)
			f.recent.add(r)
			for _, in := range f.inboxes.matching(c.Path) {
				in.add(r)
			}
		}
		f.at = max(f.at, f.tail.Zxid())
		return nil
	})
	if err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.at = max(f.at, z)
	if f.advanced != nil {
		close(f.advanced)
		f.advanced = nil
	}
	return nil
}

// Reached reports whether the Follower has read z. If not, ask again when the channel is closed.
func (f *Follower) Reached(z proto.Zxid) (reached bool, advanced <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.at >= z {
		return true, nil
	}
	if f.advanced == nil {
		f.advanced = make(chan struct{})
	}
	return false, f.advanced
}

// A Subscription collects the changes in a Scope.
type Subscription struct {
	follower *Follower
	inbox    *inbox
}

// Subscribe begins to collect the changes that the Follower has not read yet. The caller must call Close.
func (f *Follower) Subscribe(scope *Scope) *Subscription {
	s := &Subscription{f, &inbox{Scope: scope, wake: make(chan struct{}, 1)}}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.inboxes.add(s.inbox)
	return s
}

// Changed receives when Take has new changes.
func (s *Subscription) Changed() <-chan struct{} { return s.inbox.wake }

// Take returns the changes since the last call. After a Batch that is Cut, some are missing before the next one.
func (s *Subscription) Take() Batch {
	s.follower.mu.Lock()
	defer s.follower.mu.Unlock()
	b := s.inbox.Batch
	if !b.Cut {
		b.UpTo = s.follower.at
	}
	s.inbox.Batch, s.inbox.size = Batch{}, 0
	return b
}

// Close ends the subscription.
func (s *Subscription) Close() {
	s.follower.mu.Lock()
	defer s.follower.mu.Unlock()
	s.follower.inboxes.remove(s.inbox)
}
