// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"paddock/proto"
)

// available is what this leader can bring a learner up to date with now.
func (l *leader) available() History {
	last := l.historyEnd
	if l.serving() {
		last = max(l.p.lastCommitted, l.proposedBefore())
	}
	return l.p.historyTo(last)
}

// historyTo is what this server can bring a learner up to date with, when its
// tree is at last.
func (p *Peer) historyTo(last proto.Zxid) History {
	h := History{Last: last, Min: last, Max: last}
	switch {
	case !p.window.empty():
		h.Min, h.Max = p.window.first(), p.window.last()
	case p.lastCommitted.Counter() != 0: // last may be epoch:0
		h.Min, h.Max = p.lastCommitted, p.lastCommitted
	}
	h.Around = func(z proto.Zxid) (prev proto.Zxid) {
		if n := p.window.after(z); n > 0 {
			return p.window.entries[n-1].Zxid
		}
		if p.window.empty() && z >= h.Max {
			return h.Max
		}
		return 0
	}
	return h
}

// proposedBefore returns the zxid of an epoch without transactions.
func (l *leader) proposedBefore() proto.Zxid { return epochZxid(l.p.epoch) }

func (l *leader) syncLearner(f *learnerLink) { l.syncLearnerTo(f, l.available(), nil) }

func (l *leader) probed(ev Probed) {
	f := l.byLink[ev.Link]
	if f == nil || !f.probing {
		return
	}
	f.probing = false
	l.syncLearnerTo(f, l.available(), &ev) // the window may have moved on, but never past what the log has
}

// syncLearnerTo synchronises a learner, or first probes the log. log is the result of that probe.
func (r *roster) syncLearnerTo(f *learnerLink, h History, log *Probed) {
	o := &r.p.opt
	needsTree := o.ForceSnap || f.lineage.needsTree || r.p.remote(f.sid).failedSync.again(f.last)
	r.execute(f, h, PlanSync(f.last, h, needsTree, o.DiskSync, log), log)
}

// failedSync counts how often a learner left during synchronisation from the same zxid.
type failedSync struct {
	last  proto.Zxid
	times int
}

// again reports whether to send a SNAP instead. This server's log may be unreadable, or the
// learner's disk may not hold what it claims.
func (v failedSync) again(last proto.Zxid) bool { return v.last == last && v.times >= 2 }

// syncFailed records that a learner left before it acknowledged NEWLEADER.
func (p *Peer) syncFailed(f *learnerLink) {
	v := &p.remote(f.sid).failedSync
	if v.last != f.last || v.again(f.last) {
		*v = failedSync{last: f.last}
	}
	v.times++
}

// execute sends what the plan says, and from then on all that is proposed and
// decided. All of it is one step: nothing can be decided in between.
func (r *roster) execute(f *learnerLink, h History, plan SyncPlan, log *Probed) {
	p := r.p
	if plan.Type == 0 {
		f.probing = true
		p.out.Probe = append(p.out.Probe, Probe{f.link, f.last})
		return
	}
	f.bySnapshot = plan.Type == proto.PacketSnap
	if why := r.checkSyncLimit(f, f.bySnapshot); why != "" {
		r.drop(f, why)
		return
	}
	first := packet(plan.Type, plan.Zxid)
	first.Auth = r.syncIdentities(f, plan, log)
	packets := append(r.offered(f), first)
	from := plan.From
	switch {
	case plan.Type == proto.PacketSnap:
		// The tree may be ahead of this by the time it is sent; it is never behind.
		from = p.lastCommitted
	case plan.Log:
		switch { // the log may end there if the disk has stalled
		case p.window.empty():
			from = p.lastCommitted
		case p.window.before != 0:
			from = p.window.before
		default:
			from = h.Min - 1
		}
		packets = append(packets, Packet{Body: Body{Log: true, After: plan.After, UpTo: from}})
	}
	sent, open := from, false
	for _, e := range p.window.entries[p.window.after(from):] {
		packets = append(packets, proposal(proto.PacketProposal, e), packet(proto.PacketCommit, e.Zxid))
		sent = e.Zxid
	}
	// At UPTODATE a learner takes NEWLEADER's membership as committed. That is right for a
	// proposed one only before this leader serves, when a quorum acknowledges it. A reconfig
	// of this epoch may still fail.
	c := p.committedConfig
	if p.proposedConfig != nil && p.stage != Broadcast {
		c = p.proposedConfig
	}
	k := packet(proto.PacketNewLeader, epochZxid(p.epoch))
	k.Data = []byte(c.String())
	k.Config = c
	packets = append(packets, k)
	// Only followers get the pending proposals. Before a leader serves, they are in its window
	// too, and have been sent. They follow NEWLEADER because Apache's followers up to 3.8 forget
	// the earlier ones there, and leave at the next COMMIT (ZOOKEEPER-4394).
	if !f.observer {
		for _, e := range p.pending[p.pendingAfter(sent):] {
			packets = append(packets, proposal(proto.PacketProposal, e))
			sent, open = e.Zxid, true
		}
	}
	p.send(f.link, packets...)
	f.stage, f.forward, f.sentUpTo = sentNewLeader, true, sent
	f.acked, f.offered = 0, p.now
	if open { // the ACK of NEWLEADER covers only the committed transactions
		r.expectAck(f, sent)
	}
	p.logLine(false, "bringing a learner up to date", "sid", f.sid, "by", plan.String(), "its zxid", f.last)
}
