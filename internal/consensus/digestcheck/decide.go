// SPDX-License-Identifier: Apache-2.0

package digestcheck

import (
	"slices"
	"time"

	"paddock/internal/consensus/quorum"
)

// Situation is where a server stands in its ensemble.
type Situation struct {
	Now     time.Duration
	Members *quorum.Config // the committed ones

	Looking bool // the server has no leader

	Serving bool  // the server leads or learns in broadcast; the fields below need this
	Epoch   int64 // of the leader
	Leader  int64
	// MayStepDown says that this server leads, that its followers are a quorum without it, and that
	// differences have consequences.
	MayStepDown bool
}

// An Action is what the caller of Decide must do.
type Action int

const (
	Wait     Action = iota
	Tell            // send the status to all voters; they answer if the tree is in doubt
	Resync          // leave the leader, and ask it for its tree
	StepDown        // give up the lead
	Stand           // begin the election again, as a candidate
)

// firstAsk is the time after which a server in doubt repeats its question. It doubles up to a tick.
const firstAsk = 10 * time.Millisecond

// Idle reports whether Decide has nothing to do, as in every healthy ensemble.
func (c *Check) Idle(now time.Duration) bool {
	return !c.status.InDoubt() && !c.owesAll && now >= c.busyUntil
}

// Decide returns what to do now, and when to call again unless something happens before.
func (c *Check) Decide(in Situation) (_ Action, wake time.Duration) {
	if in.Looking {
		return c.decideCandidacy(in)
	}
	c.electionAt = Never
	if !in.Serving || c.comparedAt == Never || c.status.Epoch != in.Epoch {
		return Wait, Never
	}
	t := tally{c, in}
	if t.deposesLeader() {
		c.set(Status{Epoch: in.Epoch, Zxid: c.status.Zxid, Differs: true, Led: true, Copied: c.status.Copied})
		return StepDown, in.Now
	}
	if c.status.Differs && t.leadersTreeWins() {
		c.status.Outvoted = true
		if in.Leader == c.opt.Self {
			// The tree is not even what this leader has predicted, and the followers have that.
			return StepDown, in.Now
		}
		if !c.status.Out() {
			c.copying = true
			c.source = in.Leader
			return Resync, Never
		}
	}
	if c.status.Led && in.Members.Quorum(t.sharesTree) {
		c.status.Led = false
	}
	return c.decideTelling(in.Now)
}

// decideTelling repeats the status while the tree is in doubt, since votes get lost. It also tells
// the end of the doubt, or the leader would go on counting this server against itself.
func (c *Check) decideTelling(now time.Duration) (_ Action, wake time.Duration) {
	switch {
	case !c.owesAll && !c.status.InDoubt():
		return Wait, Never
	case !c.status.InDoubt():
		c.owesAll = false
		return Tell, Never
	case now < c.askAt:
		return Wait, c.askAt
	}
	c.askEvery = min(max(2*c.askEvery, firstAsk), c.opt.Tick)
	c.askAt = now + c.askEvery
	return Tell, c.askAt
}

// decideCandidacy lets a server in doubt stand for leader if the voters with a better claim are no
// quorum. Otherwise those voters can elect a leader without it, and a wrong tree must not lead.
func (c *Check) decideCandidacy(in Situation) (_ Action, wake time.Duration) {
	t := tally{c, in}
	own := c.status.claim()
	better := func(sid int64) bool { return t.status(sid).claim() > own }
	// A tree that was brought along is as likely right as any. One that has gone wrong in service would reach
	// the empty voter, and the two would then outvote the only right tree.
	isNeeded := !in.Members.Quorum(better) || (c.status.BroughtAlong && c.isOnlyCandidate(better, in.Members))
	if c.MayLead() || !in.Members.IsVoter(c.opt.Self) || !isNeeded {
		return Wait, Never
	}
	// A healthy voter either can win the election, or is merely behind. If it followed this server instead,
	// it would give up the only complete tree.
	healthy := func(sid int64) bool {
		return t.status(sid).claim() == sound && c.opt.Remote(sid).heard && !c.opt.Remote(sid).empty
	}
	if c.status.SuspectsGap() && slices.ContainsFunc(in.Members.Voters(), healthy) {
		return Wait, Never
	}
	// The servers that have deposed a leader elect the next one at once. Any other server leaves the
	// better candidates time to win, and stands only if it is needed, as when it has the latest transactions.
	differed := func(sid int64) bool { return t.status(sid).Differs && t.status(sid).Epoch == c.status.Epoch }
	deposed := own == objects && in.Members.Quorum(differed)
	switch {
	case deposed:
	case c.electionAt == Never:
		return Wait, Never
	case in.Now < c.electionAt+c.opt.Patience:
		return Wait, c.electionAt + c.opt.Patience
	}
	c.stands = true
	return Stand, Never
}

// isOnlyCandidate reports whether no voter with a better claim can win. Neither an empty voter nor this server votes
// for a candidate that lacks this server's latest transactions.
func (c *Check) isOnlyCandidate(better func(sid int64) bool, members *quorum.Config) bool {
	canVote := func(sid int64) bool { return better(sid) && !c.opt.Remote(sid).empty }
	mayHaveAsMuch := func(sid int64) bool { return better(sid) && !c.opt.Remote(sid).behind }
	return !members.Quorum(canVote) && !slices.ContainsFunc(members.Voters(), mayHaveAsMuch)
}
