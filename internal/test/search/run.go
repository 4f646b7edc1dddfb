// SPDX-License-Identifier: Apache-2.0

package search

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/proto"
)

const (
	bootTime    = time.Hour              // what the peers' clocks read when a run begins
	longestWait = (syncLimit + 2) * tick // longer than the bounded waits of a start together
	longestRun  = 3 * longestWait
	mostSteps   = 10_000 // of a run; several times what five servers need
)

// A plan says how servers run.
type plan struct {
	ids      []int64        // start at once
	slow     int64          // has a slow disk, so that the operations come in another order; 0: none
	reconfig *quorum.Config // the leader proposes it before its write
	stranger int64          // tells the transactions and ids of another ensemble from this one's

	cut   func(r *run, after string) // gets the state that a power cut would leave now
	trace func(line string)
}

func (p plan) String() string {
	text := fmt.Sprint("start ", p.ids)
	if p.slow != 0 {
		text += fmt.Sprintf(" (%d is slow)", p.slow)
	}
	if p.reconfig != nil {
		text += fmt.Sprint(" and reconfig to ", p.reconfig.Voters())
	}
	return text
}

// A run starts servers, and lets each leader commit one write. It changes its own copy of the state.
type run struct {
	*search
	state
	plan

	seed    uint64
	now     time.Duration
	events  []event // the next one last
	servers []*server
	steps   int

	changedAt time.Duration // when a server last changed its disk or its role

	merged bool // a log or a tree has continued one history with a transaction of another
	lost   bool // a server has given up an acknowledged write
}

type event struct {
	at time.Duration
	do func()
}

func (x *search) play(from state, p plan) *run {
	x.result.Runs++
	r := &run{search: x, state: from, plan: p}
	r.seed = uint64(p.stranger)<<16 | uint64(from.plays)
	r.plays++
	for _, id := range p.ids {
		s := &server{r: r, id: id, disk: r.disk(id), flush: latency}
		if id == p.slow {
			s.flush = slowFlush
		}
		r.servers = append(r.servers, s)
		s.start()
	}
	r.after(pollEvery, r.poll)
	for len(r.events) > 0 && r.now < longestRun && r.steps < mostSteps && !r.merged && !r.lost {
		next := r.events[len(r.events)-1]
		r.events = r.events[:len(r.events)-1]
		r.now = next.at
		next.do()
	}
	return r
}

// after schedules an event. Those of one time keep their order.
func (r *run) after(d time.Duration, do func()) {
	at := r.now + d
	i := sort.Search(len(r.events), func(i int) bool { return r.events[i].at <= at })
	r.events = slices.Insert(r.events, i, event{at, do})
}

// server returns a server that was started, or nil.
func (r *run) server(id int64) *server {
	i := slices.Index(r.ids, id)
	if i < 0 {
		return nil
	}
	return r.servers[i]
}

const pollEvery = 10 * latency

// poll is the client. It writes once through each leader, and ends the run when nothing more happens.
func (r *run) poll() {
	isBusy := func(s *server) bool { return s.diskFree+2*latency >= r.now }
	idle := !slices.ContainsFunc(r.servers, isBusy)
	allServe := len(r.outside()) == 0
	leaders, quiet := r.leaders(), r.now-r.changedAt
	done := idle && (allServe || quiet > longestWait || (len(leaders) > 0 && quiet > 2*tick))
	for _, l := range leaders {
		mayWrite := idle && (allServe || r.now >= l.servedAt+tick)
		hasWritten := l.proposed != nil && l.proposed.config == nil
		isCommitted := l.proposed == nil || l.tree.has(l.proposed)
		if mayWrite && !hasWritten && isCommitted {
			r.write(l)
		}
		done = done && hasWritten && isCommitted
	}
	if done {
		r.events = nil
		return
	}
	r.after(pollEvery, r.poll)
}

func (r *run) write(l *server) {
	o := origin{parent: l.tree, zxid: max(l.tree.zxid, proto.Zxid(l.status.Epoch<<32)) + 1, writer: r.stranger<<strangerShift | l.id}
	if r.reconfig != nil {
		o.config = r.parse(r.reconfig.WithVersion(int64(o.zxid)).String())
		r.reconfig = nil
	}
	l.proposed = r.histories.txn(o)
	l.step(zab.Propose{Entries: []zab.Entry{l.proposed.entry()}})
}

func (r *run) leaders() (leaders []*server) {
	for _, s := range r.servers {
		if s.leads() {
			leaders = append(leaders, s)
		}
	}
	return leaders
}

// outside returns the started servers that do not serve.
func (r *run) outside() (outside []*server) {
	for _, s := range r.servers {
		if !s.serves() {
			outside = append(outside, s)
		}
	}
	return outside
}

// saved is called after each operation on a disk.
func (r *run) saved(sid int64, what string) {
	r.changedAt = r.now
	if r.cut != nil && !r.lost && !r.merged {
		r.cut(r, fmt.Sprintf("%d has saved %s", sid, what))
	}
}

func (r *run) log(sid int64, line zab.Line) {
	if r.trace != nil {
		r.trace(fmt.Sprintf("%8v %d: %s %v", r.now.Round(latency), sid, line.Text, line.Args))
	}
}
