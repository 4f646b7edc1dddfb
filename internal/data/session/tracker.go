// SPDX-License-Identifier: Apache-2.0

package session

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
)

// Tracker knows the sessions of a server and when each expires: at the end of
// the tick in which its timeout passes after its last touch, so between timeout
// and timeout + tick after it (docs/protocol/sessions.md#expiry). Pause postpones that.
//
// Sessions wait in buckets, one for each tick. A touch only stores the new deadline, and
// the session moves when its bucket is due. So a touch takes no lock, and Expire visits
// each session about once per timeout.
type Tracker struct {
	tick  int64        // ms
	count atomic.Int64 // len(byID), for readers without the lock

	mu       sync.RWMutex
	byID     map[int64]*Session
	buckets  map[int64]*Session // from a deadline to the first of a ring of sessions
	byHost   map[string]*Host   // see hosts.go
	pausedAt int64              // ms, of the last call of Pause
}

// Session is one session of a Tracker.
type Session struct {
	id        int64
	tracker   *Tracker
	deadline  atomic.Int64 // ms, the end of a tick
	extension atomic.Int64 // ms that pauses have added to deadline; changed under tracker.mu
	bucket    atomic.Int64 // its key in buckets, or nowhere; changed under tracker.mu
	owner     atomic.Pointer[any]
	timeout   int32 // ms
	closing   atomic.Bool
	scope     atomic.Int32 // scope.go

	// Wrote is the zxid of the session's last write. The lock that orders its writes guards
	// it.
	Wrote int64

	// Adrift is set while a write of a closed connection may be on its way to the leader.
	Adrift atomic.Bool

	// Refused says why a limit of this server last closed a connection of the session.
	Refused atomic.Value

	contact atomic.Pointer[any] // see Contact
	server  atomic.Int64        // see Server; the complement of its id, so that 0 means none

	host       string   // see SetHost; guarded by tracker.mu
	prev, next *Session // in the bucket's ring; guarded by tracker.mu
}

// nowhere marks a session that is in no bucket.
const nowhere = math.MinInt64

// NewTracker returns a Tracker without sessions. tickMs is the server's
// tickTime in milliseconds.
func NewTracker(tickMs int64) *Tracker {
	return &Tracker{tick: max(tickMs, 1), byID: map[int64]*Session{}, buckets: map[int64]*Session{},
		byHost: map[string]*Host{}}
}

// end is the end of the tick in which ms lies.
func (t *Tracker) end(ms int64) int64 { return (ms/t.tick + 1) * t.tick }

// Add tracks a session from now on and returns it. A session that is tracked
// already is touched, is global from now on, and keeps the timeout it was first
// added with.
func (t *Tracker) Add(id int64, timeoutMs int32, now int64) *Session {
	s := t.add(id, timeoutMs, now)
	s.scope.Store(global)
	return s
}

func (t *Tracker) add(id int64, timeoutMs int32, now int64) *Session {
	t.mu.Lock()
	s := t.byID[id]
	if s == nil {
		s = &Session{id: id, tracker: t, timeout: timeoutMs}
		s.deadline.Store(t.end(now + int64(timeoutMs)))
		s.bucket.Store(nowhere)
		t.byID[id] = s
		t.count.Add(1)
		t.place(s)
		t.mu.Unlock()
		return s
	}
	t.mu.Unlock()
	s.Touch(now, timeoutMs)
	return s
}

// Get returns the session, closing or not, or nil.
func (t *Tracker) Get(id int64) *Session {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.byID[id]
}

// Remove forgets a closed session.
func (t *Tracker) Remove(id int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if s := t.byID[id]; s != nil {
		t.forget(s)
		t.unlink(s)
	}
}

func (t *Tracker) forget(s *Session) {
	delete(t.byID, s.id)
	t.count.Add(-1)
	t.setHost(s, "")
}

// Reset makes known (timeouts in ms) the set of global sessions, and returns those that
// it removes. Local sessions stay. Every session that stays keeps its owner, gets its
// full timeout, and is no longer closing. Its Wrote is cleared.
func (t *Tracker) Reset(known map[int64]int32, now int64) (gone []*Session) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, s := range t.byID {
		s.extension.Store(0)
		if _, ok := known[id]; ok {
			continue
		}
		t.unlink(s)
		switch s.scope.Load() {
		case global:
			t.forget(s)
			gone = append(gone, s)
		case local, rising:
			s.Wrote = 0
			s.closing.Store(false) // a leader may have expired it during its upgrade
			s.deadline.Store(t.end(now + int64(s.timeout)))
			t.place(s)
		}
	}
	for id, ms := range known {
		s := t.byID[id]
		if s == nil {
			s = &Session{id: id, tracker: t, timeout: ms}
			s.bucket.Store(nowhere)
			t.byID[id] = s
			t.count.Add(1)
		}
		t.unlink(s)
		s.scope.Store(global)
		s.Wrote = 0
		s.closing.Store(false)
		s.deadline.Store(t.end(now + int64(ms)))
		t.place(s)
	}
	return sorted(gone)
}

// Len is the number of sessions, closing ones included.
func (t *Tracker) Len() int { return int(t.count.Load()) }

// Each visits every session in the order of the ids, closing ones included. No lock is
// held while visit runs.
func (t *Tracker) Each(visit func(*Session)) {
	t.mu.RLock()
	all := slices.AppendSeq(make([]*Session, 0, len(t.byID)), maps.Values(t.byID))
	t.mu.RUnlock()
	for _, s := range sorted(all) {
		visit(s)
	}
}

// Expire marks the sessions whose deadline has passed as closing, and yields them in the
// order of their ids. It skips those that were already closing. A session stays known
// until Remove. No lock is held while yield runs.
func (t *Tracker) Expire(now int64, yield func(*Session)) {
	for _, s := range t.due(now, func(s *Session) bool { return s.End() || s.SetClosing() }) {
		yield(s)
	}
}

// ExpireLocal is Expire at a server that decides the end of local sessions
// only. Others whose deadline has come wait for Reset.
func (t *Tracker) ExpireLocal(now int64, yield func(*Session)) {
	for _, s := range t.due(now, (*Session).End) {
		yield(s)
	}
}

// due calls end for each session whose deadline has passed, and returns those for which
// it reports true. It holds the lock throughout: a session that was marked after a
// Reset, for a deadline before it, would stay closing for ever.
func (t *Tracker) due(now int64, end func(*Session) bool) (due []*Session) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for at, first := range t.buckets {
		if at > now {
			continue
		}
		// The ring is emptied from its front; a session touched since goes into
		// a bucket later than now, and so not into this one.
		for s := first; s != nil; s = t.buckets[at] {
			t.unlink(s)
			if s.Deadline() > now {
				t.place(s)
			} else if end(s) {
				due = append(due, s)
			}
		}
	}
	return sorted(due)
}

// sorted sorts sessions by id, so that the order of a map never reaches the caller.
func sorted(list []*Session) []*Session {
	slices.SortFunc(list, func(a, b *Session) int { return cmp.Compare(a.id, b.id) })
	return list
}

// Next is when Expire must be called next, after a call at now: at the end of the current tick,
// or at an earlier deadline that a pause has left between two ticks.
func (t *Tracker) Next(now int64) (at int64) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	at = t.end(now)
	for deadline := range t.buckets {
		if deadline > now {
			at = min(at, deadline)
		}
	}
	return at
}

// place puts a session that is nowhere into the bucket of its deadline.
func (t *Tracker) place(s *Session) {
	end := s.Deadline()
	for {
		s.bucket.Store(end)
		// A touch stores the deadline, then looks at the bucket; here it is the
		// other way round, so one of the two sees an earlier deadline.
		again := s.Deadline()
		if again >= end {
			break
		}
		end = again
	}
	first := t.buckets[end]
	if first == nil {
		s.prev, s.next = s, s
		t.buckets[end] = s
		return
	}
	s.prev, s.next = first.prev, first
	s.prev.next, first.prev = s, s
}

// unlink takes a session out of its bucket, if it is in one.
func (t *Tracker) unlink(s *Session) {
	end := s.bucket.Load()
	if end == nowhere {
		return
	}
	switch {
	case s.next == s:
		delete(t.buckets, end)
	case t.buckets[end] == s:
		t.buckets[end] = s.next
		fallthrough
	default:
		s.prev.next, s.next.prev = s.next, s.prev
	}
	s.prev, s.next = nil, nil
	s.bucket.Store(nowhere)
}

// hasten moves a session whose deadline is before its bucket.
func (t *Tracker) hasten(s *Session) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.moveForward(s)
}

// moveForward is hasten for a caller that holds mu.
func (t *Tracker) moveForward(s *Session) {
	if at := s.bucket.Load(); at != nowhere && s.Deadline() < at {
		t.unlink(s)
		t.place(s)
	}
}

// Touch records activity on a connection with this timeout, which may differ from the
// session's first. It takes a lock only if a shorter timeout moves the deadline forward, and
// once after a pause.
func (s *Session) Touch(now int64, timeoutMs int32) {
	end := s.tracker.end(now + int64(timeoutMs))
	if s.deadline.Load() != end { // most touches are in the tick of the one before
		s.deadline.Store(end)
	}
	if end < s.bucket.Load() {
		s.tracker.hasten(s)
	}
	s.endExtension(now)
}

// Prolong is like Touch, but a shorter timeout does not make the deadline earlier.
func (s *Session) Prolong(now int64, timeoutMs int32) {
	s.extendTo(s.tracker.end(now + int64(timeoutMs)))
	s.endExtension(now)
}

func (s *Session) extendTo(end int64) {
	for at := s.deadline.Load(); at < end && !s.deadline.CompareAndSwap(at, end); {
		at = s.deadline.Load()
	}
}

// Age makes the deadline earlier by ms.
func (s *Session) Age(ms int64) {
	s.deadline.Add(-ms)
	s.tracker.hasten(s)
}

// ID is the session's number.
func (s *Session) ID() int64 { return s.id }

// Timeout is the one the session was added with, in milliseconds.
func (s *Session) Timeout() int32 { return s.timeout }

// Deadline is when the session expires unless it is touched before.
func (s *Session) Deadline() (at int64) { return s.deadline.Load() + s.extension.Load() }

// Closing reports whether the end of the session is decided.
func (s *Session) Closing() bool { return s.closing.Load() }

// SetClosing decides the end of the session; it reports whether that is new.
func (s *Session) SetClosing() bool { return s.closing.CompareAndSwap(false, true) }

// Owner is what the session is attached to, a connection or a server, or nil.
func (s *Session) Owner() any {
	if p := s.owner.Load(); p != nil {
		return *p
	}
	return nil
}

// SetOwner attaches the session; nil detaches it.
func (s *Session) SetOwner(owner any) {
	if owner == nil {
		s.owner.Store(nil)
		return
	}
	s.owner.Store(&owner)
}

// Claim attaches the session to owner if it has none. It reports whether the session now
// belongs to owner.
func (s *Session) Claim(owner any) bool {
	for {
		p := s.owner.Load()
		if p != nil {
			return *p == owner
		}
		mine := owner // a copy that may escape, so that the common case does not allocate
		if s.owner.CompareAndSwap(nil, &mine) {
			return true
		}
	}
}

// Release detaches the session from owner, unless it has moved on to another;
// it reports whether it did.
func (s *Session) Release(owner any) bool {
	p := s.owner.Load()
	return p != nil && *p == owner && s.owner.CompareAndSwap(p, nil)
}
