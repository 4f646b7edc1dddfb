// SPDX-License-Identifier: Apache-2.0

package managed

import (
	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// Options are what the configuration and the operator say.
type Options struct {
	DesiredMembers   quorum.DesiredMembers
	MayBootstrap     bool // an ensemble may begin without data
	ForceNewEnsemble bool // the operator says that the ensemble continues with the data that is left
	BeginsWithBackup bool // where an ensemble would begin without data, it waits for this server's backup

	// BesideFiles is the reason and the fix if MayBootstrap is false because the volumes have files that the
	// server does not serve. The usual advice, to remove the volumes, would delete those.
	BesideFiles string

	// DataIsTemporary says that the data ends with its container, and that an ensemble which loses
	// all of it begins empty. Going on with the data that is left loses less, so it needs no operator.
	DataIsTemporary bool

	// NoDowngradeGuard says that this server cannot prevent a downgrade. So it stops when the members
	// differ from its list.
	NoDowngradeGuard bool
}

// BootstrapStatus is what a managed server adds to its election messages.
type BootstrapStatus struct {
	Roles            string `json:"roles"`              // of the sender's list
	Pending          bool   `json:"pending,omitempty"`  // its state is quorum.ListPending
	Returned         bool   `json:"returned,omitempty"` // its state is quorum.ListReturned
	NoDowngradeGuard bool   `json:"unfenced,omitempty"`
	Unlisted         bool   `json:"unlisted,omitempty"` // the sender's list lacks the sender

	// An election connection repeats its last message, which may be of any age. So a server without
	// data believes only the messages that echo the nonce that it drew at its start.
	Nonce int64 `json:"asks,omitempty"`
	Echo  int64 `json:"answers,omitempty"`

	Epoch            int64      `json:"epoch,omitempty"` // current
	Zxid             proto.Zxid `json:"zxid,omitempty"`
	Seed             bool       `json:"seed,omitempty"` // no ensemble has served the sender's data
	ForceNewEnsemble bool       `json:"survivor,omitempty"`
	Bootstrapped     bool       `json:"founded,omitempty"` // the sender knows of an earlier ensemble
	BeginsWithBackup bool       `json:"restores,omitempty"`
	BesideFiles      bool       `json:"besideFiles,omitempty"`
}

func (s BootstrapStatus) position() quorum.Position {
	return quorum.Position{Epoch: s.Epoch, Zxid: int64(s.Zxid)}
}

// Remote is what this server knows of one other server. The zero value is a server that has said nothing.
type Remote struct {
	kind   kind
	status BootstrapStatus // the last one, if kind is isManaged

	voters       []int64 // of its membership, if it has said them
	looks        bool    // it looks for a leader, and has said so since this server started
	hasOurList   bool    // it is not managed, and its static list has this server's members
	joined       bool    // it has become a member since this server started, so its status may be older than that
	pendingSince int64   // the version of the membership beside which it last called its list pending; or 0
}

type kind uint8

const (
	isUnknown kind = iota
	isManaged
	isUnmanaged // Apache ZooKeeper, or a paddock with a static list
)

// Members is the state of one managed server.
//
// Invariants:
//   - A server without data votes only after every voter has said what data it has. So empty
//     servers never outvote the last copy.
//   - A new ensemble's membership has a version before the ensemble serves, unless a voter is known
//     not to be managed. From then on only a reconfig changes which servers are a quorum.
//   - A new ensemble that needs the vote of an empty server serves only when every empty voter has joined.
//   - A leader moves the members only towards a list that all following voters have.
type Members struct {
	opt    Options
	self   int64
	nonce  int64
	remote func(sid int64) *Remote

	caughtUp bool // since its start, this server has seen the ensemble serve with no reconfig in flight

	floor quorum.Position // the best data of the others, if this server began to vote without it

	restoreDue bool // see RestoreDue
}

// New returns the state of server self. random is drawn anew at each start, and remote returns the
// record of another server.
func New(opt Options, self, random int64, remote func(sid int64) *Remote) *Members {
	return &Members{opt: opt, self: self, nonce: random | 1, remote: remote}
}

// List returns the members that the configuration asks for.
func (m *Members) List() *quorum.Config { return m.opt.DesiredMembers.List }

// Moves reports whether this server still supports a change of the members towards its list.
func (m *Members) Moves() bool { return m.state() != quorum.ListReached }

func (m *Members) state() quorum.ListState { return m.opt.DesiredMembers.State }

// Data describes this server's own data.
type Data struct {
	Epoch int64      // current
	Zxid  proto.Zxid // the last logged; negative while the server does not vote
	Seed  bool       // no ensemble has served the data
}

// StatusFor returns what this server tells another.
func (m *Members) StatusFor(sid int64, own Data) *BootstrapStatus {
	_, listed := m.List().Member(m.self)
	s := &BootstrapStatus{
		Unlisted:         !listed,
		Roles:            m.List().Roles(),
		Pending:          m.state() == quorum.ListPending,
		Returned:         m.state() == quorum.ListReturned,
		NoDowngradeGuard: m.opt.NoDowngradeGuard,
		Echo:             m.remote(sid).status.Nonce,
		Epoch:            own.Epoch,
		Zxid:             own.Zxid,
		Seed:             own.Seed,
		ForceNewEnsemble: m.opt.ForceNewEnsemble || m.opt.DataIsTemporary,
		Bootstrapped:     !m.opt.MayBootstrap,
	}
	if own.Zxid < 0 {
		s.Nonce = m.nonce
		s.BeginsWithBackup = m.opt.BeginsWithBackup
		s.BesideFiles = m.opt.BesideFiles != ""
	}
	return s
}

// Message is an election message of another server.
type Message struct {
	Status  *BootstrapStatus // nil if the sender is not managed
	Looks   bool             // the sender looks for a leader
	Zxid    proto.Zxid       // of the sender's vote
	Members *quorum.Config   // the sender's membership, or nil
}

// Receive records a message, and reports whether it brings a new nonce, which this server must echo.
func (m *Members) Receive(sid int64, msg Message, committed *quorum.Config) (needsEcho bool) {
	r := m.remote(sid)
	lastNonce := r.status.Nonce
	*r = Remote{joined: r.joined}
	if msg.Status == nil {
		r.kind = isUnmanaged
		r.hasOurList = msg.Members != nil && msg.Members.Roles() == committed.Roles()
		// Such a server votes for data that is at least as new as its own.
		r.looks = msg.Looks && msg.Zxid <= 0
		return false
	}
	r.kind = isManaged
	r.status = *msg.Status
	if msg.Members != nil {
		r.voters = msg.Members.Voters()
	}
	r.looks = msg.Looks && r.status.Echo == m.nonce
	if r.status.Pending && msg.Members != nil {
		r.pendingSince = msg.Members.Version
	}
	return r.status.Nonce != lastNonce
}

// DesiredMembers returns the list, and how far the ensemble has got with it. The server keeps that on disk.
func (m *Members) DesiredMembers() quorum.DesiredMembers { return m.opt.DesiredMembers }

// CaughtUp records that this server serves with a membership, and knows of no reconfig in flight. Every
// change from now on is later than the server's list.
func (m *Members) CaughtUp(committed *quorum.Config) {
	m.caughtUp = true
	m.opt.DesiredMembers.FormerLine = nil // no leader adds a server that its own list lacks
	if committed.Version != 0 && committed.Roles() == m.List().Roles() {
		m.opt.DesiredMembers.State = quorum.ListReached
	}
}

// Changed records that a membership has followed another.
func (m *Members) Changed(before, now *quorum.Config) {
	m.opt.DesiredMembers.Changed(before, now, m.caughtUp)
	for _, member := range now.Members {
		_, wasMember := before.Member(member.ID)
		if !wasMember && member.ID != m.self {
			m.remote(member.ID).joined = true
		}
	}
}

// Unmanaged reports whether another server is known not to be managed. As a voter it would continue
// counting the members that a reconfig removes.
func (m *Members) Unmanaged(sid int64) bool { return m.remote(sid).kind == isUnmanaged }

// WaitsForData reports whether another server last said that it has no data, and therefore does not vote.
func (m *Members) WaitsForData(sid int64) bool {
	status := m.remote(sid).status
	return status.Zxid < 0 && status.Epoch == 0
}

// HasOurFixedList reports whether another server is not managed, and has this server's members as its list.
func (m *Members) HasOurFixedList(sid int64) bool { return m.remote(sid).hasOurList }

// NoDowngradeGuard reports whether a server, which may be this one, stops when the members differ from its list.
func (m *Members) NoDowngradeGuard(sid int64) bool {
	if sid == m.self {
		return m.opt.NoDowngradeGuard
	}
	return m.remote(sid).status.NoDowngradeGuard
}
