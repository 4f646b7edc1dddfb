// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"fmt"
	"slices"
	"time"

	"paddock/internal/consensus/managed"
	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// Managed is given to a server whose members change only by reconfig, towards the list in its
// configuration (docs/internals/consensus.md#managed-membership).
type Managed = managed.Options

// remoteManaged is a part of remote.
type remoteManaged = managed.Remote

// managedMembers feeds a managed.Members, and carries out its decisions. It is nil without State.Managed.
// The table is in the comment of package managed.
type managedMembers struct {
	*managed.Members
	p      *Peer
	saved  quorum.DesiredMembers // as in the last Out that had them
	warnAt time.Duration         // when to log why the server still has no leader; 0: it does not wait
	waits  string                // why, or ""
	toldIn int64                 // the last epoch in which this follower sent its status to the leader
	toldAt time.Duration         // when it last did so
}

func (p *Peer) initManaged(st State) {
	if st.Managed == nil {
		return
	}
	remote := func(sid int64) *managed.Remote { return &p.remote(sid).managed }
	members := managed.New(*st.Managed, p.sid, p.opt.Rand.Int63(), remote)
	p.managed = &managedMembers{Members: members, p: p, saved: st.Managed.DesiredMembers}
	// A server that has never had a leader's history may have lost one. So it does not vote.
	if p.managed.isEmpty() {
		p.managed.beginAt(untrusted)
	}
}

func (m *managedMembers) isEmpty() bool { return m.p.last <= 0 && m.p.currentEpoch == 0 }

func (m *managedMembers) beginAt(z proto.Zxid) {
	m.p.last = z
	m.p.logged = z
	m.p.durable = z
	m.p.lastCommitted = z
}

// statusFor returns what this server adds to its message for another, or nil.
func (m *managedMembers) statusFor(sid int64) *managed.BootstrapStatus {
	if m == nil {
		return nil
	}
	s := m.StatusFor(sid, managed.Data{Epoch: m.p.currentEpoch, Zxid: m.p.last, Seed: m.p.descent.isSeed()})
	// Advertise an adopted request too, so that the recovery continues if the server that got the command is wiped.
	s.ForceNewEnsemble = s.ForceNewEnsemble || m.p.succession.recovering()
	return s
}

// notified records an election message, and echoes a new nonce.
func (m *managedMembers) notified(ev Notified) {
	if m == nil {
		return
	}
	e := m.p.election
	_, listed := m.List().Member(ev.From)
	if !listed && !e.isVoter(ev.From) {
		return
	}
	msg := managed.Message{Looks: ev.Note.State == proto.Looking, Zxid: ev.Note.Zxid, Members: ev.Config}
	if ev.Extra != nil {
		msg.Status = ev.Extra.Bootstrap
	}
	needsEcho := m.Receive(ev.From, msg, m.p.committedConfig)
	if needsEcho && e.looking {
		e.send(ev.From, e.proposal)
	}
}

// tick runs at the end of each step of the peer, and returns when it is needed next.
func (m *managedMembers) tick() time.Duration {
	if m == nil {
		return never
	}
	p := m.p
	m.waits = ""
	if p.stage == Broadcast {
		m.whileServing()
	}
	switch {
	case p.election.looking && p.last == untrusted:
		return m.whileEmpty()
	case p.election.looking && m.differsFromList():
		return m.warnLater("there is no leader, " +
			"and the membership stored on the volume differs from the configuration. An election needs " +
			m.quorumsNeeded() + `. Start them, or if they are permanently lost, run "paddock container recover"`)
	}
	m.warnAt = 0
	return never
}

func (m *managedMembers) whileServing() {
	m.Serves()
	m.tellLeader()
	if m.p.proposedConfig == nil {
		m.CaughtUp(m.p.committedConfig)
	}
}

// whileEmpty lets a server without data begin to vote, or says why it waits.
func (m *managedMembers) whileEmpty() (wake time.Duration) {
	p := m.p
	why := m.Bootstrap(p.committedConfig, p.election.voters)
	if why != "" {
		return m.warnLater("this server has no data, so it does not vote and waits for a leader: " + why)
	}
	m.beginToVote()
	return p.now
}

// differsFromList reports whether the committed or a proposed membership is another than the list.
func (m *managedMembers) differsFromList() bool {
	list, proposed := m.List().Roles(), m.p.election.proposedConfig
	return m.p.committedConfig.Roles() != list || (proposed != nil && proposed.Roles() != list)
}

// quorumsNeeded names the voters of each membership that an election needs. A proposed membership counts
// too, since it may have been committed.
func (m *managedMembers) quorumsNeeded() string {
	text := fmt.Sprintf("a quorum of the servers %v", m.p.committedConfig.Voters())
	if proposed := m.p.election.proposedConfig; proposed != nil {
		text += fmt.Sprintf(" and, since a membership change was interrupted, a quorum of the servers %v",
			proposed.Voters())
	}
	return text
}

// tellLeader sends this follower's status to its leader in each epoch. A leader that a reconfig has named may
// never have received a vote from this follower, and would wait for the follower's list forever.
//
// The status travels in a vote, which is not acknowledged, so the follower resends it while a membership change is
// pending. The leader's heartbeats drive the retry. An Apache leader sends none, and does not need the status.
func (m *managedMembers) tellLeader() {
	p := m.p
	if p.role != proto.Following {
		return
	}
	retryDue := m.Moves() && p.learn.pings.Beats && p.now >= m.toldAt+p.opt.sync()
	if m.toldIn == p.epoch && !retryDue {
		return
	}
	m.toldIn = p.epoch
	m.toldAt = p.now
	p.election.repeat(p.learn.leader)
}

// endStep passes on the state of the list if it has changed.
func (m *managedMembers) endStep() {
	if m == nil || m.DesiredMembers() == m.saved {
		return
	}
	m.saved = m.DesiredMembers()
	m.p.out.DesiredMembers = new(m.saved)
}

func (m *managedMembers) beginToVote() {
	p := m.p
	if floor, ok := m.Floor(); ok {
		p.logLine(true, "recovering the ensemble from the surviving data", "zxid", proto.Zxid(floor.Zxid))
	} else {
		p.logLine(false, "no voter has data: bootstrapping a new ensemble")
	}
	m.beginAt(0)
	p.election.begin(p.now, p.ownVote())
	p.elected()
}

// warnLater logs why the server waits, once the wait has outlasted an ordinary start.
func (m *managedMembers) warnLater(why string) (wake time.Duration) {
	p := m.p
	m.waits = why
	if m.warnAt == 0 {
		m.warnAt = p.now + p.opt.sync()/2
	}
	if p.now < m.warnAt {
		return m.warnAt
	}
	p.warnOnce(why)
	return never
}

// floor returns the data that a candidate needs for this server's vote, if there is such a bound.
func (m *managedMembers) floor() (floor quorum.Position, ok bool) {
	if m == nil {
		return floor, false
	}
	return m.Floor()
}

// overtaken reports whether this leader learns of a reconfig that it has never seen. Then a recovery has
// continued without its quorum, or it was replaced.
func (m *managedMembers) overtaken(c *quorum.Config) bool {
	if m == nil || m.p.lead == nil || c == nil {
		return false
	}
	p := m.p
	isNewer := c.Version > p.committedConfig.Version && (p.proposedConfig == nil || c.Version > p.proposedConfig.Version)
	return isManagedVersion(c) && isNewer
}

// beginsEnsemble reports whether this leader would be the first of a managed ensemble.
func (l *leader) beginsEnsemble() bool {
	p := l.p
	return p.managed != nil && p.committedConfig.Version == 0 && !p.descent.wasServed()
}

// awaitedVoters returns the voters that must still reach a stage, beyond a quorum, before this leader goes
// on: see managed.Members.AwaitedVoters.
func (l *leader) awaitedVoters(stage learnerStage) []int64 {
	p := l.p
	if !l.beginsEnsemble() {
		return nil
	}
	hasReached := func(id int64) bool {
		return slices.ContainsFunc(l.learners, func(f *learnerLink) bool { return f.sid == id && f.stage >= stage })
	}
	return p.managed.AwaitedVoters(p.committedConfig, p.last > 0, hasReached)
}

// proposeMembers asks the driver for the next reconfig towards the list, if one is due.
func (l *leader) proposeMembers() {
	p := l.p
	if p.managed == nil || l.isChanging() {
		return
	}
	follows := func(id int64) bool {
		isUpToDate := func(f *learnerLink) bool { return f.sid == id && f.stage == sentUpToDate }
		return id == p.sid || slices.ContainsFunc(l.learners, isUpToDate)
	}
	next := p.managed.Propose(p.committedConfig, follows)
	if next != nil && next.Version == 0 {
		next = next.With(p.self) // the list may have a wildcard for this server, which the others cannot dial
	}
	p.out.ProposeMembers = next
}
