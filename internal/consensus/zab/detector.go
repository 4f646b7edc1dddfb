// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"math"
	"time"

	"paddock/internal/consensus/liveness"
	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// Lease says for how long a server may tell its clients that their sessions are alive.
type Lease = liveness.Lease

// Liveness is the part of Extra in which servers ask and answer.
type Liveness = liveness.Message

// Respite is the number of ticks that a session gets after its first pause.
const Respite = liveness.Respite

// Health says how this server itself is doing. It comes when that changes.
type Health liveness.Health

func (Health) event() {}

// peerLiveness is a part of remote.
type peerLiveness = liveness.Remote

// failureDetector feeds a liveness.Detector with the peer's events, and carries out its decisions. The pings
// on the quorum port are in heartbeat.go.
type failureDetector struct {
	liveness.Detector
	p    *Peer
	due  time.Duration  // the last Out.Wake
	told liveness.Lease // as in the last Out that had one
}

// posesAsOlderServer is true only in tests. The peer then has the timing of Apache's server: it sends no beats,
// and neither asks nor answers.
func (o *Options) posesAsOlderServer() bool { return o.Heartbeat == 0 }

func (o *Options) timing() liveness.Timing {
	return liveness.Timing{Heartbeat: o.Heartbeat, Suspect: o.Suspect, Tick: o.Tick, SyncLimit: o.sync(), InitLimit: o.init()}
}

func (p *Peer) initDetector() {
	var nonce int64
	if !p.opt.posesAsOlderServer() {
		nonce = p.opt.Rand.Int63n(1 << 62)
	}
	remote := func(sid int64) *peerLiveness { return &p.remote(sid).liveness }
	p.detector = failureDetector{Detector: liveness.New(p.opt.timing(), p.sid, nonce, remote), p: p}
	p.election.isFailedLeader = func(sid int64) bool { return remote(sid).Shunned() }
}

func (d *failureDetector) view() liveness.View {
	p := d.p
	v := liveness.View{Now: p.now, RoleSince: p.tookRole, Epoch: p.epoch, Committed: p.committedConfig,
		Seen: p.proposedConfig, Voters: p.election.voters}
	switch {
	case p.role == proto.Looking:
		v.Role = liveness.Looking
	case p.stage != Broadcast:
		v.Role = liveness.Joining
	case p.lead != nil:
		v.Role = liveness.Leading
	default:
		v.Role = liveness.Following
	}
	if p.learn != nil {
		v.Uplink = &p.learn.pings
		v.LeaderHeard = p.learn.lastHeard
	}
	return v
}

// beginStep is called before each event.
func (d *failureDetector) beginStep() {
	if !d.p.opt.posesAsOlderServer() {
		d.Wake(d.p.now, d.due)
	}
}

// endStep is called when Out.Wake is known. It passes on a lease that has changed.
func (d *failureDetector) endStep() {
	p := d.p
	d.due = p.out.Wake
	d.Lease.Away = !p.opt.posesAsOlderServer() && d.Away(d.view())
	if d.Lease != d.told {
		d.told = d.Lease
		p.out.Lease = &d.told
	}
}

// message returns what this server has to tell another, or nil.
func (d *failureDetector) message(to int64) *Liveness {
	p := d.p
	if p.opt.posesAsOlderServer() {
		return nil
	}
	m := d.Tell(d.view(), to)
	m.Quick = p.opt.Quick
	m.Keeper = p.opt.Keeper
	m.NoVote = p.awaitingDisk
	return &m
}

// recordLiveness records what an election message says of its sender, and answers a question. It reports
// whether the message is a vote as well.
func (d *failureDetector) recordLiveness(ev Notified) (votes bool) {
	p := d.p
	if p.opt.posesAsOlderServer() || ev.Extra == nil || ev.Extra.Liveness == nil {
		p.saysKeeper(ev.From, false)
		d.RecordPlain(ev.From)
		return true
	}
	m := *ev.Extra.Liveness
	envelope := liveness.Envelope{
		From:        ev.From,
		Follows:     ev.Note.State == proto.Following && ev.Note.Leader == p.sid,
		SameMembers: ev.Config != nil && ev.Config.Version == p.committedConfig.Version,
	}
	p.saysKeeper(ev.From, m.Keeper)
	if m.Offers && envelope.SameMembers {
		p.assumeKeeper()
	}
	asks := d.Record(d.view(), envelope, m)
	d.leaveIfReplaced()
	if asks {
		d.tell(ev.From)
	}
	return !m.NoVote
}

// leaveIfReplaced leaves a serving role if the voters have another leader, or are ready to elect one.
func (d *failureDetector) leaveIfReplaced() {
	p := d.p
	v := d.view()
	if epoch := d.LaterEpoch(v); epoch != 0 {
		d.lookAtOnce("the other servers have a leader in a newer epoch", "epoch", epoch)
		return
	}
	if p.learn == nil {
		return
	}
	if why := d.GiveUpLeader(v, p.learn.leader); why != "" {
		d.lookAtOnce(why, "leader", p.learn.leader)
	}
}

// lookAtOnce leaves the role, and begins the election within this step if the disk is done. The message that
// has completed the quorum may have a vote. If that vote were dropped, the election would take a round trip more.
func (d *failureDetector) lookAtOnce(why string, args ...any) {
	d.p.look(why, args...)
	d.p.settle()
}

// tick acts on the answers so far, and asks the voters if that is due. It returns when to call it next.
func (d *failureDetector) tick() (wake time.Duration) {
	p := d.p
	if p.opt.posesAsOlderServer() {
		return never
	}
	if p.lead != nil && p.lead.serving() {
		d.Lead(p.now)
	}
	d.leaveIfReplaced()

	v := d.view()
	ask, wake := d.Ask(v)
	if !ask {
		return wake
	}
	for _, id := range v.Voters {
		dialledByVotes := p.election.looking && p.election.lost[id]
		if d.WorthAsking(v, id) && !dialledByVotes {
			d.tell(id)
		}
	}
	return wake
}

// tell sends a message for the sake of its Liveness. The message has this server's vote if there is one,
// since it may replace an earlier message that is not sent yet.
func (d *failureDetector) tell(to int64) {
	p := d.p
	e := p.election
	switch {
	case p.awaitingDisk: // a server that cannot read Extra ignores an observer's message
		note := proto.Notification{State: proto.Observing, Leader: math.MinInt64, Version: 2, Config: e.config}
		p.out.Votes = append(p.out.Votes, Vote{To: to, Note: note})
	case e.looking:
		e.send(to, e.proposal)
	default:
		e.send(to, e.result)
	}
}

// setHealth records a change of this server's health. The other servers get back the time in which this server
// has not read their packets.
func (d *failureDetector) setHealth(h Health) {
	p := d.p
	notRead := d.SetHealth(p.now, liveness.Health(h))
	if p.lead != nil {
		p.lead.postpone(notRead)
	}
	if p.master != nil {
		p.master.postpone(notRead)
	}
	if p.learn != nil && p.learn.lastHeard < p.now {
		p.learn.lastHeard = min(p.learn.lastHeard+notRead, p.now)
	}
}

// postpone moves the deadlines of all learners.
func (r *roster) postpone(by time.Duration) {
	for _, f := range r.learners {
		f.lastHeard = min(f.lastHeard+by, r.p.now)
		f.awaitedSince = min(f.awaitedSince+by, r.p.now)
		f.deadline += by
	}
}

// retreat leaves a role that this server holds up.
func (d *failureDetector) retreat() {
	p := d.p
	// An observer gets no proposals. It learns of them from the zxid in the leader's ping.
	leaderWaits := p.learn != nil && p.learn.ahead.Counter() != 0 && p.learn.ahead > p.lastCommitted
	d.RecordProgress(p.now, liveness.Progress{
		Decided: p.lastCommitted,
		Durable: p.durable,
		Waiting: p.lastCommitted < p.last || leaderWaits,
		HoldsUp: p.lead != nil && p.lead.holdsUpCommits(),
	})
	if d.Health == (liveness.Health{}) {
		return
	}
	leads := p.lead != nil
	needed := leads && p.lead.needed()
	if why := d.Retreat(d.view(), leads, needed); why != "" {
		p.look(why)
	}
}

// needed reports whether the other voters would gain nothing if this leader left.
func (l *leader) needed() bool {
	if l.serving() {
		return !l.dispensable()
	}
	return !l.holdsUpOthers()
}

func (ln *learner) attempt() liveness.Attempt {
	return liveness.Attempt{Server: ln.server, Heard: ln.lastHeard, Dialing: ln.state == dialing, Observer: ln.observer}
}

// giveUp leaves an elected leader that does not act, and reports whether it has done so.
func (ln *learner) giveUp() bool {
	p := ln.p
	waitsForOwnDisk := ln.state == savingHistory || p.restoring != nil
	if ln.state == serving || waitsForOwnDisk {
		return false
	}
	why := p.detector.GiveUpAttempt(p.now, ln.attempt())
	if why == "" {
		return false
	}
	p.look(why, "leader", ln.leader, "via", ln.server)
	return true
}

// giveUp ends an elected leader's wait for a quorum that cannot come, and reports whether it has done so.
func (l *leader) giveUp() bool {
	p := l.p
	if l.serving() || p.opt.posesAsOlderServer() {
		return false
	}
	mayForm := func(c *quorum.Config) bool { return c == nil || c.Quorum(l.mayJoin) || l.oracleAllowsAlone(c) }
	if mayForm(p.committedConfig) && mayForm(p.proposedConfig) {
		return false
	}
	p.look("the voters that elected this server are unreachable, or have started a new election")
	return true
}

// mayJoin reports whether a voter may still become part of this leader's first quorum.
func (l *leader) mayJoin(voter int64) bool {
	p := l.p
	for _, f := range l.learners {
		if f.sid == voter && l.neverVotes(f) {
			return false
		}
		if f.sid == voter {
			getsData := f.stage >= sentNewLeader // only the transfer of data may take InitLimit
			return getsData || !p.detector.Absent(p.now, voter, f.lastHeard)
		}
	}
	return p.detector.MayStillJoin(p.detector.view(), voter, p.election.lost[voter])
}
