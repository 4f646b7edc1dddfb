// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"paddock/internal/consensus/descent"
	"paddock/jute"
	"paddock/proto"
)

type learnerStage uint8

const (
	isNew    learnerStage = iota // nothing heard
	hasInfo                      // FOLLOWERINFO
	hasEpoch                     // ACKEPOCH
	inSync                       // sent NEWLEADER
	hasAcked                     // acknowledged it
	isServed                     // sent UPTODATE
)

// learnerLink is a learner as its leader knows it.
type learnerLink struct {
	link     LinkID
	sid      int64
	observer bool
	stage    learnerStage
	lineage  learnerLineage

	hasEpochNow bool // it has accepted the new epoch from this leader
	ahead       bool // its ACKEPOCH showed a later history than this leader's
	hasHistory  bool // its ACKEPOCH showed an epoch or a transaction
	last        proto.Zxid
	probing     bool
	byTree      bool       // it is, or was, brought up to date by SNAP
	forward     bool       // proposals and commits go to it
	sentUpTo    proto.Zxid // the last transaction sent
	acked       proto.Zxid

	heard    time.Duration
	deadline time.Duration // until when it counts as synced
	tracked  proto.Zxid    // a proposal whose ack is awaited
	since    time.Duration
	tracks   proto.Zxid // the last proposal sent

	pulse
}

// roster is the learners of a server that brings others up to date: of a leader,
// or of a follower that is an observer master.
type roster struct {
	p        *Peer
	learners []*learnerLink // in the order they came
	byLink   map[LinkID]*learnerLink
	unnamed  int64 // sids handed to learners without one, falling from -1
	naming   descent.Naming
}

func newRoster(p *Peer) roster { return roster{p: p, byLink: map[LinkID]*learnerLink{}} }

func (r *roster) linkUp(id LinkID) {
	o := &r.p.opt
	f := &learnerLink{link: id, heard: r.p.now, deadline: r.p.now + o.init() + o.sync()}
	r.learners = append(r.learners, f)
	r.byLink[id] = f
}

// left forgets a learner whose connection has ended.
func (r *roster) left(ev LinkDown) {
	f := r.byLink[ev.Link]
	if f == nil {
		return
	}
	if f.stage >= hasEpoch {
		r.p.line(false, "a learner has left", "sid", f.sid, "because", ev.Err)
	}
	r.forget(f)
}

func (r *roster) forget(f *learnerLink) {
	if f.stage == inSync && f.sid >= 0 {
		r.p.syncFailed(f)
	}
	delete(r.byLink, f.link)
	for i := range r.learners {
		if r.learners[i] == f {
			r.learners = append(r.learners[:i:i], r.learners[i+1:]...)
			break
		}
	}
}

// drop disconnects a learner.
func (r *roster) drop(f *learnerLink, why string) {
	r.p.line(true, "a learner is disconnected", "sid", f.sid, "because", why)
	r.p.close(f.link, why)
	r.forget(f)
}

// heard notes that a learner has sent something; nil for an unknown one.
func (r *roster) heard(id LinkID) *learnerLink {
	f := r.byLink[id]
	if f == nil {
		return nil
	}
	now, limit := r.p.now, r.p.opt.sync()
	f.heard = now
	f.deadline = max(f.deadline, now+limit)
	if f.stage >= hasAcked {
		f.deadline = now + limit
	}
	return f
}

// saves returns the link of a learner that signals that it is still saving the history. It may
// send nothing on its link before the ACK of NEWLEADER, so it sends a vote instead.
func (r *roster) saves(ev Notified) LinkID {
	for _, f := range r.learners {
		if f.sid == ev.From && f.stage == inSync && ev.Note.State != proto.Looking {
			return f.link
		}
	}
	return 0
}

// introduce reads a learner's first packet, or returns why it is refused.
func (r *roster) introduce(f *learnerLink, k *Packet) (why string) {
	switch k.Type {
	case proto.PacketFollowerInfo:
	case proto.PacketObserverInfo:
		f.observer = true
	default:
		return fmt.Sprintf("its first packet is of type %d", k.Type)
	}
	var info proto.LearnerInfo
	switch len(k.Data) {
	case 20:
		if err := jute.Unmarshal(k.Data, &info); err != nil {
			return err.Error()
		}
	case 12:
		info.ServerID = int64(binary.BigEndian.Uint64(k.Data))
		info.Protocol = int32(binary.BigEndian.Uint32(k.Data[8:]))
	default: // of servers before 3.4, which know no LEADERINFO
		info.Protocol = 1
	}
	f.sid = info.ServerID
	switch {
	case info.Protocol < proto.QuorumProtocol:
		return "it speaks the protocol of servers before 3.4"
	case info.ConfigVersion > r.p.committed.Version:
		return "it knows a newer membership than this server"
	}
	if f.sid < 0 {
		r.unnamed--
		f.sid = r.unnamed
	}
	for _, g := range r.learners {
		if g != f && g.sid == f.sid && g.stage > isNew {
			r.drop(g, "it has connected again")
			break
		}
	}
	return r.admit(f, k)
}

// busy returns why an observer cannot be synchronised now, or "". Voters always can.
func (r *roster) busy(f *learnerLink, byTree bool) (why string) {
	most, what := r.p.opt.DiffSyncs, "a DIFF"
	if byTree {
		most, what = r.p.opt.SnapSyncs, "a snapshot"
	}
	if !f.observer || most == 0 {
		return ""
	}
	n := 0
	for _, g := range r.learners {
		if g.stage == inSync && g.byTree == byTree {
			n++
		}
	}
	if n < most {
		return ""
	}
	return fmt.Sprintf("%d learners are being sent %s", n, what)
}

// offer sends a learner the epoch that it is to follow in.
func (r *roster) offer(f *learnerLink, epoch int64) {
	k := packet(proto.PacketLeaderInfo, epochZxid(epoch))
	k.Data = binary.BigEndian.AppendUint32(nil, uint32(proto.QuorumProtocol))
	r.p.send(f.link, k)
}

// position reads a learner's ACKEPOCH. current is -1 if it had accepted the epoch before.
func (f *learnerLink) position(k *Packet) (current int64, why string) {
	if k.Type != proto.PacketAckEpoch || len(k.Data) < 4 {
		return 0, fmt.Sprintf("it sent a packet of type %d instead of ACKEPOCH", k.Type)
	}
	f.last, f.stage, f.acked = k.Zxid, hasEpoch, 0
	return int64(int32(binary.BigEndian.Uint32(k.Data))), ""
}

func (r *roster) upToDate(f *learnerLink) {
	if l := r.p.lead; l != nil {
		l.settleName()
	}
	f.stage = isServed
	f.since, f.deadline = r.p.now, r.p.now+r.p.opt.sync()
	r.p.remote(f.sid).failedSync = failedSync{}
	r.p.send(f.link, r.p.upToDatePacket())
	r.p.line(false, "a learner is up to date", "sid", f.sid, "observer", f.observer)
}

func (r *roster) dropOverdue() {
	if r.p.detector.Health.Busy || !slices.ContainsFunc(r.learners, func(f *learnerLink) bool { return r.overdue(f) != "" }) {
		return
	}
	for _, f := range slices.Clone(r.learners) { // drop takes them out
		if why := r.overdue(f); why != "" {
			r.drop(f, why)
		}
	}
}

// speaksBy returns the deadline for a learner's next packet. One that waits for UPTODATE has
// none.
func (r *roster) speaksBy(f *learnerLink) time.Duration {
	switch f.stage {
	case hasAcked:
		return never
	case isServed:
		return f.deadline
	}
	return f.heard + r.p.opt.init()
}

// overdue returns why a learner has timed out, or "".
func (r *roster) overdue(f *learnerLink) string {
	limit := r.p.opt.sync()
	if r.p.now >= r.speaksBy(f) {
		return fmt.Sprintf("no response from it for %s", r.p.now-f.heard)
	}
	if f.tracked != 0 && f.stage == isServed && r.p.now >= f.since+limit {
		return fmt.Sprintf("it has not acknowledged %s for %s", f.tracked, limit)
	}
	return ""
}

// nextOverdue returns when the first learner will time out.
func (r *roster) nextOverdue() time.Duration {
	at := never
	if r.p.detector.Health.Busy {
		return at
	}
	for _, f := range r.learners {
		at = min(at, r.speaksBy(f))
		if f.tracked != 0 && f.stage == isServed {
			at = min(at, f.since+r.p.opt.sync())
		}
	}
	return at
}
