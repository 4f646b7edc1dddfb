// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"bytes"
	"math/rand"
	"slices"
	"time"

	"paddock/internal/consensus/zab"
)

// split says that the members have been restarted with trees that differ, though their logs agree.
// Each tree has a znode that no transaction has made, and the data of that znode names the tree.
type split struct {
	broughtAlong bool // the directories are as Apache's server leaves them; or else the trees went wrong in paddock's files
	lostLogs     bool // see loseLogs
}

const splitPath = "/split"

// splitShapes has, by the number of voters, the numbers of voters that share a tree.
var splitShapes = map[int][][]int{
	3: {{2, 1}, {1, 1, 1}},
	5: {{3, 2}, {2, 2, 1}, {3, 1, 1}},
	7: {{4, 3}, {3, 3, 1}, {3, 2, 2}},
}

// drawSplit lets the members of some seeds bring differences along, among the other faults.
func (r *run) drawSplit() {
	s := &r.set
	// A tree that has agreed waits for a voter that is lost for good, and for one that every quorum needs.
	mayWaitForEver := s.loses || s.weighted || s.options.Reconfig
	own := rand.New(rand.NewSource(int64(r.seed) ^ 0x73706c74))
	if own.Intn(4) == 0 && s.slip == noSlip && !mayWaitForEver {
		s.faults = append(s.faults, fault{"bring-differences", func(r *run) { r.splitTrees(true) }})
	}
}

// splitTrees stops all members while they serve, once, and starts them with two or three different trees.
func (r *run) splitTrees(broughtAlong bool) {
	if !r.maySplit() {
		return
	}
	r.split = &split{broughtAlong: broughtAlong}
	shapes := splitShapes[r.set.voters]
	var names []byte
	for name, count := range shapes[r.rng.Intn(len(shapes))] {
		names = append(names, bytes.Repeat([]byte{byte(name)}, count)...)
	}
	r.rng.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	r.crashAll()
	for _, s := range r.servers {
		name := names[s.index%len(names)] // an observer has the tree of some voter
		r.trace("split", s.id, int64(name), 0)
		s.disk.nameTree(name)
		if broughtAlong {
			s.disk.note = nil
			s.disk.unmarked = true
		}
	}
	if r.set.healthy {
		r.awaitOneTree(r.now + r.set.splitBound())
	}
}

// The names of the trees in loseLogs.
const completeTree, incompleteTree = 'c', 'i'

// loseLogs stops all members while they serve, once. Some voters, but never all, then start as after the loss of a log.
func (r *run) loseLogs() {
	isEmpty := func(s *server) bool { return s.index < r.set.voters && s.disk.last() <= 0 }
	if !r.maySplit() || slices.ContainsFunc(r.servers, isEmpty) { // an empty voter cannot have the complete tree
		return
	}
	r.split = &split{broughtAlong: true, lostLogs: true}
	damaged := r.rng.Perm(r.set.voters)[:1+r.rng.Intn(r.set.voters-1)]
	r.crashAll()
	for _, s := range r.servers {
		if !slices.Contains(damaged, s.index) {
			s.disk.nameTree(completeTree)
			continue
		}
		r.trace("lost-log", s.id)
		s.disk.nameTree(incompleteTree)
		s.disk.digestStatus = s.disk.digestStatus.WithGapBefore(s.disk.last())
	}
	var outage time.Duration
	if len(damaged) > r.set.voters/2 { // they wait for an operator if every healthy voter is behind
		outage = 3 * time.Duration(r.set.options.SyncLimit) * r.set.tick
		r.after(outage, r.putLogsBack)
	}
	if r.set.healthy {
		r.awaitOneTree(r.now + outage + r.set.splitBound())
	}
}

// putLogsBack restarts the members that still wait because of a lost log, with complete files.
func (r *run) putLogsBack() {
	for _, s := range r.servers {
		if s.disk.digestStatus.SuspectsGap() && r.leader() == nil {
			r.trace("log-back", s.id)
			r.downFor(s, 0)
			s.disk.nameTree(completeTree)
			s.disk.digestStatus = zab.DigestStatus{}
		}
	}
}

func (r *run) maySplit() bool {
	wiped := func(s *server) bool { return s.disk.wiped }
	return r.split == nil && r.unsettled() == "" && !slices.ContainsFunc(r.servers, wiped)
}

// splitBound is how long members without other faults may take to serve one tree. A difference
// costs at most an election and a wait of syncLimit for each voter.
func (s *setup) splitBound() time.Duration {
	return time.Duration(s.voters*(s.options.InitLimit+s.options.SyncLimit)) * s.tick
}

func (r *run) awaitOneTree(deadline time.Duration) {
	why := r.unsettled()
	switch {
	case why == "":
	case r.now >= deadline:
		r.fail("%v after the trees were split: %s", r.set.splitBound(), why)
	default:
		r.after(r.set.tick/2, func() { r.awaitOneTree(deadline) })
	}
}

// nameTree sets the znode splitPath in all snapshots.
func (d *disk) nameTree(name byte) {
	d.snaps = slices.Clone(d.snaps)
	for i := range d.snaps {
		nodes := slices.DeleteFunc(slices.Clone(d.snaps[i].nodes), func(n savedNode) bool { return string(n.path) == splitPath })
		named := savedNode{path: []byte(splitPath), data: []byte{name}, acl: nodes[0].acl}
		d.snaps[i].nodes = append(nodes, named)
	}
}

// treeName returns the data of splitPath on the disk.
func (d *disk) treeName() string {
	for _, n := range d.newest().nodes {
		if string(n.path) == splitPath {
			return string(n.data)
		}
	}
	return ""
}

// servesTreeOf reports whether s takes clients, with the tree of its leader.
func (s *server) servesTreeOf(leader *server) bool {
	return s.service.serves() && !s.service.pipe.DigestChecker().RefusesClients() && s.disk.treeName() == leader.disk.treeName()
}

// checkSplit judges a new status. Other faults can replace a tree or a leader before any comparison,
// so only the end of such a run is judged.
func (s *server) checkSplit(status zab.DigestStatus) {
	r := s.r
	sameTree := func(id int64) bool { return r.server(id).disk.treeName() == s.disk.treeName() }
	switch {
	case !r.set.healthy:
	case r.split.lostLogs && status.Differs && s.disk.treeName() == string(completeTree):
		s.fail("has the complete tree, and follows a leader that has lost a log")
	case r.split.broughtAlong && status.Led:
		s.fail("steps down for differences that were brought along")
	case r.split.broughtAlong && status.Copied:
		s.fail("is blamed for a difference that it has brought along")
	case !r.split.broughtAlong && status.Outvoted && r.members.Quorum(sameTree):
		s.fail("gives up the tree of a quorum")
	}
}
