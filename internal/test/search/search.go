// SPDX-License-Identifier: Apache-2.0

// Package search tries every way in which a few slips of an operator and power cuts can combine
// (docs/internals/testing.md#exhaustive-search). A running peer cannot be copied, but stopped servers are only disks.
// So the search explores the disks, breadth first. From one state to the next, an operator acts, or some
// servers run with the real zab.Peer and datadir.Notes until a power cut after any operation on a disk.
//
// From each state it starts the servers once more, and judges two things:
//   - No acknowledged write is lost, unless the operator has destroyed its copies or given it up by a command.
//   - No server waits or stays out where plain Zab safely serves. The same run with plain peers shows that.
//
// exceptions.go names each case in which paddock does otherwise, with the reason. The search does not vary the
// order of messages, and has no partitions among running servers. Package sim has those.
package search

import (
	"fmt"
	"slices"

	"paddock/internal/consensus/quorum"
	"paddock/internal/data/lineage"
)

// A Bound says which states a search covers. It covers all of those.
type Bound struct {
	Voters    int  // the servers 1 to Voters form the ensemble
	Reconfig  bool // the members change by reconfig, and not by edits
	Inherited bool // the data was served only by plain Zab, so it has no lineage
	Oracle    bool // there are two voters, and an oracle has let server 2 write alone; a list of one has no oracle
	Grown     bool // server 1 was a single server, and the others are empty or have copies of its files
	Churn     bool // every write replaces the oldest znode, so a power cut can leave a server doubted

	Slips    Slips
	Lists    [][]int64 // the voters that an edit, a reconfig or a recovery may go on with
	Victims  []int64   // the servers whose files a slip may hit; nil: all
	MaxSlips int       // a slip that runs servers has a power cut of its own
	Cuts     int       // further runs that a power cut ends
	Purges   int

	OneStart  bool // it begins only where the quorum with the highest ids has the last write
	SlowDisks bool // each run is repeated with each disk as the slow one
	Quorums   bool // the judge also starts each smallest quorum alone
}

// Result is what a search has found.
type Result struct {
	States, Runs int
	Faults       []*Fault       // in the order in which they were found
	Excused      map[string]int // how many runs each exception has excused
}

// A Fault is a kind of wrong outcome, with the shortest way to it.
type Fault struct {
	What  string
	Runs  int    // that have ended so
	Path  string // to the first of them
	Trace string // its disks and messages
}

type search struct {
	bound     Bound
	histories *histories
	lists     map[string]*quorum.Config // by their text, so that equal lists are one pointer
	home      *quorum.Config            // with which the ensemble began
	foreign   disk                      // of a member of another ensemble
	clone     disk                      // of a member of an ensemble that began with a copy of this one's data
	restored  *txn                      // a backup of the first write, as a restore leaves it
	homeID    string                    // the first lineage

	known  map[state]bool
	judged map[state]bool // with only the disks that were started
	queue  []*node
	result Result
}

// A node is a state, and the way to it.
type node struct {
	state
	from *node
	how  string
}

func (n *node) path() string {
	if n.from == nil {
		return n.how
	}
	return n.from.path() + "; " + n.how
}

// Run explores all states within a bound.
func Run(b Bound) Result {
	x := &search{bound: b, histories: newHistories(b.Churn), lists: map[string]*quorum.Config{}, known: map[state]bool{}}
	x.judged = map[state]bool{}
	x.result.Excused = map[string]int{}
	x.begin()
	for len(x.queue) > 0 {
		n := x.queue[0]
		x.queue = x.queue[1:]
		x.result.States++
		x.judge(n)
		x.expand(n)
	}
	return x.result
}

func (x *search) add(s state, from *node, how string) {
	if !x.known[s] {
		x.known[s] = true
		x.queue = append(x.queue, &node{s, from, how})
	}
}

// begin adds the first states: a healthy ensemble, and what an ordinary outage leaves of it.
func (x *search) begin() {
	all := []int64{1, 2, 3, 4, 5, 6}[:x.bound.Voters]
	x.home = x.listOf(all)
	var empty state
	for i := range empty.disks {
		empty.disks[i] = disk{last: x.histories.empty, plain: x.bound.Inherited}
	}
	empty.setList(x.home, all)
	young := x.repeat(empty, plan{ids: all}, 1)
	healthy := x.repeat(young, plan{ids: all}, 1)

	copies := empty
	for _, id := range all {
		copies.disk(id).last = young.disk(id).last
	}
	x.foreign = x.repeat(empty, plan{ids: all, stranger: 1}, 5).disks[0]
	x.clone = x.repeat(copies, plan{ids: all, stranger: 2}, 4).disks[0]
	backup := young.disk(1).last
	x.restored = x.histories.txn(origin{parent: backup, zxid: backup.zxid + lineage.EpochsSkipped<<32})
	x.homeID = openStore(young.disk(1), nil).dir(nil).Lineage().ID

	first := func(s state, how string) {
		for i := range s.disks {
			s.disks[i].plain = false
		}
		s.plays = healthy.plays + 1
		x.add(s, nil, how)
	}
	if x.bound.Grown {
		x.beginGrown(empty, young.disk(1).last, first)
		return
	}
	later := x.repeat(healthy, plan{ids: all}, 1)
	onlyOn := func(ids []int64) state {
		s := later
		for _, id := range all {
			if !slices.Contains(ids, id) {
				s.disk(id).last = healthy.disk(id).last
			}
		}
		return s
	}
	size := len(all)/2 + 1
	if x.bound.Oracle {
		size = 1
	}
	lowest, highest := all[:size], all[len(all)-size:]
	first(onlyOn(highest), fmt.Sprintf("only %v have the last write", highest))
	if x.bound.OneStart {
		return
	}
	first(healthy, "all have the same data")
	first(onlyOn(lowest), fmt.Sprintf("only %v have the last write", lowest))
	first(x.repeat(healthy, plan{ids: lowest}, 1), fmt.Sprintf("only %v have the last epoch", lowest))
	proposed := onlyOn(all[len(all)-1:])
	proposed.acknowledged = healthy.acknowledged
	first(proposed, "only the leader has logged a proposal")
}

// beginGrown adds the first states of a single server that has got a list. That server began empty, or with an
// ensemble's files. It has made one more write after its snapshot was copied.
func (x *search) beginGrown(empty state, ensembles *txn, first func(s state, how string)) {
	for _, began := range []*txn{x.histories.empty, ensembles} {
		s := empty
		s.disk(1).last = began
		ignore := func(string) {}
		x.writeAlone(&s, 1, ignore)
		x.writeAlone(&s, 1, ignore)
		copied := s.disk(1).last
		x.writeAlone(&s, 1, ignore)
		how := fmt.Sprintf("1 began as a single server with [%v]", began)
		first(s, how)
		for _, id := range s.inUse()[1:] {
			s.disk(id).last, s.disk(id).base = copied, copied.depth
			s.disk(id).slipped = true
			first(s, fmt.Sprintf("%s, and the others up to %d have its earlier snapshot", how, id))
		}
	}
}

func (x *search) repeat(s state, p plan, times int) state {
	for range times {
		s = x.play(s, p).state
	}
	return s
}

// expand adds the states that follow one.
func (x *search) expand(n *node) {
	if n.slips < x.bound.MaxSlips {
		x.slip(n)
	}
	if n.purges < x.bound.Purges {
		x.purge(n)
	}
	if n.cuts == x.bound.Cuts {
		return
	}
	for _, next := range x.settings(n.state) {
		next.cuts++
		for _, ids := range subsets(next.inUse()) {
			if next.hasQuorum(ids) {
				x.interrupt(n, next.state, next.how, plan{ids: ids})
			}
		}
	}
}

// interrupt runs servers, and adds the state after each operation on a disk. how leads from n to s.
func (x *search) interrupt(n *node, s state, how string, p plan) {
	slowOnes := []int64{0}
	if x.bound.SlowDisks && len(p.ids) > 1 {
		slowOnes = append(slowOnes, p.ids...)
	}
	for _, p.slow = range slowOnes {
		operations := 0
		p.cut = func(r *run, after string) {
			operations++
			if !x.known[r.state] {
				x.add(r.state, n, fmt.Sprintf("%s%v, cut %d when %s", how, p, operations, after))
			}
		}
		x.report(n, how, outcome{before: s, plan: p, run: x.play(s, p)}.judgeSafety())
	}
}

// hasQuorum reports whether servers are a quorum of the list of one of them.
func (s *state) hasQuorum(ids []int64) bool {
	runs := func(id int64) bool { return slices.Contains(ids, id) }
	return slices.ContainsFunc(ids, func(id int64) bool { return s.disk(id).list.Quorum(runs) })
}

// subsets returns the parts of ids that are not empty.
func subsets(ids []int64) (parts [][]int64) {
	for _, id := range ids {
		for _, part := range parts {
			parts = append(parts, append(slices.Clip(part), id))
		}
		parts = append(parts, []int64{id})
	}
	return parts
}

func (x *search) listOf(voters []int64) *quorum.Config {
	c := &quorum.Config{}
	for _, id := range voters {
		c.Members = append(c.Members, quorum.Member{ID: id, Addrs: []quorum.Addr{{Host: fmt.Sprint("s", id), QuorumPort: 2888, ElectionPort: 3888}}})
	}
	return x.parse(c.String())
}

func (x *search) parse(text string) *quorum.Config {
	if x.lists[text] == nil {
		c, err := quorum.Parse(text)
		must(err)
		x.lists[text] = c
	}
	return x.lists[text]
}
