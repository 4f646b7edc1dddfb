// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"

	"paddock/internal/consensus/quorum"
	"paddock/internal/data/lineage"
)

// This file writes the lineage file. save adopts a lineage for an epoch: it also refreshes the last served voters,
// and the fields that descent.Check.Take sets. saveFile writes only what the Check already has.
//
// Disk operations become durable in the order in which they are queued, and the file is replaced atomically. So a
// crash leaves a prefix of each sequence below. The simulator crashes servers between disk operations.
//
//	leaving a minority in which nothing was logged (leaveMinority)
//	  order:    currentEpoch goes back to the epoch of the last transaction; then the new lineage.
//	  crash:    The server still has the minority's lineage, but no longer its epoch.
//	  prevents: Winning an election of the new lineage with the minority's higher epoch and old data.
//	  test:     TestUnusedEpochOfAMinorityIsReverted
//	starting a recovered lineage, or settling a minority (updateLastServed)
//	  order:    One write has both the lineage and its last served voters.
//	  crash:    The server has both, or neither.
//	  prevents: The next leader taking the old voters for a missing majority, and starting yet another lineage.
//	  test:     TestLastServedVotersAreSavedWithTheLineage
//	joining a leader (learner.saveUnderLineage)
//	  order:    The lineage; then the history. The history comes first if a tree replaces other data, and if the
//	            server has writes of its own, which its lineage protects until UPTODATE (learner.awaitsQuorum).
//	  crash:    The server has the leader's lineage and its older history, or its own lineage and the new history.
//	  prevents: Other data passing for the leader's, and an ordinary member refusing its own ensemble.
//	logging as the sole voter (proposes)
//	  order:    SoleEpoch; then the first such transaction.
//	  crash:    The file protects transactions that may not have been logged, which is harmless.
//	  prevents: A later leader truncating writes that this server acknowledged alone.
//
// fixedlist_record.go says when the last served voters change otherwise.

// save makes l this server's lineage in an epoch. then runs when it is durable, unless the role ends.
func (d *descentCheck) save(l lineage.Lineage, epoch int64, then func()) {
	p := d.p
	d.leaveMinority(l, epoch)
	d.updateLastServed(l)
	if d.check.Card().Blank() {
		d.check.ServesWith(p.committedConfig.Lines()) // this spares a new server one more flush
	}
	l = withListRecord(l, p.list.recordToSave())
	d.file = new(d.check.Take(l, epoch))
	p.disk(DiskOp{Lineage: d.file}, 0, then)
}

// leaveMinority reverts the epoch of a minority in which this server has logged nothing, before the server saves
// another lineage. After a crash it would otherwise win an election of that lineage, without the latest writes.
func (d *descentCheck) leaveMinority(next lineage.Lineage, epoch int64) {
	p, own := d.p, d.check.Lineage()
	lastLogged := int64(max(p.last, 0).Epoch())
	leavesUnusedMinority := own.ID != next.ID && own.Origin.IsBeforeSplit(p.last)
	hasMinorityEpoch := lastLogged < p.currentEpoch && p.currentEpoch < epoch
	if !leavesUnusedMinority || !hasMinorityEpoch {
		return
	}
	p.currentEpoch = lastLogged
	p.disk(DiskOp{CurrentEpoch: &lastLogged}, 0, nil)
}

// updateLastServed records the voters of a successor as the last served ones, before this server has served with them.
func (d *descentCheck) updateLastServed(next lineage.Lineage) {
	p := d.p
	beginsRecovered := next.Origin.Kind == lineage.Recovered && next.ID != d.check.Lineage().ID
	if beginsRecovered {
		// After a crash, the voters of the replaced lineage would make these a minority.
		p.list.Serves(p.list.leaderWith(p.committedConfig))
	}
	if d.settlesMinority(next) {
		p.list.Serves(p.list.leader())
	}
}

// settlesMinority reports whether next settles the minority that this server has joined, and its leader still has
// that minority's voters. Those voters have then served, even if this server has not seen it. With the voters from
// before, the next leader would begin yet another lineage, which the former members could no longer join.
func (d *descentCheck) settlesMinority(next lineage.Lineage) bool {
	own := d.check.Lineage()
	isProposedMinority := own.Origin.Kind == lineage.Minority && own.Origin.Unserved && own.Succession != nil
	settlesIt := next.Settled && next.ID == own.ID
	return isProposedMinority && settlesIt && slices.Equal(d.p.list.leader().Voters, own.Succession.Members)
}

// saveFile writes the lineage file after the Check has changed it.
func (d *descentCheck) saveFile() {
	d.file = new(d.check.Lineage())
	d.p.disk(DiskOp{Lineage: d.file}, 0, nil)
}

// serves is called when a role begins to serve.
func (d *descentCheck) serves() {
	if d.check == nil {
		return
	}
	if d.check.Lineage().Requested != nil {
		d.p.logLine(true, "recovery canceled: this server found a leader that is already serving")
	}
	if d.check.Serves(d.isSoleVoter()) {
		d.save(d.check.Lineage(), d.p.epoch, nil)
	}
}

// proposes is called before a leader logs transactions. From a reconfig that adds a voter on, a logged
// transaction may fail to get its quorum, and must not lock this server out.
func (d *descentCheck) proposes(entries []Entry) {
	if d.check == nil {
		return
	}
	addsVoter := func(e Entry) bool { return d.hasOtherVoter(e.Config) }
	soleVoter := d.isSoleVoter() && !slices.ContainsFunc(entries, addsVoter)
	if d.check.Proposes(d.p.epoch, soleVoter) {
		d.save(d.check.Lineage(), d.p.epoch, nil)
	}
}

func (d *descentCheck) isSoleVoter() bool {
	return !d.hasOtherVoter(d.p.committedConfig) && !d.hasOtherVoter(d.p.proposedConfig)
}

// hasOtherVoter reports whether c, which may be nil, has another voter than this server.
func (d *descentCheck) hasOtherVoter(c *quorum.Config) bool {
	isOtherVoter := func(m quorum.Member) bool { return !m.Observer && m.ID != d.p.sid }
	return c != nil && slices.ContainsFunc(c.Members, isOtherVoter)
}

// replaced is called when a leader's tree is on disk.
func (d *descentCheck) replaced() {
	if d.check != nil {
		d.check.Replaced(d.loadedEldest)
	}
}

// truncated is called when the history has lost its end.
func (d *descentCheck) truncated() {
	if d.check != nil && d.check.Truncated(d.p.last) {
		d.saveFile()
	}
}
