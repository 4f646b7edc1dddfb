// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"fmt"
	"math/rand"
	"slices"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// server is one server of the ensemble: a real peer, and a driver for it with a
// simulated disk, network and clock.
type server struct {
	r     *run
	id    int64
	index int

	alive   bool
	retired bool // it was switched off for good, since it is no member
	lost    bool // it has died for good
	gen     int  // counts processes; the events of an earlier one are dropped
	peer    *zab.Peer
	disk    disk
	desired quorum.DesiredMembers // of a managed server; it is kept with the members
	service *service
	decided *moment // what the peer has committed; the tree may lag behind
	half    bool    // a leader's tree broke off, and the tree is unusable
	trees   int     // times the tree was replaced
	foreign bool    // the tree came from a leader and is not on disk
	loading bool    // it is being replaced
	saving  bool    // a snapshot of its own is being written

	// The clock: reads base at boot and goes at its own rate.
	boot, base time.Duration
	rate       float64
	wake       uint64 // number of the last alarm

	health  zab.Health
	paused  bool
	backlog []func()
	inbox   []zab.Event
	busy    bool

	status  zab.Status
	serving bool       // the peer is in broadcast
	ballots []*ballots // by index of the other
	ends    []*end
	dialing int // number of the last dial

	portless bool // its quorum port cannot be opened
	kinship
	exile
}

// later runs do unless the process has ended by then; while it is paused, do
// waits.
func (s *server) later(d time.Duration, do func()) {
	gen := s.gen
	s.r.after(d, func() { s.when(gen, do) })
}

func (s *server) when(gen int, do func()) {
	switch {
	case s.gen != gen || !s.alive:
	case s.paused:
		s.backlog = append(s.backlog, do)
	default:
		do()
	}
}

func (s *server) pause() { s.paused = true }

func (s *server) resume() {
	first := s.paused && s.alive && s.r.chance(0.5)
	if s.paused = false; first { // the clients' goroutines may be the first to run
		for _, c := range slices.Clone(s.service.conns) {
			if c.ready && len(c.in) > 0 {
				c.read()
			}
		}
	}
	for len(s.backlog) > 0 && !s.paused && s.alive {
		do := s.backlog[0]
		s.backlog = s.backlog[1:]
		do()
	}
}

// start boots a process on what the disk has.
func (s *server) start() {
	if s.alive || s.lost || s.waits || !s.takeFile() || s.r.set.managed && !s.takeList() {
		return
	}
	r := s.r
	m, err := s.disk.load()
	if err != nil {
		s.fail("%v", err)
		return
	}
	s.gen++
	s.alive, s.paused, s.backlog, s.inbox = true, false, nil, nil
	s.foreign, s.loading, s.status, s.ends = false, false, zab.Status{}, nil
	s.trees++
	s.saving = false
	s.boot = r.now
	s.startService(m)
	s.heard = s.heardForGood
	r.trace("start", s.id, int64(m.zxid), s.disk.current)
	opt := r.set.options
	opt.Rand = rand.New(rand.NewSource(r.rng.Int63()))
	opt.Keeper = s.hasKeeper()
	opt.HasOracle = r.set.oracle != 0 && s.disk.committed.IsPair()
	if s.health = (zab.Health{}); s.id == r.set.plain {
		opt.Heartbeat, opt.Quick = 0, false
	}
	s.peer = zab.New(opt, zab.State{
		Sid: s.id, AcceptedEpoch: s.disk.accepted, CurrentEpoch: s.disk.current, LastZxid: s.disk.last(), Shows: s.service.tree.Shows(),
		Tail: s.disk.tail(opt.Window + 1), Committed: s.disk.committed, Seen: s.disk.seen, Lineage: s.lineage(), DigestStatus: s.disk.digestStatus,
		Eldest: r.eldest(m), Doubted: s.disk.doubted,
		Managed: s.managed(),
	})
	s.step(zab.Tick{})
	if opt.HasOracle && s.id == r.set.oracle {
		s.askOracle()
	}
}

// feel changes the server's health, and tells the peer.
func (s *server) feel(h zab.Health) {
	if h != s.health && s.id != s.r.set.plain {
		s.health = h
		s.step(h)
	}
}

// askOracle tells the peer twice a tick that it may continue alone.
func (s *server) askOracle() {
	s.step(zab.Oracle{Yes: true})
	s.later(s.r.set.tick/2, s.askOracle)
}

// crash ends the process at once.
func (s *server) crash() {
	if !s.alive {
		return
	}
	r := s.r
	r.trace("crash", s.id, int64(s.disk.last()), int64(len(s.disk.jobs)))
	s.stop()
	if err := s.disk.crash(r.rng.Intn); err != nil {
		s.fail("%v", err)
	}
	r.kept()
	for _, o := range r.servers {
		if o == s {
			continue
		}
		r.after(r.delay(), func() {
			if o.alive && !r.cut[s.index][o.index] {
				o.reachable(s, false)
			}
		})
	}
}

// stop forgets all that is not on disk.
func (s *server) stop() {
	s.alive = false
	s.gen++
	s.serving = false
	for _, c := range s.service.conns {
		c.close()
	}
	for _, e := range s.ends {
		e.open = false
		e.peer.reset()
	}
	s.ends = nil
	for _, b := range s.ballots {
		if b != nil {
			b.up, b.last = false, nil
			b.epoch++
		}
	}
}

func (s *server) local() time.Duration {
	return s.base + time.Duration(float64(s.r.now-s.boot)*s.rate)
}

// arm asks for a Tick at the local time at.
func (s *server) arm(at time.Duration) {
	s.wake++
	n := s.wake
	if at == 1<<63-1 {
		return
	}
	d := max(0, time.Duration(float64(at-s.local())/s.rate)+1)
	if !s.r.set.punctual && s.r.chance(0.1) { // timers are late, never early
		d += s.r.between(0, s.r.set.tick/10)
	}
	if d > time.Hour {
		d = time.Hour
	}
	s.later(d, func() {
		if s.wake == n {
			s.step(zab.Tick{})
		}
	})
}

// step feeds an event to the peer and executes its output.
func (s *server) step(ev zab.Event) {
	if !s.alive {
		return
	}
	if s.paused {
		s.backlog = append(s.backlog, func() { s.step(ev) })
		return
	}
	s.inbox = append(s.inbox, ev)
	if s.busy {
		return
	}
	s.busy = true
	for len(s.inbox) > 0 && s.alive && s.r.failed == nil {
		ev := s.inbox[0]
		s.inbox = s.inbox[1:]
		s.one(ev)
	}
	s.busy = false
}

func (s *server) one(ev zab.Event) {
	s.r.steps++
	s.r.traceEvent(s, ev)
	out := s.peer.Step(s.local(), ev)
	s.execute(out)
	s.noteSuccessor(ev)
	if s.alive && s.r.failed == nil {
		s.arm(out.Wake)
	}
	if s.r.stepped != nil {
		s.r.stepped()
	}
}

// execute does what the peer asks for, in the order of the fields.
func (s *server) execute(o *zab.Out) {
	r := s.r
	for _, l := range o.Log {
		r.traceLine(s, l)
	}
	s.keepsOut(o)
	if o.Stop != nil {
		s.fail("stops: %v", o.Stop)
		return
	}
	for _, c := range o.Close {
		if e := s.end(c.Link); e != nil {
			e.close()
			s.later(r.between(0, r.set.turn), func() { s.step(zab.LinkDown{Link: c.Link, Err: errClosed}) })
		}
	}
	for i := range o.Commit {
		s.commit(o.Commit[i])
		if r.failed != nil {
			return
		}
	}
	if o.Restore != nil {
		s.restore(*o.Restore)
	}
	if o.DesiredMembers != nil {
		s.desired = *o.DesiredMembers
	}
	if o.Membership != nil || o.Seen != nil {
		s.saveMemberships()
	}
	if o.Membership != nil {
		s.disk.committed = o.Membership
		r.changes(o.Membership)
		if s.disk.seen != nil && s.disk.seen.Version <= o.Membership.Version {
			s.disk.seen = nil
		}
		r.trace("membership", s.id, o.Membership.Version, int64(len(o.Membership.Members)))
	}
	if o.Seen != nil {
		if s.disk.seen = o.Seen; o.Seen.Version <= s.disk.committed.Version {
			s.disk.seen = nil
		}
	}
	if next := o.ProposeMembers; next != nil {
		s.service.soon(func() { s.service.pipe.Reconfigure(next.String(), next.Version) })
	}
	if o.Lease != nil {
		s.service.contact(*o.Lease)
	}
	if o.Guard != nil {
		s.service.pipe.DigestChecker().SetRefuseOnMismatch(*o.Guard)
	}
	if o.Became != nil {
		s.became(*o.Became)
	}
	s.record(o)
	for _, op := range o.Disk {
		s.enqueue(op)
	}
	if ask := o.Locate; ask != nil { // no two host names mean the same server here
		s.later(r.set.turn, func() { s.step(zab.Located{Zxid: ask.Zxid}) })
	}
	for _, v := range o.Votes {
		r.vote(s, v)
	}
	if o.Dial != nil {
		r.dial(s, *o.Dial)
	}
	for _, x := range o.Send {
		if len(x.Packets) == 0 {
			panic("there is nothing in what is to be sent")
		}
		s.send(x.Link, s.service.outgoing(x)...)
	}
	for _, p := range o.Probe {
		usable := r.chance(0.9)
		s.later(s.diskTime(), func() { s.step(s.disk.probe(p, usable)) })
	}
	for _, l := range o.Lookup {
		s.later(s.diskTime(), func() { s.step(s.lookUp(l)) })
	}
	s.service.requests(o.Requests)
	s.service.replies(o)
	if r.chance(r.set.ambush) && (o.Became != nil || len(o.Disk) > 0 || len(o.Send) > 0) {
		r.ambush(s)
	}
}

// commit hands a decided transaction to the applier.
func (s *server) commit(e zab.Entry) {
	if s.loading {
		s.fail("commits %s while its tree is replaced", short(e.Zxid))
		return
	}
	if s.half {
		s.fail("applies %s to half a tree", short(e.Zxid))
		return
	}
	var err error
	if s.decided, err = s.decided.then(e); err != nil {
		s.fail("%v", err)
		return
	}
	s.r.committed(s)
	s.checkWriter(e)
	s.service.queue(task{commit: s.decided, writer: e.Writer})
}

// checkWriter checks that a description stays with its transaction. A synchronisation may drop it.
func (s *server) checkWriter(e zab.Entry) {
	switch {
	case e.Writer == "":
	case e.Writer != s.r.writers[string(e.Data)]:
		s.fail("commits %s with another transaction's writer, %q", short(e.Zxid), e.Writer)
	case s.status.Role == proto.Following:
		s.r.trace("writer-followed", s.id)
	case s.status.Role == proto.Observing:
		s.r.trace("writer-observed", s.id)
	}
}

// forgetful reports whether this is an observer that logs nothing.
func (s *server) forgetful() bool {
	return s.r.set.options.NoLog && s.status.Role == proto.Observing
}

func (s *server) became(st zab.Status) {
	r := s.r
	was := s.status
	s.status = st
	r.trace("became", s.id, int64(st.Role)<<8|int64(st.Stage), st.Epoch)
	if st.Role == proto.Leading && st.Stage >= zab.Synchronization && !s.gone {
		r.leads(s, st.Epoch)
	}
	serving := st.Stage == zab.Broadcast
	same := serving && s.serving && was.Role == st.Role && was.Epoch == st.Epoch && was.Link == st.Link
	s.service.became(st, s.serving && !same, serving && !same)
	s.serving = serving
	switch {
	case !serving || same || s.gone:
	case s.half || s.loading:
		s.fail("serves half a tree")
	default:
		r.checkOneQuorum(s)
		r.holds(s)
		if st.Role == proto.Leading {
			r.checkSuccessor(s)
			r.reigns(s)
			r.checkRestorer(s)
			r.checkVersioned(s)
			r.growYoung()
		}
	}
}

// listening reports whether the quorum port is open, or that of an observer master.
func (s *server) listening(master bool) bool {
	if master {
		return s.alive && s.status.Role == proto.Following && s.status.Stage == zab.Broadcast
	}
	return s.alive && s.status.Role == proto.Leading && !s.portless
}

func (s *server) fail(format string, args ...any) {
	s.r.fail("server %d %s", s.id, fmt.Sprintf(format, args...))
}
