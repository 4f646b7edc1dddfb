// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"slices"
	"time"

	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// Learner describes the link to a server that learns from this one.
type Learner struct {
	Sid              int64
	Peer             string
	Observer, Synced bool
	Acked            proto.Zxid // it has logged all up to this; 0 until it is synced. Observers acknowledge no proposals.
	Silent           time.Duration
	QueuedBytes      int
}

// Learners returns those that have said who they are.
func (d *Driver) Learners() (list []Learner) {
	d.view.mu.Lock()
	defer d.view.mu.Unlock()
	for link, l := range d.view.learners {
		if l.sid >= 0 {
			list = append(list, Learner{l.sid, l.peer.String(), l.observer, l.synced, l.acked, d.now() - l.heard, d.links.Output(link).QueuedBytes})
		}
	}
	return list
}

// CutLearner closes the link of a learner whose address matches, and returns that address or "".
// The learner connects again.
func (d *Driver) CutLearner(matches func(addr string) bool) (addr string) {
	var found zab.LinkID
	d.view.mu.Lock()
	for link, l := range d.view.learners {
		if matches(l.peer.String()) {
			found, addr = link, l.peer.String()
		}
	}
	d.view.mu.Unlock()
	if addr != "" {
		d.links.Close(found, "an operator closed this quorum connection")
	}
	return addr
}

// offer notes where the history ends that packets bring to a learner, if they do. The learner
// acknowledges all of it with the zxid of NEWLEADER.
func (v *view) offer(link zab.LinkID, packets []zab.Packet) {
	end := slices.IndexFunc(packets, func(p zab.Packet) bool { return p.Type == proto.PacketNewLeader })
	if end < 0 {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if l := v.learners[link]; l != nil {
		for _, p := range packets[:end] {
			if p.Type == proto.PacketDiff || p.Type == proto.PacketTrunc || p.Type == proto.PacketSnap || p.Type == proto.PacketCommit {
				l.offered = max(l.offered, p.Zxid)
			}
		}
	}
}

func (l *learnerView) ack(z proto.Zxid) {
	if z.Counter() == 0 {
		z = max(z, l.offered)
	}
	l.acked = max(l.acked, z)
}
