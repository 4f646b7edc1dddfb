// SPDX-License-Identifier: Apache-2.0

// Package digestcheck decides whose tree wins when the digests of an ensemble's members disagree
// (docs/internals/decisions/0018-the-leaders-tree-wins-unless-a-voter-objects.md).
//
// The leader's tree wins, unless a voter objects. A voter objects if its tree has agreed with a
// leader's before, and differs now. The voters then decide between the leader and that voter.
//
// The package is pure: it takes the time and the members from its caller, and returns decisions.
package digestcheck

import (
	"math"
	"time"

	"paddock/proto"
)

// Never is a time that does not come.
const Never = time.Duration(math.MaxInt64)

// Options are the settings of a Check.
type Options struct {
	Self int64
	// Tick is the longest time between two questions of a server whose tree is in doubt.
	Tick time.Duration
	// Patience bounds the wait for a silent voter, and the wait for a better candidate.
	Patience time.Duration
	// Remote returns the record of another voter.
	Remote func(sid int64) *Remote
}

// Remote is what a Check remembers about another voter.
type Remote struct {
	status  Status
	heard   bool
	heardAt time.Duration

	behind, empty bool // see Check.HeardOlderData
}

// Check is one server's part in the decision. A server that differs goes on logging and
// acknowledging, so a false alarm costs no quorum.
//
// Invariants:
//   - A server that objects gives up its tree only if no quorum can have that tree, and never on
//     the leader's word alone. So a leader that went wrong does not spread its tree.
//   - A leader steps down only for a server that objects, or if its tree lacks the digest that it has
//     predicted itself. A deposed leader no longer objects, so the elections end, and the last leader's tree wins.
type Check struct {
	opt    Options
	status Status

	agreed  bool // the tree has been that of a leader since it came from another program
	stands  bool // the server is a candidate although its tree is in doubt
	owesAll bool // the voters last heard that the tree is in doubt

	copying bool  // the server has left its role to get a tree
	source  int64 // the leader whose tree that is

	comparedAt time.Duration // the first comparison in this role, or Never
	electionAt time.Duration // the first vote of a looking voter since the last role, or Never
	busyUntil  time.Duration // until then, another voter's difference may need a decision

	askAt, askEvery time.Duration
}

// New returns the check of a server that starts with the note saved. native says that the server's
// data was last served in an ensemble of paddocks. Such a tree has agreed before, so a restart does
// not turn a difference that arose in service into one that was brought along.
func New(opt Options, saved Status, native bool) *Check {
	return &Check{
		opt:        opt,
		status:     saved,
		agreed:     native && !saved.BroughtAlong,
		comparedAt: Never,
		electionAt: Never,
	}
}

// Status returns what this server knows of its tree.
func (c *Check) Status() Status { return c.status }

// Status returns the last word of the voter.
func (r *Remote) Status() Status { return r.status }

// MayLead reports whether this server may be a candidate.
func (c *Check) MayLead() bool { return !c.status.InDoubt() || c.stands }

// A Comparison says whether the tree has the digest that the leader of Epoch gives it.
type Comparison struct {
	Epoch   int64
	Zxid    proto.Zxid // -1 if nothing of this leader has been compared, and Differs is older
	Differs bool
}

// Compared records a comparison in the present role. Unless enforced, a difference has no consequences.
func (c *Check) Compared(now time.Duration, got Comparison, enforced bool) {
	known := got.Zxid >= 0
	if known && !got.Differs {
		c.agreed = true
	}
	was := c.status
	next := Status{Epoch: got.Epoch, Zxid: got.Zxid, Copied: was.Copied, Led: was.Led && enforced}
	next.BroughtAlong = !c.agreed && (got.Differs || was.BroughtAlong)
	switch {
	case !got.Differs:
	case !enforced, !known && !was.Differs:
		next.Zxid = -1
	case !known, was.Differs && was.Epoch == got.Epoch:
		// The first difference from a leader counts. A later zxid would void the agreements that
		// the other voters have reported meanwhile.
		next = was
	default:
		next.Differs = true
		next.Outvoted = was.Outvoted
	}
	c.set(next)
	c.copying = false
	c.stands = false
	c.electionAt = Never
	if known {
		c.comparedAt = min(c.comparedAt, now)
	}
}

// LeftRole records that the server does not serve. A comparison with an earlier leader says nothing
// about the next one.
func (c *Check) LeftRole() { c.comparedAt = Never }

// WantsTreeOf reports whether the server has left this leader to get its tree.
func (c *Check) WantsTreeOf(leader int64) bool { return c.copying && c.source == leader }

// SavedTree records that a leader's tree is on disk. A copy counts from then on, even if that leader
// is lost before the first comparison.
func (c *Check) SavedTree() {
	if !c.copying {
		return
	}
	c.copying = false
	// A difference that was brought along says nothing about this server's hardware. If the copy
	// differs too, that difference counts, so the copies end.
	c.agreed = true
	c.set(Status{Copied: !c.status.BroughtAlong, BroughtAlong: c.status.BroughtAlong})
}

// Heard records the status that came with the vote of another voter. looking says that the voter
// has no leader.
func (c *Check) Heard(now time.Duration, voter int64, s Status, looking bool) {
	*c.opt.Remote(voter) = Remote{status: s, heard: true, heardAt: now}
	if s.Differs {
		c.busyUntil = now + c.opt.Patience
	}
	if looking && c.comparedAt == Never {
		c.electionAt = min(c.electionAt, now)
	}
}

// HeardOlderData is called after Heard, if a looking voter proposes older data than this server has. empty says
// that the voter has no data, as when it has lost its disk.
func (c *Check) HeardOlderData(voter int64, empty bool) {
	r := c.opt.Remote(voter)
	r.behind, r.empty = true, empty
}

// Answers reports whether this server owes a new comparison to another whose status is s. A voter
// in doubt sends its status to all voters anyway, and two such voters would answer each other for ever.
func (c *Check) Answers(s Status, fromVoter bool) bool {
	return s.InDoubt() && (!c.status.InDoubt() || !fromVoter)
}

func (c *Check) set(s Status) {
	if s.Differs != c.status.Differs || s.Epoch != c.status.Epoch {
		c.askAt = 0
		c.askEvery = 0
	}
	if s.InDoubt() {
		c.owesAll = true
	}
	c.status = s
}
