// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"time"

	"paddock/jute"
	"paddock/proto"
)

// Contact says for how long a server may tell its clients that their sessions are alive
// (docs/internals/consensus.md#leases). A packet may have waited in a socket for any time, so every time
// here is one at which this server sent a message that was answered later.
type Contact struct {
	// Heard is a time at which no later leader had begun.
	Heard time.Duration
	// Leads is the epoch that this server leads, or 0. It may expire the sessions that were due
	// at Heard.
	Leads int64
	// Paused is the length of all pauses that this server has counted as a leader (pause.go).
	// What it grows by is added to the timeouts of the sessions.
	Paused time.Duration
	// NoExpiryBefore stops all expiry, because paddock e7dcb21 may have renewed any lease until then.
	NoExpiryBefore time.Duration
	// A learner's leader has all the reports of active sessions that were sent from Since to
	// Received.
	Since, Received time.Duration
	// A quorum had no word from a leader from VouchedSince to Vouched. Every leader counts that
	// as a pause.
	VouchedSince, Vouched time.Duration

	Away  bool // other servers may well serve, and this one cannot: its clients should move
	Quick bool // the voters replace a silent leader without waiting for SyncLimit

	Keeper bool // every voter has Options.Keeper; an election does not change it
}

// beat is the data of a paddock's PING to a learner (docs/protocol/quorum.md#heartbeats). Other
// learners ignore it.
type beat struct {
	quick   bool
	answers int64         // PINGs of the learner on this link whose reports the leader has
	lag     time.Duration // by how much the last of them came after the leader's Contact.Heard
	deaf    time.Duration // for how long no packets of a quorum have reached the leader
	slack   time.Duration // the round trip, with its spread
	keeper  bool          // Contact.Keeper; left out if false
}

func (b *beat) Fields(c *jute.Coder) {
	c.Bool(&b.quick)
	c.Long(&b.answers)
	c.Long((*int64)(&b.lag))
	c.Long((*int64)(&b.deaf))
	c.Long((*int64)(&b.slack))
	if b.keeper || c.Decoding() && len(c.Rest()) > 0 {
		c.Bool(&b.keeper)
	}
}

// answerBits is what a paddock answers to a beat, inverted, in place of the zxid. Other learners
// repeat the leader's zxid, which is not negative.
type answerBits int64

const (
	answerQuick      answerBits = 1 << iota // it has Options.Quick
	answerLapsed                            // it may have told others that the leader is silent
	answerStalled                           // its disk hangs
	answerKeeper                            // it has Options.Keeper
	answerOneRespite                        // see Peer.noOldLeasesRemain
)

// bitsOf returns the bits in the zxid of an answer. The answers of other learners have none.
func bitsOf(z proto.Zxid) answerBits { return answerBits(max(0, ^z)) }

// period is the time between two rounds of pings.
func (o *Options) period() time.Duration {
	if o.Heartbeat > 0 {
		return o.Heartbeat
	}
	return o.Tick / 2
}

// lapse is the silence of which a leader is told. It is shorter than one for which voters vouch,
// since their clocks differ.
func (o *Options) lapse() time.Duration { return o.Suspect * 9 / 10 }

// round is a PING that a leader has sent.
type round struct {
	number uint64
	sent   time.Duration
}

// pulse is what a leader or an observer master knows of the pings on one link.
type pulse struct {
	rounds    []round       // not answered yet
	confirmed uint64        // the last round that is
	answered  time.Duration // when the last message that it has answered was sent
	offered   time.Duration // when NEWLEADER was sent

	arrivals    []time.Duration // of its PINGs whose reports the leader may not have yet
	answers     int64           // how many others it has sent
	lastArrival time.Duration   // of those

	trip, spread time.Duration // of the round trip, smoothed as in TCP
}

// answer records that the oldest round is answered.
func (u *pulse) answer(now time.Duration) {
	r := u.rounds[0]
	u.rounds, u.confirmed, u.answered = u.rounds[1:], r.number, r.sent
	off := now - r.sent - u.trip
	u.trip += off / 8
	u.spread += (off.Abs() - u.spread) / 4
}

// sendPing sends a PING to a learner. The leader has the reports that came here before received.
func (r *roster) sendPing(f *learnerLink, z proto.Zxid, b beat, received time.Duration) {
	n := 0
	for ; n < len(f.arrivals) && f.arrivals[n] < received; n++ {
		f.lastArrival = f.arrivals[n]
	}
	f.arrivals, f.answers = slices.Delete(f.arrivals, 0, n), f.answers+int64(n)
	b.answers, b.lag = f.answers, max(0, f.lastArrival-r.p.contact.Heard)
	b.slack += f.trip + 4*f.spread
	b.keeper = r.p.contact.Keeper
	k := packet(proto.PacketPing, z)
	if r.p.opt.Heartbeat > 0 && (r.p.learn == nil || r.p.learn.beats) {
		k.Data = jute.Marshal(&b)
	}
	r.p.send(f.link, k)
}

// since returns the latest time t for which a quorum has at(f) >= t.
func (l *leader) since(at func(*learnerLink) time.Duration) (t time.Duration) {
	if l.quorums(func(*learnerLink) bool { return false }) {
		return l.p.now // this server is a quorum by itself
	}
	for _, f := range l.learners {
		if u := at(f); u > t && l.quorums(func(g *learnerLink) bool { return g.stage >= hasAcked && at(g) >= u }) {
			t = u
		}
	}
	return t
}

// deaf returns for how long this leader has listened in vain for a quorum.
func (l *leader) deaf() time.Duration {
	return l.p.now - max(l.p.awake, l.since(func(f *learnerLink) time.Duration { return f.heard }))
}

// answer is a PING that a learner has sent.
type answer struct {
	sent    time.Duration
	reports bool
}

// ping answers a PING of the leader or the observer master.
func (f *learner) ping(k *Packet) {
	p, c := f.p, &f.p.contact
	var b beat
	f.beats = p.opt.Heartbeat > 0 && k.Data != nil && jute.Unmarshal(k.Data, &b) == nil && min(b.lag, b.deaf, b.slack) >= 0
	b.slack = min(b.slack, p.opt.sync())
	f.ahead, p.trusts = k.Zxid, f.beats && (p.trusts || f.state >= ackedHistory)
	if f.state != serving {
		return
	}
	p.followKeeper(f.beats && b.keeper)
	reply := Packet{Packet: proto.Packet{Type: proto.PacketPing, Zxid: k.Zxid, Data: k.Data, Auth: k.Auth}, Body: Body{Report: p.now}}
	if !f.beats {
		// Such a leader answers nothing, so the time of arrival has to do.
		if p.now >= p.staleUntil {
			c.Heard, c.Received = p.now, p.now
		}
		p.send(f.link, reply)
		return
	}
	for ; f.answers < b.answers && len(f.unconfirmed) > 0; f.answers++ {
		a := f.unconfirmed[0]
		f.unconfirmed, f.confirmedAt = f.unconfirmed[1:], a.sent
		if a.reports {
			c.Received = a.sent
		}
	}
	c.Heard, c.Quick = max(c.Heard, f.confirmedAt-b.lag), b.quick && p.opt.Quick
	f.beat = b
	f.noQuorum = b.deaf >= p.opt.Suspect
	f.beat.deaf = f.countedDeafness(b.deaf)

	reply.Zxid, reply.Data = ^proto.Zxid(p.answerBits()), []byte{}
	if p.now < f.reportAt { // a report walks all clients
		reply.Body.Report = 0
	} else {
		f.reportAt = p.now + min(p.opt.Tick/4, 5*p.opt.Heartbeat)
	}
	f.unconfirmed = append(f.unconfirmed, answer{p.now, reply.Body.Report != 0})
	p.send(f.link, reply)
}

// countedDeafness returns how much of the time in which the leader has heard no quorum counts as its
// silence. That is the time for which this learner's own answers have gone unconfirmed. Otherwise one
// slow follower that the quorum needs would make all the others elect.
func (f *learner) countedDeafness(deaf time.Duration) time.Duration {
	if len(f.unconfirmed) == 0 {
		return 0
	}
	return max(0, min(deaf-f.p.opt.Heartbeat, f.p.now-f.unconfirmed[0].sent))
}

func (p *Peer) answerBits() (bits answerBits) {
	if p.opt.Quick {
		bits |= answerQuick
	}
	if p.opt.Keeper {
		bits |= answerKeeper
	}
	if p.lapsed {
		bits |= answerLapsed
	}
	if p.noOldLeasesRemain() {
		bits |= answerOneRespite
	}
	if p.health.Stalled {
		bits |= answerStalled
	}
	p.lapsed = false
	return bits
}
