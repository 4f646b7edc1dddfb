// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"

	"paddock/proto"
)

// describe adds the state of the members to s.
func (m *managedMembers) describe(s *LineageStatus) {
	if m == nil {
		return
	}
	s.MembersMayMove = m.Moves()
	s.MembersWait = m.waits
	switch m.p.role {
	case proto.Looking:
		m.describeElection(s)
	case proto.Leading:
		m.describeReconfigBlockers(s)
	}
}

// describeElection adds to s what keeps this server from finding a leader, or from starting a recovery.
func (m *managedMembers) describeElection(s *LineageStatus) {
	p := m.p
	s.Empty = m.isEmpty()
	s.RestoreDue = m.RestoreDue()
	if s.Empty {
		m.describeOtherData(s)
	} else if s.MembersWait == "" {
		s.MembersWait = m.explainEmptyVoters()
	}
	own := p.position()
	isLeftOut := func(id int64) bool { return m.LeavesOut(id, own) && !p.election.lost[id] }
	if i := slices.IndexFunc(p.election.voters, isLeftOut); i >= 0 {
		s.LeftOut = p.election.voters[i]
	}
}

// describeReconfigBlockers adds to s the servers of this leader that could not take part in a reconfig.
func (m *managedMembers) describeReconfigBlockers(s *LineageStatus) {
	p := m.p
	for _, f := range p.lead.learners {
		if f.stage == isNew || f.sid < 0 {
			continue
		}
		if p.committedConfig.IsVoter(f.sid) && m.Unmanaged(f.sid) {
			s.Fixed = max(s.Fixed, f.sid)
		}
		if m.NoDowngradeGuard(f.sid) {
			s.NoDowngradeGuard = max(s.NoDowngradeGuard, f.sid)
		}
	}
	if m.NoDowngradeGuard(p.sid) {
		s.NoDowngradeGuard = p.sid
	}
}

// describeOtherData adds to s what an empty server knows of the other voters' data.
func (m *managedMembers) describeOtherData(s *LineageStatus) {
	served, unresponsive := m.OtherData(m.p.committedConfig, m.p.election.voters)
	if len(served) > 0 {
		s.HasData = served[0]
	}
	if len(unresponsive) > 0 {
		s.MayHaveData = unresponsive[0]
	}
}

// explainEmptyVoters returns the reason and the fix if too many voters have lost their data for a quorum, or "".
func (m *managedMembers) explainEmptyVoters() string {
	p := m.p
	mayVote := func(id int64) bool { return id == p.sid || p.election.lost[id] || !m.WaitsForData(id) }
	if p.descent.isSeed() || p.committedConfig.Quorum(mayVote) {
		return ""
	}
	return "too many voters have no data, so they do not vote (no quorum). If their volumes are permanently lost, " +
		`back up each server that has data, and run "paddock container recover" on one of them`
}
