// SPDX-License-Identifier: Apache-2.0

package search

import (
	"slices"

	"paddock/internal/consensus/quorum"
)

const (
	maxServers = 6
	maxForks   = 6
)

// A state is the disks of stopped servers, and what the clients know. It is a comparable value.
type state struct {
	disks [maxServers]disk

	// acknowledged has the last acknowledged write of each fork, ordered by id, and then nil.
	acknowledged [maxForks]*txn

	edited *quorum.Config // the list of the operator's last edit, if it still stands
	done   Slips          // the kinds that have happened

	// What the path to this state has used of its bound.
	slips, cuts, purges int
	plays               int // keeps the random ids of two runs apart
}

func (s *state) disk(id int64) *disk { return &s.disks[id-1] }

// inUse returns the servers that have a list.
func (s *state) inUse() (ids []int64) {
	for i := range s.disks {
		if s.disks[i].list != nil {
			ids = append(ids, int64(i+1))
		}
	}
	return ids
}

func (s *state) writes() []*txn {
	return s.acknowledged[:slices.Index(s.acknowledged[:], nil)]
}

func (s *state) acknowledge(t *txn) {
	if t.depth == 0 || s.isAcknowledged(t) {
		return
	}
	writes := append(slices.DeleteFunc(slices.Clone(s.writes()), t.has), t)
	slices.SortFunc(writes, func(a, b *txn) int { return a.id - b.id })
	s.acknowledged = [maxForks]*txn{}
	copy(s.acknowledged[:], writes)
}

func (s *state) isAcknowledged(t *txn) bool {
	return slices.ContainsFunc(s.writes(), func(w *txn) bool { return w.has(t) })
}

// giveUp takes back the promise for the last writes of each fork, as long as isGivenUp holds.
func (s *state) giveUp(isGivenUp func(*txn) bool) {
	writes := slices.Clone(s.writes())
	s.acknowledged = [maxForks]*txn{}
	for _, w := range writes {
		for w.depth > 0 && isGivenUp(w) {
			w = w.parent
		}
		s.acknowledge(w)
	}
}

// replace changes a disk as the operator does. That gives up each write of which it destroys a copy, if the
// servers without the write are then a quorum. Zab assumes that a server keeps what it has acknowledged.
func (s *state) replace(id int64, change func(d *disk)) {
	d := s.disk(id)
	before := d.last
	change(d)
	d.slipped = true
	s.giveUp(func(w *txn) bool {
		lacks := func(id int64) bool { return !s.disk(id).last.has(w) }
		return before.has(w) && lacks(id) && d.list.Quorum(lacks)
	})
}

// setList gives servers another list.
func (s *state) setList(list *quorum.Config, ids []int64) {
	for _, id := range ids {
		s.disk(id).list = list
	}
}
