// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"bytes"
	"slices"

	"paddock/internal/consensus/zab"
	"paddock/internal/data/lineage"
	"paddock/proto"
)

// This file has what operators of ZooKeeper do to the files of members. A member with the ensemble's own
// files must join, one with other files must stay out, and no acknowledged write may be lost.

// visibleFiles returns a disk with copies of the snapshots and logs of d, as "cp snapshot.* log.*" makes
// it. It keeps the hidden note and the members of the disk that it replaces.
func (d *disk) visibleFiles(replaced *disk) disk {
	epoch := int64(d.last().Epoch()) // the start creates the epoch files from it
	return disk{
		log:          slices.Clone(d.log),
		floor:        d.floor,
		snaps:        slices.Clone(d.snaps),
		accepted:     epoch,
		current:      epoch,
		noEpochFiles: true,
		note:         replaced.note,
		committed:    replaced.committed,
	}
}

// losesNothingTo reports whether the log of peer has all that s has logged and promised.
func (s *server) losesNothingTo(peer *server) bool {
	m, err := s.disk.load()
	last := peer.disk.last()
	loggedItself := len(peer.disk.tail(1)) > 0
	idle := len(s.disk.jobs) == 0 && len(peer.disk.jobs) == 0
	return err == nil && idle && loggedItself && peer.founded() && peer.disk.holds(m) && s.disk.accepted <= int64(last.Epoch())
}

// seedOne gives a member the snapshots and logs of a peer, or its whole directory. If the peer is the
// member itself, that deletes its epoch files.
func (r *run) seedOne() {
	s, peer := r.some(), r.some()
	if !s.alive || !peer.serving || !s.losesNothingTo(peer) || !r.othersServeWithout(s) {
		return
	}
	r.downFor(s, r.outage())
	r.trace("seeded", s.id, peer.id, int64(peer.disk.last()))
	wholeDirectory := s != peer && r.chance(0.3)
	s.disk = peer.disk.visibleFiles(&s.disk)
	switch {
	case wholeDirectory:
		s.disk.note = peer.disk.note
		s.disk.noEpochFiles = false
	case r.chance(0.5):
		s.disk.note = nil
	}
	if r.chance(0.3) {
		r.crashAll()
	}
}

// othersServeWithout reports whether a quorum of other servers has the lineage, and all transactions of s.
func (r *run) othersServeWithout(s *server) bool {
	m, err := s.disk.load()
	return err == nil && r.members.Quorum(func(id int64) bool {
		o := r.server(id)
		return o != s && o.serving && o.founded() && o.disk.holds(m)
	})
}

// misseedOne empties a member with "rm version-2/*", and gives it the files of another ensemble.
func (r *run) misseedOne() {
	s := r.some()
	hasOutsider := slices.ContainsFunc(r.servers, func(o *server) bool { return o.outsider })
	if !s.alive || hasOutsider || len(s.disk.jobs) > 0 || !r.othersServeWithout(s) {
		return
	}
	other := &r.earlierLife().servers[0].disk
	if r.failed != nil || other.last() <= 0 {
		return
	}
	r.downFor(s, r.outage())
	r.trace("outsider", s.id, int64(other.last()), 0)
	s.disk = other.visibleFiles(&s.disk)
	s.outsider = true
	if r.chance(0.5) {
		r.crashAll()
	}
}

// runOneAlone stops all servers, and lets one acknowledge writes as a single server. All start again as
// members. If the others are quick, they go on without it.
func (r *run) runOneAlone() {
	s := r.some()
	if r.aloneWrites != nil || !s.serving || !r.members.IsVoter(s.id) || !s.founded() {
		return
	}
	r.crashAll()
	if slices.ContainsFunc(r.servers, func(o *server) bool { return !o.founded() || !o.losesNothingTo(s) }) {
		return
	}
	s.writeAlone(1 + r.rng.Intn(5))
}

// writeAlone adds transactions to the disk of a stopped server, as a single server does.
func (s *server) writeAlone(n int) {
	r, d := s.r, &s.disk
	d.note = new(s.dir().LineageAlone())
	for range n {
		// A failed request changes no znode and needs no session, so the other judges need not know of it.
		t := proto.Txn{Session: -s.id, Zxid: d.last() + 1, Time: 1, Type: proto.OpError, Body: &proto.ErrorTxn{Err: proto.ErrNoNode}}
		d.log = append(d.log, zab.Entry{Zxid: t.Zxid, Data: t.Append(nil)})
	}
	m, err := d.load()
	if err != nil {
		s.fail("%v", err)
		return
	}
	r.trace("ran-alone", s.id, int64(m.zxid), 0)
	r.ranAlone = s
	r.aloneWrites = m
}

// keepsAloneWrites checks that a server does not give up what it has acknowledged alone. It notes whether
// the server stays out for them.
func (s *server) keepsAloneWrites() {
	r := s.r
	if s != r.ranAlone {
		return
	}
	if !s.disk.holds(r.aloneWrites) {
		s.fail("has given up %s, which it had acknowledged alone", short(r.aloneWrites.zxid))
	}
	l := r.leader()
	leaderCannotShowIt := l != nil && l.serving && !l.disk.shows(r.aloneWrites)
	s.outsider = r.healed && s.lineageStatus.Outside != "" && leaderCannotShowIt
}

// endFailbackWait plays the operator for whom a member waits if it has lost its quorum right after a restore. Its last
// transaction has no time, so the writes of a server that ran alone may be newer
// (docs/internals/decisions/0016-edited-lists-form-no-second-quorum.md#failback). The operator wipes that server.
func (r *run) endFailbackWait() {
	alone := r.ranAlone
	if alone == nil || r.leader() != nil {
		return
	}
	waitsAfterRestore := func(s *server) bool {
		if s == alone || s.lineageStatus.Outside == "" {
			return false
		}
		m, err := s.disk.load()
		return err == nil && m.restore
	}
	if !slices.ContainsFunc(r.servers, waitsAfterRestore) {
		return
	}
	alone.crash()
	r.ranAlone = nil
	alone.disk = disk{snaps: []snap{r.empty}, committed: alone.disk.committed, wiped: true}
	alone.outsider = false
	alone.start()
	r.settleBy = r.now + r.set.bound()
}

// shows reports whether the log or the note has the last transaction of m.
func (d *disk) shows(m *moment) bool {
	txn, _ := lineage.TxnOf(m.zxid, m.data)
	isLogged := slices.ContainsFunc(d.log, func(e zab.Entry) bool { return bytes.Equal(e.Data, m.data) })
	isNoted := d.note != nil && d.note.SnapshotEnd.Txn == txn
	return isLogged || isNoted
}
