// SPDX-License-Identifier: Apache-2.0

package managed

import (
	"slices"

	"paddock/internal/consensus/quorum"
)

// FirstVersion returns the version that a leader gives its list as it begins an epoch, or 0 if the list
// must stay without one. The list then goes to a quorum's disks before the first write. Otherwise
// servers that restart with an edited list could form a second quorum.
//
// The version lies between the zxids of the last epoch and those of the new one. The epoch's own zxid
// would not do: managed servers ignore that version, since a leader with a fixed list gives it too.
func (m *Members) FirstVersion(list *quorum.Config, epoch int64, newEnsemble bool) int64 {
	if !m.mayVersion(list, newEnsemble) {
		return 0
	}
	return epoch<<32 - 1
}

// mayVersion reports whether every voter can take list as a membership with a version. Apache's
// server may start its election again whenever it hears of one. In an ensemble that has served
// before, a voter that has said nothing may be such a server.
func (m *Members) mayVersion(list *quorum.Config, newEnsemble bool) bool {
	for _, id := range list.Voters() {
		if id == m.self {
			continue
		}
		r := m.remote(id)
		mayBeUnmanaged := r.kind == isUnmanaged || (r.kind == isUnknown && !newEnsemble)
		wouldStop := r.status.NoDowngradeGuard && r.status.Roles != list.Roles()
		if mayBeUnmanaged || wouldStop {
			return false
		}
	}
	return true
}

// Propose returns the membership that a serving leader should propose, or nil. The result has the
// version that it replaces. follows says which servers are up to date, and includes the leader.
//
// A membership without a version gets one first, by a reconfig that changes no member. After that
// the leader takes a step towards its list if all following voters have that list, one of them has
// yet to reach it, and a quorum supports the step.
func (m *Members) Propose(committed *quorum.Config, follows func(sid int64) bool) *quorum.Config {
	if committed.Version == 0 {
		if m.mayVersion(committed, false) {
			return committed
		}
		return nil
	}
	m.joinPendingQuorum(committed, follows)
	if !m.Moves() {
		return nil
	}
	voters := committed.Voters()
	objects := func(id int64) bool { return follows(id) && !m.hasSameList(id) }
	asks := func(id int64) bool { return follows(id) && m.isPending(id) }
	if slices.ContainsFunc(voters, objects) || !slices.ContainsFunc(voters, asks) || !committed.Quorum(m.supports) {
		return nil
	}
	// A server that its own list lacks could not restart to vote, if the reconfig were interrupted.
	mayJoin := func(id int64) bool { return follows(id) && !m.isUnlisted(id) }
	return committed.Toward(m.List(), mayJoin)
}

// joinPendingQuorum makes this leader support its list again if a quorum calls that list pending,
// beside the present membership. The leader was down while the others had another list, so it has
// not noticed that the list is new.
func (m *Members) joinPendingQuorum(committed *quorum.Config, follows func(sid int64) bool) {
	urges := func(id int64) bool {
		return id != m.self && follows(id) && m.hasSameList(id) && m.remote(id).pendingSince == committed.Version
	}
	if !m.Moves() && committed.Quorum(urges) {
		m.opt.DesiredMembers.Returned = true
	}
}

func (m *Members) hasSameList(sid int64) bool {
	return sid == m.self || m.remote(sid).status.Roles == m.List().Roles()
}

func (m *Members) isUnlisted(sid int64) bool { return sid != m.self && m.remote(sid).status.Unlisted }

func (m *Members) isPending(sid int64) bool {
	if sid == m.self {
		return m.opt.DesiredMembers.Pending
	}
	return m.remote(sid).status.Pending
}

// supports reports whether a voter counts for a step towards the list.
func (m *Members) supports(sid int64) bool {
	if sid == m.self {
		return m.Moves()
	}
	r := m.remote(sid)
	return r.status.Pending || r.status.Returned || r.joined
}
