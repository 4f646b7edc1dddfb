// SPDX-License-Identifier: Apache-2.0

package digestcheck

import "slices"

// A tally counts the voters' comparisons with the present leader.
type tally struct {
	check *Check
	in    Situation
}

// status returns the last word of a voter. Nothing is known against a voter that has not been heard.
func (t tally) status(sid int64) Status {
	if sid == t.check.opt.Self {
		return t.check.status
	}
	return t.check.opt.Remote(sid).status
}

// agrees reports whether a voter had the leader's tree where this server last compared its own, or
// later. An earlier agreement may be from before the leader went wrong.
func (t tally) agrees(sid int64) bool {
	s := t.status(sid)
	return s.Epoch == t.in.Epoch && !s.Differs && s.Zxid >= t.check.status.Zxid
}

// sharesTree reports whether both this server and a voter have agreed with the leader.
func (t tally) sharesTree(sid int64) bool {
	s := t.status(sid)
	return !t.check.status.Differs && s.Epoch == t.in.Epoch && !s.Differs && s.Zxid >= 0
}

// differs reports whether a voter differs from the leader. Such a voter repeats its status, so an
// old report is from a voter that has gone or has copied the tree.
func (t tally) differs(sid int64) bool {
	s := t.status(sid)
	recent := sid == t.check.opt.Self || t.in.Now < t.check.opt.Remote(sid).heardAt+t.check.opt.Patience
	return s.Epoch == t.in.Epoch && s.Differs && recent
}

func (t tally) objects(sid int64) bool { return t.differs(sid) && t.status(sid).claim() == objects }

// deposesLeader reports whether this server leads a quorum that differs from it, and in which a
// voter objects. Voters that only brought their trees along depose nobody: they may all have built
// the same wrong tree from a forked log.
func (t tally) deposesLeader() bool {
	own := t.check.status
	// A leader whose predictions do not fit its own tree either may have a defect that every leader
	// has. It serves for some time first, or one election would follow another.
	tooSoon := own.Differs && t.in.Now < t.check.comparedAt+t.check.opt.Patience
	// A leader in doubt does not move its zxid on. A sound one must have compared as far as the voter.
	against := func(sid int64) bool {
		compared := own.Differs || t.status(sid).Zxid <= own.Zxid
		return sid != t.in.Leader && t.differs(sid) && compared
	}
	if !t.in.MayStepDown || tooSoon || !t.in.Members.Quorum(against) {
		return false
	}
	followerObjects := func(sid int64) bool { return sid != t.in.Leader && t.objects(sid) }
	return slices.ContainsFunc(t.in.Members.Voters(), followerObjects)
}

// leadersTreeWins reports whether this server, which differs, must give up its tree.
func (t tally) leadersTreeWins() bool {
	leads := t.in.Leader == t.check.opt.Self
	if !leads && !t.agrees(t.in.Leader) {
		return false
	}
	return t.isOutnumbered() || (!leads && t.isUnopposed())
}

// isOutnumbered reports whether a quorum has the leader's tree. It is also enough that no quorum can
// have another tree, if a second voter confirms the leader's.
func (t tally) isOutnumbered() bool {
	members := t.in.Members
	mayDiffer := func(sid int64) bool { return !t.agrees(sid) }
	agreeing := slices.DeleteFunc(members.Voters(), mayDiffer)
	return members.Quorum(t.agrees) || (len(agreeing) >= 2 && !members.Quorum(mayDiffer))
}

// isUnopposed reports whether neither this server nor any voter objects, and this server's turn has come.
func (t tally) isUnopposed() bool {
	voters := t.in.Members.Voters()
	if t.check.status.claim() == objects || slices.ContainsFunc(voters, t.objects) {
		return false
	}
	return !slices.ContainsFunc(voters, t.isAwaited) || t.in.Now >= t.check.comparedAt+t.check.opt.Patience
}

// isAwaited reports whether an unopposed copy waits for a voter. A silent voter may still object, and
// an earlier copy would count as a vote for a wrong leader. Voters that differ copy in the order of
// their ids, since the leader would lose its quorum if all left at once.
func (t tally) isAwaited(sid int64) bool {
	if t.differs(sid) {
		return sid < t.check.opt.Self && !t.status(sid).Out()
	}
	return !t.agrees(sid)
}
