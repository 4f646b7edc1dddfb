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
// then acknowledges NEWLEADER. New proposals are buffered until UPTODATE. No transaction is applied before UPTODATE,
// except after a SNAP: then the history is applied to the tree at once, and saved as a snapshot.
type learner struct {
	p         *Peer
	leader    int64
	server    int64         // the leader or observer master to connect to
	dialAt    time.Duration // when to dial; 0 if already dialled
	began     time.Duration
	link      LinkID
	lastHeard time.Duration
	syncKind  string // DIFF, TRUNC or SNAP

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
	yields        bool // the leader's last ping asked this server to be no candidate (handover_to.go)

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
func (ln *learner) start() {
	p := ln.p
	wait := time.Duration(0)
	if ln.observer {
		mustWait := true
		if p.opt.MasterPort != 0 {
			ln.server, mustWait = p.masters.next(p) // it waits once it has tried all masters
		}
		if mustWait {
			wait = p.jitter(p.opt.DialDelay)
		}
	}
	if wait == 0 {
		ln.dial()
		return
	}
	ln.dialAt = p.now + wait
	ln.lastHeard = ln.dialAt
}

// handleStaleLeader handles an elected leader whose epoch is older than this server's last transaction. A quorum began
// that later epoch, so the votes may be stale, and the server starts another election. If the result persists, either
// the others have lost their data or this server has another ensemble's. It then stops, because the leader would erase
// its data. (A leader with a different lineage is rejected earlier, in the election.)
func (ln *learner) handleStaleLeader(epoch int64) {
	p := ln.p
	p.staleLeaders++
	if p.staleLeaders > 2 {
		p.out.Stop = fmt.Errorf("server %d is the leader in epoch %d, "+
			"but lacks the znodes that this server has from epoch %d, "+dataLossAdvice,
			ln.leader, epoch, p.last.Epoch())
		return
	}
	p.look("the leader's epoch is older than this server's last transaction", "leader", ln.leader, "epoch", epoch,
		"zxid", p.last)
	p.lookAt = p.now + liveness.RetryPause
}

func (ln *learner) dial() {
	p := ln.p
	ln.dialAt = 0
	m, ok := p.committedConfig.Member(ln.server)
	if !ok && p.proposedConfig != nil {
		m, ok = p.proposedConfig.Member(ln.server)
	}
	if !ok {
		p.look(fmt.Sprintf("the elected leader %d is not in the membership", ln.leader))
		return
	}
	d := &Dial{Leader: ln.server, Member: m, Timeout: time.Duration(p.opt.ConnectLimit) * p.opt.Tick}
	if ln.observer {
		d.Port = p.opt.MasterPort
	}
	p.out.Dial = d
}

func (ln *learner) leave() {
	if ln.yields {
		ln.p.yield()
	}
	if ln.link != 0 {
		ln.p.close(ln.link, "this server is no longer a follower")
	}
}

// linkUp starts discovery by sending FOLLOWERINFO or OBSERVERINFO.
func (ln *learner) linkUp(id LinkID) {
	p := ln.p
	ln.link, ln.state, ln.lastHeard = id, sentInfo, p.now
	// Extension: a server that has lost its data may have accepted a later epoch than it remembers (forgottenEpoch).
	pkt := packet(proto.PacketFollowerInfo, epochZxid(max(p.acceptedEpoch, p.descent.forgottenEpoch(ln.leader))))
	if ln.observer {
		pkt.Type = proto.PacketObserverInfo
	}
	pkt.Data = jute.Marshal(&proto.LearnerInfo{ServerID: p.sid, Protocol: proto.QuorumProtocol,
		ConfigVersion: p.versionFor(ln.server)})
	p.send(id, p.descent.withCard(pkt)) // Extension: adds this server's lineage
}

// A connection that ends before the leader's first packet is treated as refused, because a proxy accepts connections
// even if the leader is not listening yet. The learner redials; after a new election it would be too early again.
const (
	redialFor   = 500 * time.Millisecond
	redialPause = 20 * time.Millisecond
)

func (ln *learner) linkDown(ev LinkDown) {
	if ln.link == 0 && ln.state != dialing {
		return
	}
	up := ln.link != 0
	ln.link = 0
	if up && ln.state == sentInfo && ln.server == ln.leader && ln.p.now < ln.began+redialFor {
		ln.state, ln.dialAt = dialing, ln.p.now+redialPause
		ln.lastHeard = ln.dialAt
		return
	}
	if up && ln.server == ln.leader { // so that the election does not wait for the old leader
		ln.p.election.reachable(ln.leader, false)
	}
	if !up {
		ln.p.detector.DialFailed(ln.p.now, ln.attempt())
	}
	ln.p.look("lost the connection to the leader", "leader", ln.leader, "via", ln.server, "err", ev.Err)
}

// timeout returns how long the leader may be unresponsive in the current state.
func (ln *learner) timeout() time.Duration {
	switch {
	case ln.state == dialing:
		// The driver has its own, shorter timeout for dialling.
		return ln.p.opt.init() + time.Duration(ln.p.opt.ConnectLimit)*ln.p.opt.Tick
	case ln.state < savingHistory:
		return ln.p.opt.init()
	case ln.state == savingHistory:
		return 2 * ln.p.opt.init() // writing a snapshot may take long
	}
	return ln.p.opt.sync()
}

func (ln *learner) tick() {
	if ln.dialAt != 0 && ln.p.now >= ln.dialAt {
		ln.dial()
		if ln.p.learn != ln {
			return
		}
	}
	if ln.giveUp() { // the elected leader is not starting its epoch
		return
	}
	if ln.p.now >= ln.lastHeard+ln.timeout() && ln.p.restoring == nil && !ln.p.detector.Health.Busy {
		ln.p.look(fmt.Sprintf("no response from the leader for %s", ln.timeout()), "leader", ln.leader)
		return
	}
	ln.ask() // only for an observer that has not confirmed its leader
	if ln.state == savingHistory {
		ln.sendKeepalive()
	}
}

// sendKeepalive periodically sends the leader a vote until NEWLEADER is acknowledged. Otherwise the leader would drop
// this learner after initLimit, and start the same long synchronisation again.
func (ln *learner) sendKeepalive() {
	if ln.p.now >= ln.keepaliveAt {
		ln.keepaliveAt = ln.p.now + ln.p.opt.init()/4
		ln.p.election.send(ln.server, ln.p.election.result)
	}
}

// wake returns when tick is next needed.
func (ln *learner) wake() time.Duration {
	if ln.p.restoring != nil || ln.p.detector.Health.Busy {
		return never
	}
	if ln.dialAt != 0 {
		return ln.dialAt
	}
	if ln.state == savingHistory {
		return min(ln.keepaliveAt, ln.lastHeard+ln.timeout())
	}
	if ln.state == serving && ln.doubts() { // see ask
		return min(ln.askAt, ln.lastHeard+ln.timeout())
	}
	return ln.lastHeard + ln.timeout()
}

func (ln *learner) received(ev Received) {
	ln.hearLeader()
	ln.process(ev.Packets)
}

// process handles packets in order, after any postponed ones. It postpones the rest if one of them starts a restore.
func (ln *learner) process(packets []Packet) {
	p := ln.p
	if len(ln.postponed) > 0 {
		ln.postponed = append(ln.postponed, packets...)
		packets, ln.postponed = ln.postponed, nil
	}
	ln.batchEnd = lastProposal(packets)
	for i := range packets {
		if p.restoring != nil {
			ln.postponed = append(ln.postponed, packets[i:]...)
			return
		}
		if err := ln.handlePacket(&packets[i]); err != nil {
			p.look(err.Error(), "leader", ln.leader)
		}
		if p.learn != ln || p.out.Stop != nil {
			return
		}
	}
	ln.sendAcks()
	if p.master != nil {
		p.master.settle() // relays the batch to this follower's observers
	}
	ln.startServing()
}

// handlePacket dispatches one packet by the learner's state. An error makes the learner leave this leader.
func (ln *learner) handlePacket(pkt *Packet) error {
	switch {
	case pkt.Type == proto.PacketPing:
		ln.ping(pkt)
		if ln.p.master != nil {
			ln.p.master.ping()
		}
		return nil
	case pkt.Type == packetLineage: // Extension: the leader's lineage (cluster ID)
		return ln.named(pkt)
	case ln.state == sentInfo:
		return ln.handleLeaderInfo(pkt)
	case ln.state == sentEpoch:
		return ln.beginSync(pkt)
	case ln.state == receivingHistory || ln.state == savingHistory || ln.state == ackedHistory:
		if err := ln.handleSyncPacket(pkt); err != nil {
			return err
		}
		return ln.saveIfComplete()
	case ln.state == serving:
		return ln.handleBroadcast(pkt)
	}
	return fmt.Errorf("the leader sent an unexpected packet of type %d during the handshake", pkt.Type)
}
