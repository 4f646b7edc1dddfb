// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strconv"
	"time"

	"paddock/internal/consensus/zab"
	"paddock/internal/observe/meter"
	"paddock/proto"
)

// recorder updates the meters from the peer's input and output. The loop owns it. It times
// the last transaction of a step, and counts the others as equally old.
type recorder struct {
	*meter.Quorum
	node *node

	status               zab.Status
	roleSince, downSince time.Duration
	proposed             []stamp // the latest batches, in order
	learners             map[zab.LinkID]*learnerMeters
}

// stamp says when the transactions up to a zxid were proposed.
type stamp struct {
	last proto.Zxid
	at   time.Duration
}

// keptStamps is how many batches are remembered at least. Earlier ones count as the oldest of these.
const keptStamps = 4096

type learnerMeters struct {
	ack, queue, wait *meter.Entry

	catchingUp *meter.Distribution // Diffs or Snaps, until it is up to date
	unflushed  bool
	packets    int           // queued since the link was last idle
	since      time.Duration // when that was
}

func newRecorder(n *node) *recorder {
	r := &recorder{Quorum: &n.opt.Pipeline.Meters().Quorum, node: n, learners: map[zab.LinkID]*learnerMeters{}}
	r.Looking.Add(1) // a peer begins with an election, and does not announce it
	return r
}

// stepped records a step that began at now, before its result is executed.
func (r *recorder) stepped(event zab.Event, o *zab.Out, now time.Duration) {
	switch ev := event.(type) {
	case zab.Propose:
		r.stamp(ev.Entries[len(ev.Entries)-1].Zxid, now)
		r.Propose.TookTogether(r.node.now()-now, len(ev.Entries))
	case zab.Received:
		if l := r.learners[ev.Link]; l != nil && l.catchingUp == nil {
			r.acks(&l.ack.Distribution, ev.Packets, now)
		} else if ev.Link == r.status.Link && r.status.Stage == zab.Broadcast {
			r.fromLeader(ev.Packets, now)
		}
	case zab.LinkDown:
		delete(r.learners, ev.Link)
	}
	if len(o.Commit) > 0 && r.status.Stage == zab.Broadcast {
		r.committed(o.Commit, now)
	}
	if o.Became != nil {
		r.became(*o.Became, now)
	}
	if o.Deserted {
		r.Disloyal.Add(1)
	}
	for _, to := range o.Send {
		if to.Link == r.status.Link {
			r.acks(&r.AckAge, to.Packets, now)
		} else {
			r.toLearner(to, now)
		}
	}
}

func (r *recorder) became(s zab.Status, now time.Duration) {
	if looking := s.Role == proto.Looking; looking != (r.status.Role == proto.Looking) {
		if looking {
			r.Looking.Add(1)
		} else {
			r.Election.Took(now - r.roleSince)
		}
		r.roleSince = now
	}
	switch served, serves := r.status.Stage == zab.Broadcast, s.Stage == zab.Broadcast; {
	case served && !serves:
		r.downSince, r.roleSince, r.proposed = now, now, nil
	case serves && !served:
		r.Unavailable.Took(now - r.downSince)
		switch s.Role {
		case proto.Leading:
			r.LeaderUnavailable.Took(now - r.downSince)
		case proto.Following:
			r.FollowerSync.Took(now - r.roleSince)
		case proto.Observing:
			r.ObserverSync.Took(now - r.roleSince)
		}
	}
	r.status = s
}

func (r *recorder) stamp(last proto.Zxid, at time.Duration) {
	if len(r.proposed) == 2*keptStamps {
		r.proposed = slices.Delete(r.proposed, 0, keptStamps)
	}
	r.proposed = append(r.proposed, stamp{last, at})
}

// sinceProposal records the age of transaction z, n times.
func (r *recorder) sinceProposal(d *meter.Distribution, z proto.Zxid, n int, now time.Duration) {
	i, _ := slices.BinarySearchFunc(r.proposed, z, func(s stamp, z proto.Zxid) int { return cmp.Compare(s.last, z) })
	if i < len(r.proposed) {
		d.TookEach(now-r.proposed[i].at, n)
	}
}

func (r *recorder) acks(d *meter.Distribution, packets []zab.Packet, now time.Duration) {
	n, last := 0, proto.Zxid(0)
	for i := range packets {
		if p := &packets[i]; p.Type == proto.PacketAck && p.Zxid.Counter() != 0 { // 0 acknowledges the epoch
			n, last = n+1, p.Zxid
		}
	}
	if n > 0 {
		r.sinceProposal(d, last, n, now)
	}
}

func (r *recorder) committed(entries []zab.Entry, now time.Duration) {
	last := &entries[len(entries)-1]
	if r.status.Role == proto.Leading {
		r.Commits.Add(int64(len(entries)))
		r.sinceProposal(&r.QuorumAck, last.Zxid, len(entries), now)
		return
	}
	r.CommitsReceived.Add(int64(len(entries)))
	r.CommitAge.TookEach(ageOf(last.Data), len(entries))
	if len(r.learners) > 0 {
		r.RelayCommit.TookTogether(r.node.now()-now, len(entries))
	}
}

func (r *recorder) fromLeader(packets []zab.Packet, now time.Duration) {
	var last *zab.Packet
	n := 0
	for i := range packets {
		if packets[i].Type == proto.PacketProposal {
			n, last = n+1, &packets[i]
		}
	}
	if n == 0 {
		return
	}
	age := ageOf(last.Data)
	r.stamp(last.Zxid, now-age)
	r.ProposalsReceived.Add(int64(n))
	r.ProposalAge.TookEach(age, n)
	if len(r.learners) > 0 {
		r.RelayProposal.TookTogether(r.node.now()-now, n)
	}
}

// ageOf returns the time since the leader prepared an encoded transaction.
func ageOf(txn []byte) time.Duration {
	const timeAt = 8 + 4 + 8 // after session, cxid and zxid
	if len(txn) < timeAt+8 {
		return 0
	}
	return time.Duration(time.Now().UnixMilli()-int64(binary.BigEndian.Uint64(txn[timeAt:]))) * time.Millisecond
}

// learner returns the meters of the learner on a link, or nil.
func (r *recorder) learner(link zab.LinkID) *learnerMeters {
	if r.learners[link] == nil {
		if sid := r.node.view.sidOf(link); sid >= 0 {
			key := strconv.FormatInt(sid, 10)
			r.learners[link] = &learnerMeters{ack: r.Ack.Of(key), queue: r.SendQueue.Of(key), wait: r.SendTime.Of(key)}
		}
	}
	return r.learners[link]
}

func (r *recorder) toLearner(to zab.Sending, now time.Duration) {
	l := r.learner(to.Link)
	if l == nil {
		return
	}
	if l.packets == 0 || !l.unflushed && r.node.links.Idle(to.Link) {
		l.packets, l.since = 0, now
	}
	l.packets, l.unflushed = l.packets+len(to.Packets), true
	for i := range to.Packets {
		switch to.Packets[i].Type {
		case proto.PacketDiff, proto.PacketTrunc:
			r.catchUp(l, &r.Diffs)
		case proto.PacketSnap:
			r.catchUp(l, &r.Snaps)
		case proto.PacketUpToDate:
			l.catchingUp = nil
		}
	}
}

// catchUp records how many learners catch up in the same way as l.
func (r *recorder) catchUp(l *learnerMeters, way *meter.Distribution) {
	l.catchingUp = way
	n := 0
	for _, other := range r.learners {
		if other.catchingUp == way {
			n++
		}
	}
	way.Add(n)
}

// flushed records the queues of the links that the loop has just flushed.
func (r *recorder) flushed() {
	for _, l := range r.learners {
		if l.unflushed {
			l.unflushed = false
			l.queue.Add(l.packets)
			l.wait.Took(r.node.now() - l.since)
		}
	}
}

// countRequests records the requests that learners have sent together.
func (n *node) countRequests(list []zab.Forwarded) {
	if len(list) == 0 {
		return
	}
	m := &n.opt.Pipeline.Meters().Quorum
	m.Requests.Add(len(list))
	for i := range list {
		if list[i].Packet.Type == proto.PacketRevalidate {
			m.Revalidations.Add(1)
		}
	}
}
