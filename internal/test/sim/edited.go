// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"math/rand"
	"slices"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// editing is the part of a run in which an operator edits fixed lists of members. Each server takes
// the list of its own file when it starts.
type editing struct {
	files map[int64]*quorum.Config // by sid; a server without a file does not run
	todo  []func()                 // what is left of the present runbook
}

// runbook is a change of a fixed list.
type runbook struct {
	name     string
	from, to *quorum.Config
}

var runbooks = []runbook{
	{"one-to-three", listOf(1), listOf(1, 2, 3)},
	{"three-to-five", listOf(1, 2, 3), listOf(1, 2, 3, 4, 5)},
	{"five-to-three", listOf(1, 2, 3, 4, 5), listOf(1, 2, 3)},
	{"observers-to-voters", setup{voters: 3, observers: 2}.members(), listOf(1, 2, 3, 4, 5)},
	{"demotion", listOf(1, 2, 3, 4, 5), setup{voters: 4, observers: 1}.members()},
	{"new-id", listOf(1, 2, 3), listOf(1, 2, 4)},
	{"weights", listOf(1, 2, 3), withHeavyServer(listOf(1, 2, 3))},
	{"mistyped", listOf(1, 2, 3), listOf(1, 2, 3)},
	{"mistyped-without-record", listOf(1, 2, 3), listOf(1, 2, 3)},
	{"to-one-and-back", listOf(1, 2, 3), listOf(1, 2, 3)},
}

// oracleRunbooks change a pair whose oracle lets server 1 lead alone. No seed draws them, so that each seed keeps its
// setup: TestEditedLists and the mutants run them.
var oracleRunbooks = []runbook{
	{"pair-to-three", listOf(1, 2), listOf(1, 2, 3)},
	{"pair-to-observer", listOf(1, 2), setup{voters: 1, observers: 1}.members()},
}

var allRunbooks = slices.Concat(runbooks, oracleRunbooks)

func listOf(voters ...int64) *quorum.Config {
	c := &quorum.Config{}
	for _, id := range voters {
		c.Members = append(c.Members, member(id, false))
	}
	return c
}

// withHeavyServer makes server 1 a quorum by itself.
func withHeavyServer(c *quorum.Config) *quorum.Config {
	c.Groups = map[int64][]int64{1: c.Voters()}
	c.Weights = map[int64]int64{1: int64(len(c.Members))}
	return c
}

// drawEdits gives a few of the seeds without other changes of members an edited list.
func (r *run) drawEdits() {
	s := &r.set
	if s.slip != noSlip || s.options.Reconfig {
		return
	}
	own := rand.New(rand.NewSource(int64(r.seed) ^ 0x6c697374))
	switch own.Intn(12) {
	case 0:
		aimAtManagedMembers(s)
	case 1:
		aimAtEditedList(runbooks[own.Intn(len(runbooks))].name, own.Intn(2) == 0)(s)
	}
}

// aimAtEditedList has servers with fixed lists that reach each other, and no fault but the operator's
// restarts, except in a demotion. Fixed lists promise nothing beside a partition, or a server that stays away
// for long.
func aimAtEditedList(name string, careless bool) func(*setup) {
	return func(s *setup) {
		isNamed := func(b runbook) bool { return b.name == name }
		s.runbook = &allRunbooks[slices.IndexFunc(allRunbooks, isNamed)]
		if slices.ContainsFunc(oracleRunbooks, isNamed) {
			s.oracle = 1
			s.options.Quick = false // as on a real server with an oracle
		}
		s.careless = careless
		s.voters = len(s.runbook.from.Voters())
		s.observers = len(s.runbook.from.Observers())
		s.spare = 5 - s.voters - s.observers
		s.faults = nil
		s.weighted, s.loses, s.clockless = false, false, false
		s.plain, s.broken, s.changes = 0, 0, 0
		s.ambush, s.tears, s.loss = 0, 0, 0
		s.length, s.late = 0, 0

		// The timing has the proportions of a real ensemble's.
		s.tick, s.delay, s.flush = 200*time.Millisecond, time.Millisecond, time.Millisecond
		s.timeout, s.patience, s.stallAfter = 20*s.tick, 10*s.tick, s.tick*3/2
		s.drift = min(s.drift, 0.005)
		s.think = max(s.think, 20*time.Millisecond)
		o := &s.options
		o.Tick, o.InitLimit, o.SyncLimit = s.tick, 10, 5
		o.Heartbeat, o.Suspect, o.Finalize = s.tick/4, s.tick, s.tick/4
		o.MinNotify, o.MaxNotify = s.tick/4, 20*s.tick
		o.Reconfig, o.NoLog = false, false
		o.CounterMax, o.MasterPort = 0, 0
	}
}

// beginRunbook writes the first files. It returns false if the run has no runbook.
func (r *run) beginRunbook() bool {
	book := r.set.runbook
	if book == nil {
		return false
	}
	r.files = map[int64]*quorum.Config{}
	for _, m := range book.from.Members {
		r.files[m.ID] = book.from
	}
	r.todo = r.stepsOf(book)
	r.await(func() bool { return r.unsettled() == "" && r.acknowledged > 0 }, r.nextStep)
	return true
}

// stepsOf lists what the operator does. A careful one starts the new servers, then restarts each old one,
// and stops the removed servers last. A careless one mixes the first two, and restarts some servers
// before their files are edited.
func (r *run) stepsOf(book *runbook) []func() {
	var starts, restarts, stops []func()
	for _, i := range r.rng.Perm(len(r.servers)) {
		s := r.servers[i]
		_, was := book.from.Member(s.id)
		_, stays := book.to.Member(s.id)
		switch {
		case stays && was:
			restarts = append(restarts, func() { r.restartWith(s, book.to) })
		case stays:
			starts = append(starts, func() { r.restartWith(s, book.to) })
		case was:
			stops = append(stops, func() { r.restartWith(s, nil) })
		}
	}
	steps := slices.Concat(starts, restarts)
	if r.set.careless {
		for range 3 {
			s := r.server(book.from.Members[r.rng.Intn(len(book.from.Members))].ID)
			steps = append(steps, func() { r.restartWith(s, r.files[s.id]) })
		}
		r.rng.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	}
	switch book.name {
	case "mistyped":
		steps = slices.Insert(steps, 0, func() { r.mistype(true) })
	case "mistyped-without-record":
		steps = slices.Insert(steps, 0, func() { r.mistype(false) })
	case "demotion":
		steps = slices.Concat(r.stepsToPartitionADemotion(book), steps)
	case "to-one-and-back":
		steps = slices.Concat(r.stepsToOneAndBack(), steps)
	case "pair-to-three":
		steps = slices.Concat([]func(){r.leadAlone, r.growBesideLoneLeader}, steps)
	case "pair-to-observer":
		steps = slices.Concat([]func(){r.leadAlone, r.demoteBesideLoneLeader}, steps)
	}
	return append(steps, stops...)
}

// mistype restarts a server with a list whose only voter it is. The others must go on. Without a record,
// the server's data does not name the last served voters, like that of Apache's server.
func (r *run) mistype(hasRecord bool) {
	s := r.server(1 + r.rng.Int63n(int64(r.set.voters)))
	s.crash()
	if !hasRecord && s.disk.note != nil {
		note := *s.disk.note
		note.LastServed = nil
		s.disk.note = &note
	}
	r.restart(s, listOf(s.id), func() {
		r.after(2*time.Duration(r.set.options.SyncLimit)*r.set.tick, func() { r.awaitWrite(r.nextStep) })
	})
}

// stepsToPartitionADemotion restarts only server 5 as an observer, and then splits the other four into pairs a few
// times. The observer reaches both pairs, and neither has a quorum without it.
func (r *run) stepsToPartitionADemotion(book *runbook) []func() {
	partition := func() {
		side := r.rng.Perm(4)
		length := r.between(5*r.set.tick, 30*r.set.tick)
		r.cutFor(length, func(from, to int) bool { return from < 4 && to < 4 && side[from]/2 != side[to]/2 })
		r.after(length, r.awaitAgreement)
	}
	demote := func() { r.restart(r.server(5), book.to, r.awaitAgreement) }
	return []func(){demote, partition, partition, partition}
}

// awaitWrite calls then when one more write is acknowledged.
func (r *run) awaitWrite(then func()) {
	writes := r.acknowledged
	r.await(func() bool { return r.acknowledged > writes }, then)
}

// awaitAgreement goes on with the runbook when all members follow one leader.
func (r *run) awaitAgreement() { r.await(func() bool { return r.unsettled() == "" }, r.nextStep) }

// restartWith restarts a server with a list, and goes on with the runbook. A careful operator waits
// until the server serves or says why it waits.
func (r *run) restartWith(s *server, list *quorum.Config) {
	r.restart(s, list, func() {
		if r.set.careless || list == nil {
			r.after(r.between(0, 2*r.set.tick), r.nextStep)
			return
		}
		r.await(func() bool { return s.serving || s.lineageStatus.Waits != "" }, func() { r.after(r.between(0, 2*r.set.tick), r.nextStep) })
	})
}

// restart kills a server, and starts it with another file a little later.
func (r *run) restart(s *server, list *quorum.Config, then func()) {
	s.crash()
	r.after(r.between(0, 2*r.set.tick), func() {
		r.files[s.id] = list
		r.trace("edited", s.id)
		s.start()
		then()
	})
}

func (r *run) nextStep() {
	if len(r.todo) == 0 {
		r.heal()
		return
	}
	step := r.todo[0]
	r.todo = r.todo[1:]
	step()
}

// await calls then when done is true, and fails the run if that takes too long.
func (r *run) await(done func() bool, then func()) {
	limit := r.now + r.set.bound()
	var poll func()
	poll = func() {
		switch {
		case done():
			then()
		case r.now >= limit:
			r.fail("the runbook is stuck for %v: %s", r.set.bound(), r.unsettled())
		default:
			r.after(r.set.tick/4, poll)
		}
	}
	poll()
}

// takeFile prepares the start of a server with a fixed list. It returns false if the server has no file.
func (s *server) takeFile() bool {
	if s.r.set.runbook == nil {
		return true
	}
	list := s.r.files[s.id]
	if list != nil {
		s.disk.committed = list
	}
	return list != nil
}

// checkOneQuorum is called when a server begins to serve. It checks that no two leaders each have a
// quorum of their own members.
func (r *run) checkOneQuorum(s *server) {
	if r.set.runbook != nil && s.status.Role == proto.Leading {
		r.members = s.disk.committed
	}
	var first *server
	for _, l := range r.servers {
		if !l.serving || l.gone || l.status.Role != proto.Leading || !r.decide(l.synced, l.disk.committed) {
			continue
		}
		if first != nil {
			r.fail("two quorums: server %d leads the voters %v, and server %d the voters %v", first.id, first.disk.committed.Voters(), l.id, l.disk.committed.Voters())
		}
		first = l
	}
}
