// SPDX-License-Identifier: Apache-2.0

// Package datalimit decides which growth a server refuses, so that its data fits into its memory
// (docs/internals/decisions/0022-growth-is-refused-before-memory-ends.md).
//
// The package has no state, clock or goroutine. Its callers count the bytes, and ask before they
// add some. They never ask about what is committed.
package datalimit

// Use is the memory that a server's data holds, in bytes. Freed memory does not count, even while it
// is resident: otherwise no delete would end a refusal.
type Use struct{ Tree, Sessions, Watches int64 }

// SessionBytes is what one session counts for.
const SessionBytes = 512

// Total returns the sum of all kinds.
func (u Use) Total() int64 { return u.Tree + u.Sessions + u.Watches }

// A Refusal is the reason for which growth is refused.
type Refusal int

// The reasons. None is the result for growth that may happen.
const (
	None         Refusal = iota
	LargestZnode         // a write below the largest top znode
	AnyZnode             // a write at the limit
	ManyWatches          // a watch of a client that has many
	AnyWatch             // a watch at the limit
	Session              // a new session
	GrowingZnode         // a write below a top znode that has grown much since memory became short
	ManySessions         // a new session of a host that has many
	Refusals             // the number of values
)

var refusalNames = [Refusals]string{"none", "largest_znode", "any_znode", "many_watches", "any_watch", "session", "growing_znode", "many_sessions"}

// String returns the reason's label in the metrics.
func (r Refusal) String() string { return refusalNames[r] }

// The stages, in percent of the limit.
const (
	warnAt  = 80
	LargeAt = 90 // the large are refused

	// No write to the largest top znode may take the use this far. The rest is reserved for the other subtrees.
	largeUpTo = 95
)

// The stages of the sessions, in percent of their share.
const (
	UnusedSessionsAt = 50 // a session ends at once if a rule refuses its first connection
	ManySessionsAt   = 80 // hosts that have many are refused
)

// The shares that other kinds cannot take away, as fractions of the limit.
const (
	watchShare   = 8
	sessionShare = 16

	leastSessions = 5120 // fit into any limit, and 4,096 of them for one host

	// While sessions are short, a host may have this fraction of those that are still free.
	hostShare = 4
)

// The sizes of a client's watches. Long paths count by their bytes.
const (
	manyWatches    = 10_000
	manyWatchBytes = manyWatches * 256
	fewWatchBytes  = 16 << 10
)

// A Policy is the limit in force. The zero value refuses nothing.
type Policy struct {
	Limit    int64 // 0 is off
	WarnFrom int64 // the use from which memory is short; 0 is never

	restoreUpTo int64 // the use up to which clients get back the watches that they had
	shedAbove   int64 // the use above which the process is in danger; 0 is unknown
	inherited   int64 // see Next
}

// Reached reports whether bytes are at least that percentage of the limit.
func (p Policy) Reached(bytes int64, percent int64) bool {
	return p.Limit > 0 && bytes*100 >= p.Limit*percent
}

// Short reports whether the use deserves a warning.
func (p Policy) Short(u Use) bool { return p.WarnFrom > 0 && u.Total() >= p.WarnFrom }

// Tight reports whether Write may refuse more bytes. If not, the caller need not find the largest top znode.
func (p Policy) Tight(u Use, more int64) bool {
	return more > 0 && p.Reached(u.Tree+u.Sessions+more, LargeAt)
}

// A Target is the top znode to which a write adds.
type Target struct {
	Largest bool
	Grown   int64 // bytes, since Tight has last been false
}

// Write judges a write that adds more bytes in sum.
//
// A top znode may grow by no more than it leaves free. So a leak that is spread over several of them, or that
// is not the largest, stops short of the limit too.
//
// Watches do not count. They differ between members, and those of the leader must not stop the
// writes of the whole ensemble.
func (p Policy) Write(u Use, more int64, to Target) Refusal {
	used := u.Tree + u.Sessions
	switch {
	case !p.Tight(u, more):
		return None
	case to.Largest && (p.Reached(used, LargeAt) || p.Reached(used+more, largeUpTo)):
		return LargestZnode
	case used+more > p.Limit:
		return AnyZnode
	case used+more+to.Grown > p.Limit:
		return GrowingZnode
	}
	return None
}

// A Watcher is what one connection watches.
type Watcher struct {
	Watches  int
	Bytes    int64
	Restored int64 // Bytes after its last setWatches
}

// WatchesFit reports whether Watch allows more bytes to any watcher.
func (p Policy) WatchesFit(u Use, more int64) bool {
	withinShare := u.Watches+more <= p.Limit/watchShare/2
	return withinShare || !p.Reached(u.Total()+more, LargeAt)
}

// Watch judges new watches that take more bytes.
func (p Policy) Watch(u Use, more int64, w Watcher) Refusal {
	// A watch fires once, so a client must be able to set again as many as it has brought along.
	usual := w.Bytes+more <= max(w.Restored, fewWatchBytes)
	switch {
	case p.WatchesFit(u, more):
		return None
	case usual:
		return p.Restore(u, more)
	case w.Watches > manyWatches || w.Bytes+more > manyWatchBytes:
		return ManyWatches
	}
	return p.watchUpTo(p.Limit, u, more)
}

// Restore judges a watch of a setWatches. The client has had it before, and relies on it.
func (p Policy) Restore(u Use, more int64) Refusal { return p.watchUpTo(p.restoreUpTo, u, more) }

func (p Policy) watchUpTo(bound int64, u Use, more int64) Refusal {
	withinShare := u.Watches+more <= p.Limit/watchShare
	if p.Limit == 0 || withinShare || u.Total()+more <= bound {
		return None
	}
	return AnyWatch
}

// MostSessions returns how many sessions fit into their share.
func (p Policy) MostSessions() int64 { return max(p.Limit/sessionShare/SessionBytes, leastSessions) }

// SessionsReached reports whether the sessions take at least that percentage of their share.
func (p Policy) SessionsReached(u Use, percent int64) bool {
	return p.Limit > 0 && u.Sessions/SessionBytes*100 >= p.MostSessions()*percent
}

// NewSession judges a new session of a host that has some already. A full tree does not matter, since only a
// client with a session can delete.
//
// The fewer sessions are free, the smaller the hosts that are refused. So a leak on many hosts leaves room too.
func (p Policy) NewSession(u Use, ofHost int) Refusal {
	switch free := p.MostSessions() - u.Sessions/SessionBytes; {
	case !p.SessionsReached(u, ManySessionsAt):
		return None
	case free <= 0:
		return Session
	case int64(ofHost)*hostShare >= free:
		return ManySessions
	}
	return None
}

// Excess returns how many bytes of watches must go, by the end of their connections. Watches may use
// the room that the tree leaves, but the leader lets the tree grow without regard to them.
func (p Policy) Excess(u Use) int64 {
	if p.shedAbove == 0 {
		return 0
	}
	return max(0, min(u.Total()-p.shedAbove, u.Watches-p.Limit/watchShare))
}
