// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"fmt"
	"time"

	"paddock/internal/consensus/liveness"
	"paddock/internal/consensus/quorum"
	"paddock/internal/data/lineage"
	"paddock/jute"
	"paddock/proto"
)

// learner is the state of a peer that follows or observes (docs/protocol/quorum.md#joining). This file has its
// connection and timers, learner_sync.go has discovery and synchronisation, and learner_serve.go the broadcast stage.
//
// The leader sends its history, and then NEWLEADER. The learner makes the history durable, saves currentEpoch, and only
// then acknowledges NEWLEADER. New proposals are buffered until UPTODATE. The tree does not change before UPTODATE,
// except after a SNAP: then the history is applied to the tree at once, and saved as a snapshot.
type learner struct {
	p         *Peer
	leader    int64
	server    int64         // the leader or observer master to connect to
	dialAt    time.Duration // when to dial; 0 if already dialled
	began     time.Duration
	link      LinkID
	lastHeard time.Duration
	via       string // DIFF, TRUNC or SNAP

	observer bool
	offered  *lineage.Lineage // the leader's lineage; nil if it has sent none
	epoch    int64            // from LEADERINFO
	state    learnerState
	snap     bool       // a SNAP is loaded, and saving it has not been requested yet
	treeZxid proto.Zxid // after a SNAP, the last transaction applied to the tree
	diffEnd  proto.Zxid // the last zxid of the history, according to DIFF
	previous proto.Zxid // the last proposal received during synchronisation, to detect gaps

	snapshotEnd   lineage.SnapshotEnd // while snap is set: the SNAP's last transaction, for the lineage file
	treeFuzzyUpTo proto.Zxid          // the SNAP may contain parts of transactions up to here

	hasNewLeader bool
	// owesTreeAck means that proposals after NEWLEADER go into the snapshot instead of the log, so they need their own
	// ACK.
	owesTreeAck bool

	// buffered holds the transactions received during synchronisation that are not logged yet. The first
	// bufferedCommitted of them are committed.
	buffered          []Entry
	bufferedCommitted int

	membership    *quorum.Config // from NEWLEADER
	unacked       []proto.Zxid   // queued for the log and not acknowledged yet
	batchEnd      proto.Zxid     // the last proposal in the current batch of packets; only a capacity hint
	postponed     []Packet       // packets received while the driver loads or truncates the data
	servesClients bool

	// An observer behind an observer master confirms its leader by asking the voters: see ask.
	reports   map[int64]report
	confirmed bool
	askAt     time.Duration

	keepaliveAt time.Duration // see sendKeepalive

	pings liveness.Uplink
	ahead proto.Zxid // the leader's last proposal, as of its last ping
}

type learnerState uint8

const (
	dialing          learnerState = iota
	sentInfo                      // FOLLOWERINFO or OBSERVERINFO is sent
	sentEpoch                     // ACKEPOCH is sent, or waits for acceptedEpoch to be saved
	receivingHistory              // DIFF, TRUNC or SNAP has arrived
	savingHistory                 // the history is complete, and is being written to disk
	ackedHistory                  // NEWLEADER is acknowledged
	serving                       // UPTODATE has arrived
)

func newLearner(p *Peer, leader int64) *learner {
	return &learner{p: p, leader: leader, server: leader, began: p.now, observer: p.role == proto.Observing,
		lastHeard: p.now}
}

// start dials the leader. An observer may dial an observer master instead, and may wait a random time first.
func (f *learner) start() {
	p := f.p
	wait := time.Duration(0)
	if f.observer {
		again := true
		if p.opt.MasterPort != 0 {
			f.server, again = p.masters.next(p)
		}
		if again {
			wait = p.jitter(p.opt.DialDelay)
		}
	}
	if wait == 0 {
		f.dial()
		return
	}
	f.dialAt = p.now + wait
	f.lastHeard = f.dialAt
}

// handleStaleLeader handles an elected leader whose epoch is older than this server's last transaction. A quorum began
// that later epoch, so the votes may be stale, and the server starts another election. If the result persists, either
// the others have lost their data or this server has another ensemble's. It then stops, because the leader would erase
// its data. (A leader with a different lineage is rejected earlier, in the election.)
func (f *learner) handleStaleLeader(epoch int64) {
	p := f.p
	p.staleLeaders++
	if p.staleLeaders > 2 {
		p.out.Stop = fmt.Errorf("server %d is the leader in epoch %d, "+
			"but lacks the znodes that this server has from epoch %d, "+dataLossAdvice,
			f.leader, epoch, p.last.Epoch())
		return
	}
	p.look("the leader's epoch is older than this server's last transaction", "leader", f.leader, "epoch", epoch,
		"zxid", p.last)
	p.lookAt = p.now + liveness.RetryPause
}

func (f *learner) dial() {
	p := f.p
	f.dialAt = 0
	m, ok := p.committedConfig.Member(f.server)
	if !ok && p.proposedConfig != nil {
		m, ok = p.proposedConfig.Member(f.server)
	}
	if !ok {
		p.look(fmt.Sprintf("the elected leader %d is not in the membership", f.leader))
		return
	}
	d := &Dial{Leader: f.server, Member: m, Timeout: time.Duration(p.opt.ConnectLimit) * p.opt.Tick}
	if f.observer {
		d.Port = p.opt.MasterPort
	}
	p.out.Dial = d
}

func (f *learner) leave() {
	if f.link != 0 {
		f.p.close(f.link, "this server is no longer a follower")
	}
}

// linkUp starts discovery by sending FOLLOWERINFO or OBSERVERINFO.
func (f *learner) linkUp(id LinkID) {
	p := f.p
	f.link, f.state, f.lastHeard = id, sentInfo, p.now
	pkt := packet(proto.PacketFollowerInfo, epochZxid(max(p.acceptedEpoch, p.descent.forgottenEpoch(f.leader))))
	if f.observer {
		pkt.Type = proto.PacketObserverInfo
	}
	pkt.Data = jute.Marshal(&proto.LearnerInfo{ServerID: p.sid, Protocol: proto.QuorumProtocol,
		ConfigVersion: p.versionFor(f.server)})
	p.send(id, p.descent.withCard(pkt))
}

// A connection that ends before the leader's first packet is treated as refused, because a proxy accepts connections
// even if the leader is not listening yet. The learner redials; after a new election it would be too early again.
const (
	redialFor   = 500 * time.Millisecond
	redialPause = 20 * time.Millisecond
)

func (f *learner) linkDown(ev LinkDown) {
	if f.link == 0 && f.state != dialing {
		return
	}
	up := f.link != 0
	f.link = 0
	if up && f.state == sentInfo && f.server == f.leader && f.p.now < f.began+redialFor {
		f.state, f.dialAt = dialing, f.p.now+redialPause
		f.lastHeard = f.dialAt
		return
	}
	if up && f.server == f.leader { // so that the election does not wait for the old leader
		f.p.election.reachable(f.leader, false)
	}
	if !up {
		f.p.detector.DialFailed(f.p.now, f.attempt())
	}
	f.p.look("lost the connection to the leader", "leader", f.leader, "via", f.server, "err", ev.Err)
}

// timeout returns how long the leader may be unresponsive in the current state.
func (f *learner) timeout() time.Duration {
	switch {
	case f.state == dialing:
		// The driver has its own, shorter timeout for dialling.
		return f.p.opt.init() + time.Duration(f.p.opt.ConnectLimit)*f.p.opt.Tick
	case f.state < savingHistory:
		return f.p.opt.init()
	case f.state == savingHistory:
		return 2 * f.p.opt.init() // writing a snapshot may take long
	}
	return f.p.opt.sync()
}

func (f *learner) tick() {
	if f.dialAt != 0 && f.p.now >= f.dialAt {
		f.dial()
		if f.p.learn != f {
			return
		}
	}
	if f.giveUp() {
		return
	}
	if f.p.now >= f.lastHeard+f.timeout() && f.p.restoring == nil && !f.p.detector.Health.Busy {
		f.p.look(fmt.Sprintf("no response from the leader for %s", f.timeout()), "leader", f.leader)
		return
	}
	f.ask()
	if f.state == savingHistory {
		f.sendKeepalive()
	}
}

// sendKeepalive periodically sends the leader a vote until NEWLEADER is acknowledged. Otherwise the leader would drop
// this learner after initLimit, and start the same long synchronisation again.
func (f *learner) sendKeepalive() {
	if f.p.now >= f.keepaliveAt {
		f.keepaliveAt = f.p.now + f.p.opt.init()/4
		f.p.election.send(f.server, f.p.election.current)
	}
}

// wake returns when tick is next needed.
func (f *learner) wake() time.Duration {
	if f.p.restoring != nil || f.p.detector.Health.Busy {
		return never
	}
	if f.dialAt != 0 {
		return f.dialAt
	}
	if f.state == savingHistory {
		return min(f.keepaliveAt, f.lastHeard+f.timeout())
	}
	if f.state == serving && f.doubts() {
		return min(f.askAt, f.lastHeard+f.timeout())
	}
	return f.lastHeard + f.timeout()
}

func (f *learner) received(ev Received) {
	f.hearLeader()
	f.process(ev.Packets)
}

// process handles packets in order, after any postponed ones. It postpones the rest if one of them starts a restore.
func (f *learner) process(packets []Packet) {
	p := f.p
	if len(f.postponed) > 0 {
		f.postponed = append(f.postponed, packets...)
		packets, f.postponed = f.postponed, nil
	}
	f.batchEnd = lastProposal(packets)
	for i := range packets {
		if p.restoring != nil {
			f.postponed = append(f.postponed, packets[i:]...)
			return
		}
		if err := f.handlePacket(&packets[i]); err != nil {
			p.look(err.Error(), "leader", f.leader)
		}
		if p.learn != f || p.out.Stop != nil {
			return
		}
	}
	f.sendAcks()
	if p.master != nil {
		p.master.settle()
	}
	f.startServing()
}

// handlePacket dispatches one packet by the learner's state. An error makes the learner leave this leader.
func (f *learner) handlePacket(pkt *Packet) error {
	switch {
	case pkt.Type == proto.PacketPing:
		f.ping(pkt)
		if f.p.master != nil {
			f.p.master.ping()
		}
		return nil
	case pkt.Type == packetLineage:
		return f.named(pkt)
	case f.state == sentInfo:
		return f.handleLeaderInfo(pkt)
	case f.state == sentEpoch:
		return f.beginSync(pkt)
	case f.state == receivingHistory || f.state == savingHistory || f.state == ackedHistory:
		if err := f.handleSyncPacket(pkt); err != nil {
			return err
		}
		return f.saveIfComplete()
	case f.state == serving:
		return f.handleBroadcast(pkt)
	}
	return fmt.Errorf("the leader sent an unexpected packet of type %d during the handshake", pkt.Type)
}
