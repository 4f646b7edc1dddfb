// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"

	"paddock/internal/consensus/fixedlist"
	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// status returns what this server adds to its election messages, or nil.
func (f *fixedList) status() *fixedlist.Status {
	if !f.applies() {
		return nil
	}
	p, record := f.p, f.Record()
	return &fixedlist.Status{
		Epoch: p.currentEpoch, Zxid: p.last, LastServed: record.LastServed, LastWeights: record.LastWeights, Was: f.was,
		NoOracle: p.committedConfig.IsPair() && !p.opt.HasOracle, Followers: f.followers(),
		Waits: p.lead != nil && f.waits != "",
	}
}

// followers returns this server and its followers, if it is a serving leader.
func (f *fixedList) followers() []int64 {
	l := f.p.lead
	if l == nil || !l.serving() {
		return nil
	}
	ids := []int64{f.p.sid}
	for _, link := range l.learners {
		if link.stage >= ackedNewLeader && !link.observer {
			ids = append(ids, link.sid)
		}
	}
	return ids
}

// notified records an election message. list is the sender's, whatever its history is.
func (f *fixedList) notified(ev Notified, list *quorum.Config) {
	p := f.p
	ev.Config = list
	if !f.applies() || ev.From == p.sid {
		return
	}
	if ev.Config == nil {
		f.forget(ev.From)
		return
	}
	report := ev.Report()
	report.Continues = report.Vote.State == proto.Leading && p.descent.isContinuedBy(ev.From)
	report.Apart = !report.Continues && f.hasOtherHistory(ev)
	if report.Apart && !p.descent.split(ev.From) {
		f.forget(ev.From)
		return
	}
	sender := p.remote(ev.From)
	f.Receive(p.now, &sender.list, report)
	sender.asksForVotes = sender.plain && ev.Config.IsVoter(p.sid)
	if p.learn != nil && ev.From == p.learn.leader && ev.Note.PeerEpoch == f.recorded {
		f.recorded = 0 // this server may have begun to follow before it had received the leader's list
	}
}

// Report returns the message as package fixedlist takes it. Config must not be nil.
func (ev Notified) Report() fixedlist.Report {
	report := fixedlist.Report{Sid: ev.From, Voters: ev.Config.Voters(), Weights: ev.Config.Weighting(), Vote: ev.Note}
	report.Vote.Config = ""
	if ev.Extra != nil {
		report.Status = ev.Extra.List
	}
	return report
}

// hasOtherHistory reports whether the sender of an election message has a history that cannot join this server's.
func (f *fixedList) hasOtherHistory(ev Notified) bool {
	d := &f.p.descent
	unacceptableLeader := ev.Note.State == proto.Leading && d.rejectsForGood(ev.From)
	if !unacceptableLeader && !d.foreign(ev.From) {
		return false
	}
	return !f.mayHaveLeftOut(ev)
}

// mayHaveLeftOut reports whether the sender may be of this server's history whatever the lineages say, because
// the list here has lost the sender's line on data from Apache ZooKeeper. Such data has no settled ID, and
// servers compare their logs only with listed servers. This server would otherwise elect a second leader.
func (f *fixedList) mayHaveLeftOut(ev Notified) bool {
	p := f.p
	_, listedHere := p.committedConfig.Member(ev.From)
	if listedHere || !ev.Config.IsVoter(p.sid) {
		return false
	}
	own := p.descent.check.Card()
	return own.Served && !own.Settled
}

// hasOtherVoters reports whether a server has said that its list has other voters than this server's.
func (f *fixedList) hasOtherVoters(sid int64) bool {
	voters := f.p.remote(sid).list.AsLeader().Voters
	return voters != nil && !slices.Equal(voters, f.p.committedConfig.Voters())
}

// forget drops the report of a server that may be gone, so that no election waits for the report to expire.
func (f *fixedList) forget(sid int64) {
	if r := f.p.remotes[sid]; r != nil {
		r.list.Forget()
		r.asksForVotes = false
	}
}

// report repeats this server's vote to those that need its Status.
func (f *fixedList) report() {
	p := f.p
	if p.awaitingDisk {
		return
	}
	missing := func(id int64) bool {
		if p.lead != nil {
			return (p.lead.serving() || f.waits != "") && !p.lead.linked(id)
		}
		return p.election.looking && f.stuck()
	}
	for _, id := range f.view().Recipients(missing) {
		// Apache ZooKeeper dials a voter again only after a time without any election message. Reports would
		// keep it from that for ever, and so from the quorum of votes that it needs to join.
		if p.remote(id).asksForVotes && !p.election.looking {
			continue
		}
		p.election.repeat(id)
	}
}
