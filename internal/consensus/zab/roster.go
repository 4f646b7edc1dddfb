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

// learnerStage is how far a learner has got in joining. The stages are passed in order.
type learnerStage uint8

const (
	isNew          learnerStage = iota // connected, nothing received
	hasInfo                            // FOLLOWERINFO or OBSERVERINFO received
	ackedEpoch                         // ACKEPOCH received
	sentNewLeader                      // the history and NEWLEADER are sent, but not acknowledged
	ackedNewLeader                     // NEWLEADER acknowledged; waiting for the leader to have a quorum
	sentUpToDate                       // UPTODATE sent; the learner is serving
)

// learnerLink is the leader's record of one connected learner.
type learnerLink struct {
	link     LinkID
	sid      int64
	observer bool
	stage    learnerStage
	lineage  learnerLineage

	acceptedNewEpoch bool       // it accepted the new epoch from this leader, not from an earlier one
	ahead            bool       // its ACKEPOCH showed a later history than this leader's
	hasHistory       bool       // its ACKEPOCH showed a currentEpoch or a transaction
	last             proto.Zxid // the last zxid in its ACKEPOCH
	probing          bool       // waiting for Probed, to choose between DIFF and SNAP
	bySnapshot       bool       // it is or was synchronised by SNAP
	forward          bool       // it gets new proposals and commits
	sentUpTo         proto.Zxid // the last transaction sent in any way, including the history
	acked            proto.Zxid // it has logged everything up to here

	lastHeard        time.Duration
	deadline         time.Duration // it counts as alive until then
	awaitedAck       proto.Zxid    // the proposal whose ACK is being timed, or 0
	awaitedSince     time.Duration // when that timing began
	lastProposalSent proto.Zxid    // the last transaction sent that needs an ACK

	pulse
}

// roster is the set of learners of a leader, or of a follower that is an observer master.
type roster struct {
	p               *Peer
	learners        []*learnerLink // in the order in which they connected
	byLink          map[LinkID]*learnerLink
	lastAssignedSid int64 // learners without a server id get -1, -2 and so on
	naming          descent.Naming
}

func newRoster(p *Peer) roster { return roster{p: p, byLink: map[LinkID]*learnerLink{}} }

func (r *roster) linkUp(id LinkID) {
	o := &r.p.opt
	f := &learnerLink{link: id, lastHeard: r.p.now, deadline: r.p.now + o.init() + o.sync()}
	r.learners = append(r.learners, f)
	r.byLink[id] = f
}

// forgetLink removes the learner whose connection has ended.
func (r *roster) forgetLink(ev LinkDown) {
	f := r.byLink[ev.Link]
	if f == nil {
		return
	}
	if f.stage >= ackedEpoch {
		r.p.logLine(false, "a learner has left", "sid", f.sid, "because", ev.Err)
	}
	r.forget(f)
}

func (r *roster) forget(f *learnerLink) {
	if f.stage == sentNewLeader && f.sid >= 0 {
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
	r.p.logLine(true, "a learner is disconnected", "sid", f.sid, "because", why)
	r.p.close(f.link, why)
	r.forget(f)
}

// recordHeard records that a learner is alive, and returns it. It returns nil for an unknown link.
func (r *roster) recordHeard(id LinkID) *learnerLink {
	f := r.byLink[id]
	if f == nil {
		return nil
	}
	now, limit := r.p.now, r.p.opt.sync()
	f.lastHeard = now
	f.deadline = max(f.deadline, now+limit)
	if f.stage >= ackedNewLeader {
		f.deadline = now + limit
	}
	return f
}

// savingLink returns the link of the learner that sent ev as a keepalive, or 0. A learner may send nothing on its link
// before it acknowledges NEWLEADER, so it sends votes while it saves the history (see learner.sendKeepalive).
func (r *roster) savingLink(ev Notified) LinkID {
	for _, f := range r.learners {
		if f.sid == ev.From && f.stage == sentNewLeader && ev.Note.State != proto.Looking {
			return f.link
		}
	}
	return 0
}

// readLearnerInfo reads a learner's first packet. It returns why the learner is refused, or "".
func (r *roster) readLearnerInfo(f *learnerLink, pkt *Packet) (why string) {
	switch pkt.Type {
	case proto.PacketFollowerInfo:
	case proto.PacketObserverInfo:
		f.observer = true
	default:
		return fmt.Sprintf("its first packet is of type %d", pkt.Type)
	}
	var info proto.LearnerInfo
	switch len(pkt.Data) {
	case 20:
		if err := jute.Unmarshal(pkt.Data, &info); err != nil {
			return err.Error()
		}
	case 12:
		info.ServerID = int64(binary.BigEndian.Uint64(pkt.Data))
		info.Protocol = int32(binary.BigEndian.Uint32(pkt.Data[8:]))
	default: // from a server before 3.4, which does not know LEADERINFO
		info.Protocol = 1
	}
	f.sid = info.ServerID
	switch {
	case info.Protocol < proto.QuorumProtocol:
		return "it speaks the protocol of servers before 3.4"
	case info.ConfigVersion > r.p.committedConfig.Version:
		return "it knows a newer membership than this server"
	}
	if f.sid < 0 {
		r.lastAssignedSid--
		f.sid = r.lastAssignedSid
	}
	for _, g := range r.learners {
		if g != f && g.sid == f.sid && g.stage > isNew {
			r.drop(g, "it has connected again")
			break
		}
	}
	return r.admit(f, pkt)
}

// checkSyncLimit returns why an observer cannot be synchronised now, or "". Followers are never limited.
func (r *roster) checkSyncLimit(f *learnerLink, bySnapshot bool) (why string) {
	most, what := r.p.opt.DiffSyncs, "a DIFF"
	if bySnapshot {
		most, what = r.p.opt.SnapSyncs, "a snapshot"
	}
	if !f.observer || most == 0 {
		return ""
	}
	n := 0
	for _, g := range r.learners {
		if g.stage == sentNewLeader && g.bySnapshot == bySnapshot {
			n++
		}
	}
	if n < most {
		return ""
	}
	return fmt.Sprintf("%d learners are being sent %s", n, what)
}

// sendLeaderInfo proposes an epoch to a learner.
func (r *roster) sendLeaderInfo(f *learnerLink, epoch int64) {
	pkt := packet(proto.PacketLeaderInfo, epochZxid(epoch))
	pkt.Data = binary.BigEndian.AppendUint32(nil, uint32(proto.QuorumProtocol))
	r.p.send(f.link, pkt)
}

// readAckEpoch reads a learner's ACKEPOCH, and advances its stage. current is its currentEpoch, or epochNotCounted. why
// is set if the packet is invalid.
func (f *learnerLink) readAckEpoch(pkt *Packet) (current int64, why string) {
	if pkt.Type != proto.PacketAckEpoch || len(pkt.Data) < 4 {
		return 0, fmt.Sprintf("it sent a packet of type %d instead of ACKEPOCH", pkt.Type)
	}
	f.last, f.stage, f.acked = pkt.Zxid, ackedEpoch, 0
	return int64(int32(binary.BigEndian.Uint32(pkt.Data))), ""
}

// sendUpToDate lets a learner start serving.
func (r *roster) sendUpToDate(f *learnerLink) {
	if l := r.p.lead; l != nil {
		l.settleName()
	}
	f.stage = sentUpToDate
	f.awaitedSince, f.deadline = r.p.now, r.p.now+r.p.opt.sync()
	r.p.remote(f.sid).failedSync = failedSync{}
	r.p.send(f.link, r.p.upToDatePacket())
	r.p.logLine(false, "a learner is up to date", "sid", f.sid, "observer", f.observer)
}

// dropOverdue disconnects the learners that have timed out, unless this server is too busy to read their packets.
func (r *roster) dropOverdue() {
	isOverdue := func(f *learnerLink) bool { return r.overdue(f) != "" }
	if r.p.detector.Health.Busy || !slices.ContainsFunc(r.learners, isOverdue) {
		return
	}
	for _, f := range slices.Clone(r.learners) { // drop modifies r.learners
		if why := r.overdue(f); why != "" {
			r.drop(f, why)
		}
	}
}

// packetDeadline returns when a learner's next packet is due. A learner that waits for UPTODATE has no deadline.
func (r *roster) packetDeadline(f *learnerLink) time.Duration {
	switch f.stage {
	case ackedNewLeader:
		return never
	case sentUpToDate:
		return f.deadline
	}
	return f.lastHeard + r.p.opt.init()
}

// overdue returns why a learner has timed out, or "".
func (r *roster) overdue(f *learnerLink) string {
	limit := r.p.opt.sync()
	if r.p.now >= r.packetDeadline(f) {
		return fmt.Sprintf("no response from it for %s", r.p.now-f.lastHeard)
	}
	if f.awaitedAck != 0 && f.stage == sentUpToDate && r.p.now >= f.awaitedSince+limit {
		return fmt.Sprintf("it has not acknowledged %s for %s", f.awaitedAck, limit)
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
		at = min(at, r.packetDeadline(f))
		if f.awaitedAck != 0 && f.stage == sentUpToDate {
			at = min(at, f.awaitedSince+r.p.opt.sync())
		}
	}
	return at
}
