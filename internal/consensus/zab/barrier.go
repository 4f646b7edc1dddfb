// SPDX-License-Identifier: Apache-2.0

package zab

import "paddock/proto"

// barrier waits for a round of pings that begins after the request. A follower that answers
// has no other leader yet, so no other leader can have had a quorum.
func (l *leader) barrier(ev Barrier) {
	b := barrier{ev, l.proposed, l.round + 1}
	l.barriers = append(l.barriers, b)
	if l.confirmed() >= l.round {
		l.ping()
	}
}

// confirmed is the last round that a quorum has answered.
func (l *leader) confirmed() uint64 {
	if l.round == 0 || l.hasQuorums(func(f *learnerLink) bool { return f.pings.Confirmed >= l.round }) {
		return l.round
	}
	low := uint64(0)
	for _, f := range l.learners {
		if c := f.pings.Confirmed; c > low && l.hasQuorums(func(g *learnerLink) bool { return g.pings.Confirmed >= c }) {
			low = c
		}
	}
	return low
}

func (l *leader) passBarriers() {
	if len(l.barriers) == 0 {
		return
	}
	done, ask := l.confirmed(), false
	kept := l.barriers[:0]
	for _, b := range l.barriers {
		f := l.byLink[b.Link]
		switch {
		case b.round > done || b.zxid > max(l.p.lastCommitted, epochZxid(l.p.epoch)):
			kept = append(kept, b)
			ask = ask || b.round > l.round
		case f != nil:
			l.p.send(f.link, packet(proto.PacketSync, 0))
		case b.Link == 0:
			l.p.out.Passed = append(l.p.out.Passed, b.Token)
		}
	}
	l.barriers = kept
	if ask && done >= l.round {
		l.ping()
	}
}
