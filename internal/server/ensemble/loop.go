// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"fmt"
	"log/slog"
	"time"

	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// stepper is zab.Peer, or a test's script.
type stepper interface {
	Step(now time.Duration, ev zab.Event) *zab.Out
}

// loop is the state of the goroutine that owns the peer. It takes events from one
// queue, steps the peer and executes the result. Its timer, too, only queues an event.
//
// The loop never waits for the log, a socket, or a lock of the tree or the preparer,
// so heartbeats go on whatever the clients do.
type loop struct {
	*node
	peer    stepper
	role    role
	sender  sender
	batch   batcher
	meters  *recorder
	wake    time.Duration // when the peer needs its next step
	dialing zab.LinkID    // the dial in progress, or 0
	dialed  zab.LinkID    // the last dial
	health  zab.Health    // as the peer knows it
}

// runLoop drives peer until the queue of events is closed.
func runLoop(n *node, peer stepper) {
	l := &loop{node: n, peer: peer, sender: sender{node: n}, role: role{node: n, listener: listener{node: n, retryAt: never}}}
	l.meters = newRecorder(n)
	l.role.scheduleReadOnly()
	timer := time.AfterFunc(0, func() { n.events.put(zab.Tick{}) }) // the first step begins the election
	defer timer.Stop()
	alarm := newAlarm()
	defer alarm.close()
	var events []zab.Event
	for range n.events.ready {
		events = n.events.take(events[:0])
		l.meters.Events.Add(len(events))
		events = dropSupersededBallots(events)
		l.checkHealth()
		for _, ev := range events {
			l.handle(ev)
		}
		clear(events)
		waits := l.batch.waits(n.now())
		if !waits {
			l.propose()
		}
		l.sender.flush()
		l.meters.flushed()

		now := n.now()
		next := min(l.wake, l.role.runTimers(now))
		if waits && l.batch.due < next {
			timer.Reset(l.batch.due - now)
			alarm.set(l.batch.due - now)
		} else {
			timer.Reset(next - now)
		}
	}
}

// checkHealth tells the peer of this server's own delays.
func (l *loop) checkHealth() {
	h := zab.Health{Stalled: l.opt.StallAfter > 0 && l.disk.hangs(l.opt.StallAfter), Busy: l.budget.blocks()}
	if h != l.health {
		l.health = h
		l.step(h)
	}
}

// handle steps an event, after completing it with what only the loop knows. It drops
// an event that is out of date.
func (l *loop) handle(event zab.Event) {
	switch ev := event.(type) {
	case proposals:
		if l.role.leads(ev.epoch) {
			l.batch.add(ev.Entries, l.now())
		}
		return
	case replacement:
		ev.begun <- l.replace(ev)
		return
	case ballot:
		notified, err := ev.decode(l.log)
		if err != nil {
			l.log.Warn("an election message cannot be read", "sid", ev.From, "err", err)
			return
		}
		event = notified
	case zab.Barrier, zab.HandOver, zab.HandOverTo:
		l.propose() // they must come after every earlier proposal
	case zab.Received:
		defer l.budget.add(-packetBytes(ev.Packets)) // by then disk and applier have charged what they keep
		if up := l.role.upstream; up != nil && up.link == ev.Link {
			for i := range ev.Packets {
				ev.Packets[i].For = up.asker(ev.Packets[i].Type)
			}
		}
	case zab.LinkUp:
		if ev.Link == l.dialing {
			l.dialing = 0
			l.noteLeaderReachable(nil)
		} else if ev.Dialed {
			return // a later dial has closed it
		}
	case zab.LinkDown:
		if leader := l.unjoined.Load(); leader != nil && ev.Link == l.dialing {
			l.noteDial(leader.Sid, ev.Err)
		} else if ev.Link == l.dialed {
			l.noteLeaderReachable(ev.Err)
		}
		if ev.Link == l.dialing {
			l.dialing, event = 0, zab.LinkDown{Err: ev.Err}
		}
	case zab.Reachable:
		if !ev.Up && l.ballots.Connected(ev.Sid) {
			return // it came back within lostAfter
		}
	case zab.Tick:
		if l.role.restoring && l.advanced() {
			event = zab.Loading{}
		}
	case zab.Restored:
		l.role.restoring = false
	}
	l.step(event)
}

// replace begins r, and reports whether the peer has accepted it.
func (l *loop) replace(r replacement) bool {
	if l.stop.Err() != nil || !l.role.leads(r.epoch) {
		return false
	}
	o := l.peer.Step(l.now(), r.Replace)
	if err := l.execute(o); err != nil {
		l.fail(err)
		return false
	}
	if o.Restore == nil || !o.Restore.Replace {
		return false
	}
	l.role.restoring = true
	l.install(r, o.Restore.Zxid)
	return true
}

// propose steps the collected proposals.
func (l *loop) propose() {
	if entries := l.batch.take(l.now()); len(entries) > 0 {
		l.step(zab.Propose{Entries: entries})
	}
}

func (l *loop) step(ev zab.Event) {
	if l.stop.Err() != nil {
		return
	}
	began := l.now()
	out := l.peer.Step(began, ev)
	l.meters.stepped(ev, out, began)
	if err := l.execute(out); err != nil {
		l.fail(err)
	}
}

// execute does what the peer asks for, in the order of Out's fields.
func (l *loop) execute(o *zab.Out) error {
	if o.Stop != nil {
		return fmt.Errorf("this server cannot remain in its ensemble: %w", o.Stop)
	}
	for _, c := range o.Close {
		l.view.left(c.Link)
		l.links.Close(c.Link, c.Why)
	}
	// Before the commit: a client whose reconfig is answered may send the next one at once.
	before := l.view.adopt(o.Membership, o.Seen)
	if len(o.Commit) > 0 {
		l.commit(o.Commit)
	}
	if o.Restore != nil && !o.Restore.Replace {
		l.role.restoring = true
		l.restore(*o.Restore)
	}
	if o.DesiredMembers != nil {
		l.role.saveDesiredMembers(*o.DesiredMembers)
	}
	l.role.adopt(before, o.Membership, o.Seen)
	if o.ProposeMembers != nil {
		l.proposeMembers(o.ProposeMembers)
	}
	if o.Lease != nil {
		l.role.contact(*o.Lease)
	}
	if o.Guard != nil {
		l.opt.Pipeline.DigestChecker().SetRefuseOnMismatch(*o.Guard)
	}
	if o.Became != nil {
		epoch := l.role.status.Epoch
		if l.role.become(*o.Became); !l.role.leads(epoch) {
			l.batch = batcher{}
		}
	}
	if o.LineageStatus != nil {
		l.role.setLineageStatus(o.LineageStatus)
	}
	l.record(o)
	for _, op := range o.Disk {
		l.disk.put(op)
	}
	for _, v := range o.Votes {
		l.ballots.Send(v.To, encodeVote(v))
	}
	if o.Dial != nil {
		l.dial(o.Dial)
	}
	l.sender.send(o.Send)
	for _, p := range o.Probe {
		l.probe(p)
	}
	for _, lookup := range o.Lookup {
		l.lookUp(lookup)
	}
	if o.Locate != nil {
		l.locate(*o.Locate)
	}
	l.role.requests(o.Requests)
	l.role.replies(o)
	if o.Kept {
		l.view.keptLead()
	}
	if o.NotHanded != nil {
		l.view.refusedHeir(o.NotHanded)
	}
	l.wake = o.Wake
	for _, line := range o.Log {
		level := slog.LevelInfo
		if line.Warn {
			level = slog.LevelWarn
		}
		l.log.Log(l.stop, level, line.Text, line.Args...)
	}
	return nil
}

// commit passes decided transactions to the applier.
func (l *loop) commit(entries []zab.Entry) {
	bytes := 0 // a leader's pipeline bounds its own proposals
	if l.role.status.Role != proto.Leading {
		bytes = entryBytes(entries)
	}
	l.applier.commit(bytes, entries)
	l.batch.committed(entries[len(entries)-1].Zxid, l.now())
}

// dial connects to the leader or an observer master, and gives up an earlier dial.
func (l *loop) dial(o *zab.Dial) {
	l.links.Close(l.dialing, "superseded by a newer connection attempt")
	if o.Port != 0 {
		l.dialing = l.links.DialMaster(o.Member, o.Port, o.Timeout)
	} else {
		l.dialing = l.links.Dial(o.Member, o.Timeout)
	}
	l.dialed = l.dialing
	l.noteDial(o.Leader, nil)
}
