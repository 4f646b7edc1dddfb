// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"fmt"
	"slices"

	"paddock/proto"
)

// master is a follower's service to observers (docs/protocol/quorum.md#observer-masters). It
// synchronises them and forwards the leader's commits, which takes load off the leader. It
// exists while this server is an up-to-date follower.
//
// Apache's server keeps recent commits to bridge the gap between an observer's synchronisation
// and the start of forwarding. Here both happen in one step, so there is no gap.
type master struct {
	roster
	queue []Packet // decided and not yet sent to the observers
}

func newMaster(p *Peer) *master { return &master{roster: newRoster(p)} }

func (m *master) leave() {
	for _, f := range m.learners {
		m.p.close(f.link, "this server is no longer a follower")
	}
}

func (m *master) received(ev Received) {
	f := m.recordHeard(ev.Link)
	for i := range ev.Packets {
		if m.byLink[ev.Link] != f || f == nil {
			return // an earlier packet ended the link
		}
		m.packet(f, &ev.Packets[i])
	}
}

func (m *master) packet(f *learnerLink, k *Packet) {
	switch {
	case f.stage == isNew:
		why := m.readLearnerInfo(f, k)
		if why == "" && !f.observer {
			why = "it connected as a follower, but an observer master accepts only observers"
		}
		if why != "" {
			m.drop(f, why)
			return
		}
		f.stage = hasInfo
		m.sendLeaderInfo(f, m.p.epoch)
	case f.stage == hasInfo:
		if _, why := f.readAckEpoch(k); why != "" {
			m.drop(f, why)
			return
		}
		m.bringReady()
	case k.Type == proto.PacketAck:
		m.ack(f, k.Zxid)
	case k.Type == proto.PacketPing:
		f.pings.Arrived(m.p.now)
		if len(k.Data) > 0 {
			m.p.learn.pings.ReportSoon()
			m.pass(f, k)
		}
	case k.Type == proto.PacketRequest || k.Type == proto.PacketRevalidate:
		m.pass(f, k)
	default:
		m.drop(f, fmt.Sprintf("it sent an unexpected packet of type %d", k.Type))
	}
}

// pass gives the driver a packet to relay to the leader.
func (m *master) pass(f *learnerLink, k *Packet) {
	m.p.out.Requests = append(m.p.out.Requests, Forwarded{f.link, f.sid, k.Packet})
}

// bringReady synchronises the waiting observers. One that is ahead of this server in the
// current epoch got more from another master. It waits until this server has caught up;
// Apache's server truncates it.
func (m *master) bringReady() {
	p := m.p
	for _, f := range m.learners {
		if f.stage != ackedEpoch || f.probing || int64(f.last.Epoch()) == p.epoch && f.last > p.lastCommitted {
			continue
		}
		m.syncLearnerTo(f, p.historyTo(p.lastCommitted), nil)
	}
}

func (m *master) probed(ev Probed) {
	f := m.byLink[ev.Link]
	if f == nil || !f.probing {
		return
	}
	f.probing = false
	m.syncLearnerTo(f, m.p.historyTo(m.p.lastCommitted), &ev)
}

// ack handles an observer's ACK of NEWLEADER. Observers acknowledge nothing else.
func (m *master) ack(f *learnerLink, z proto.Zxid) {
	switch {
	case z != epochZxid(m.p.epoch):
		m.drop(f, fmt.Sprintf("it acknowledged %s, and is an observer", z))
	case f.stage == sentNewLeader:
		f.stage = ackedNewLeader
		m.sendUpToDate(f)
	}
}

// decides queues the pending transaction z, now committed, for the observers. heir is the data
// of a COMMITANDACTIVATE, or nil for a COMMIT.
func (m *master) decides(z proto.Zxid, heir []byte) {
	if len(m.learners) == 0 {
		return
	}
	p := m.p
	e := p.pending[p.pendingAfter(z-1)]
	k := proposal(proto.PacketInform, e)
	if heir != nil {
		k.Type, k.Data = proto.PacketInformAndActivate, append(slices.Clip(heir), e.Data...)
	}
	m.queue = append(m.queue, k)
}

// flush sends what was decided.
func (m *master) flush() {
	if len(m.queue) == 0 {
		return
	}
	for _, f := range m.learners {
		if f.forward {
			m.p.send(f.link, m.queue...)
			f.sentUpTo = m.p.lastCommitted
		}
	}
	m.queue = nil
}

// answer relays the leader's SYNC or REVALIDATE to the observer that asked, after all earlier
// commits.
func (m *master) answer(k *Packet) {
	if m.byLink[k.For] != nil {
		m.flush()
		m.p.send(k.For, Packet{Packet: k.Packet})
	}
}

// settle sends the queued commits, and synchronises the observers that waited for them.
func (m *master) settle() {
	m.flush()
	m.bringReady()
}

// ping relays the leader's PING. Observers are not pinged otherwise, since some take any
// packet as a sign that the leader hears of their sessions.
func (m *master) ping() {
	m.flush()
	z := m.p.lastCommitted
	if m.p.learn.pings.Beats {
		z = m.p.last // see failureDetector.retreat
	}
	for _, f := range m.learners {
		if f.stage >= sentNewLeader {
			m.sendPing(f, z, m.p.learn.pings.Last, m.p.detector.Lease.Received)
		}
	}
}

// masters is the list of servers that an observer asks to be its master, one
// after the other.
type masters struct {
	voters []int64 // the voters that order was made from
	order  []int64
	at     int
}

// next returns the next server to ask. round reports that all have been tried.
func (l *masters) next(p *Peer) (sid int64, round bool) {
	if v := p.committedConfig.Voters(); !slices.Equal(v, l.voters) {
		l.voters, l.order, l.at = v, slices.Clone(v), 0
		p.opt.Rand.Shuffle(len(l.order), func(i, j int) { l.order[i], l.order[j] = l.order[j], l.order[i] })
	}
	if len(l.order) == 0 {
		return 0, true
	}
	if l.at == len(l.order) {
		l.at, round = 0, true
	}
	l.at++
	return l.order[l.at-1], round
}
