// SPDX-License-Identifier: Apache-2.0

package zab

import "paddock/proto"

// ping begins a round.
func (l *leader) ping() {
	l.round++
	l.p.contact.Quick = l.serving && l.p.allQuick()
	if l.serving {
		l.p.decideKeeper()
	}
	b := beat{quick: l.p.contact.Quick, deaf: l.deaf()}
	for _, f := range l.learners {
		if f.stage < inSync {
			continue
		}
		if f.stage == isServed { // an Apache learner does not answer before UPTODATE
			f.rounds = append(f.rounds, round{l.round, l.p.now})
		}
		l.sendPing(f, l.proposed, b, never)
	}
	l.passBarriers()
}

// pong handles the answer to the oldest unanswered ping.
func (l *leader) pong(f *learnerLink, k *Packet) {
	if len(f.rounds) == 0 {
		l.drop(f, "it answered a ping that was not sent")
		return
	}
	first := f.answered == 0
	f.answer(l.p.now)
	f.arrivals = append(f.arrivals, l.p.now)
	l.p.announced(f.sid, k.Zxid)
	bits := bitsOf(k.Zxid)
	if bits&answerStalled != 0 && l.p.stuck() {
		f.since = l.p.now // no quorum of disks is faster, and an election would need them all the same
	}
	if l.p.election.isVoter(f.sid) { // an observer is in no quorum, and vouches for nothing
		l.advanceHeard(reportOf(bits, first))
	}
	if len(k.Data) > 0 {
		l.p.out.Requests = append(l.p.out.Requests, Forwarded{f.link, f.sid, k.Packet})
	}
	l.passBarriers()
}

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
	if l.round == 0 || l.quorums(func(f *learnerLink) bool { return f.confirmed >= l.round }) {
		return l.round
	}
	low := uint64(0)
	for _, f := range l.learners {
		if c := f.confirmed; c > low && l.quorums(func(g *learnerLink) bool { return g.confirmed >= c }) {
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
		case b.round > done || b.zxid > max(l.p.decided, epochZxid(l.p.epoch)):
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
