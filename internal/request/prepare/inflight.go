// SPDX-License-Identifier: Apache-2.0

package prepare

import (
	"sync"

	"paddock/internal/data/datalimit"
	"paddock/internal/data/tree"
	"paddock/proto"
)

// inflight holds the states of the znodes that transactions in flight change, until
// these are applied.
type inflight struct {
	states stateTable
	queue  []touch          // in zxid order; what to forget when
	from   int              // first of queue not forgotten
	owned  map[int64]*owned // sessions with ephemeral znodes in flight
	ended  map[int64]bool   // sessions whose end is in flight: their znodes in the tree are gone
	undo   []undo           // while a multi may still fail
	before []state
	multi  bool
	spare  []*state
	grown  size // what all of it adds to the tree
	sums   tree.Digester

	// surplus has the states that spare has no room for, until the collector takes them. It must not be shared with
	// another server, because a touch may still point to a freed state, and tells by its zxid that it is not its own.
	surplus *sync.Pool

	below   map[string][]string // the paths in queue[:indexed] by their parent, or nil: see touchedBelow
	indexed int

	bySubtree map[string]datalimit.Size // the parts of grown, or nil: see countBySubtree
}

type touch struct {
	zxid  proto.Zxid
	state *state // a later transaction has changed it again if its zxid differs
	owner int64  // session of an ephemeral znode that is made or changed
	ended int64  // session that ends; then the state is nobody's
	grown size   // its part of inflight.grown
	path  string // of the state, if bySubtree counts the touch
}

// owned are the ephemeral znodes of one session that proposals in flight make
// or change, some of them more than once: a path for each touch, in the order
// of the queue.
type owned struct{ paths []string }

type undo struct {
	state *state
	had   bool // then inflight.before has what it was
}

func (f *inflight) init() {
	f.states.init()
	f.surplus = &sync.Pool{New: func() any { return new(state) }}
	f.owned, f.ended = map[int64]*owned{}, map[int64]bool{}
}

// forget drops what the tree shows by now.
func (f *inflight) forget(applied proto.Zxid) {
	f.below = nil
	for ; f.from < len(f.queue) && f.queue[f.from].zxid <= applied; f.from++ {
		t := &f.queue[f.from]
		f.uncount(t)
		if s := t.state; s.zxid == t.zxid { // its last touch
			f.states.remove(s)
			*s = state{}
			if len(f.spare) < 1024 {
				f.spare = append(f.spare, s)
			} else {
				f.surplus.Put(s)
			}
		}
		t.state, t.path = nil, ""
		f.grown = f.grown.minus(t.grown)
		if t.ended != 0 {
			delete(f.ended, t.ended)
		}
		if s := t.owner; s != 0 {
			o := f.owned[s]
			o.paths[0] = ""
			if o.paths = o.paths[1:]; len(o.paths) == 0 {
				delete(f.owned, s)
			}
		}
	}
	if f.from == len(f.queue) {
		f.queue, f.from, f.bySubtree = f.queue[:0], 0, nil
	} else if f.from > 4096 && f.from > len(f.queue)/2 {
		f.queue = f.queue[:copy(f.queue, f.queue[f.from:])]
		f.from = 0
	}
}

// lookup returns a copy of the state of path, if a transaction in flight changes it.
func (f *inflight) lookup(path string, hash uint32) (s state, ok bool) {
	k := f.states.get(path, hash)
	if k == nil {
		return state{}, false
	}
	s = *k
	s.kept, s.next = k, nil
	return s, true
}

// set makes s the state of path. old is its state until now, with its hash.
func (f *inflight) set(path string, old, s *state) {
	kept, hash := old.kept, old.hash
	if f.multi && kept != nil {
		f.before = append(f.before, *kept)
	}
	if kept == nil {
		if k := len(f.spare); k > 0 {
			kept, f.spare = f.spare[k-1], f.spare[:k-1]
		} else {
			kept = f.surplus.Get().(*state)
		}
		kept.path, kept.hash = path, hash
		f.states.add(kept)
	} else {
		path = kept.path
	}
	if f.multi {
		f.undo = append(f.undo, undo{kept, old.kept != nil})
	}
	grown := growth(path, old, s)
	next := kept.next
	*kept = *s
	kept.kept, kept.path, kept.hash, kept.next = nil, path, hash, next
	t := touch{zxid: s.zxid, state: kept, grown: grown}
	f.grown = f.grown.plus(grown)
	if owner := s.st.EphemeralOwner; s.exists && proto.IsEphemeral(owner) {
		t.owner = owner
		o := f.owned[owner]
		if o == nil {
			o = new(owned)
			f.owned[owner] = o
		}
		o.paths = append(o.paths, path)
	}
	f.queue = append(f.queue, t)
	f.count(&f.queue[len(f.queue)-1], grown.held)
}

// addACL records that the last call of set also adds an ACL of that many bytes.
func (f *inflight) addACL(bytes int64) {
	t := &f.queue[len(f.queue)-1]
	t.grown.held.All += bytes
	f.grown.held.All += bytes
	f.count(t, datalimit.Size{All: bytes})
}

// end records that the transaction zxid ends a session, and frees that much of the tree
// by the znodes that have no state.
func (f *inflight) end(session int64, zxid proto.Zxid, freed size) {
	f.ended[session] = true
	f.grown = f.grown.minus(freed)
	t := touch{zxid: zxid, state: new(state), ended: session, grown: size{}.minus(freed)}
	f.count(&t, t.grown.held)
	f.queue = append(f.queue, t)
}

// begin starts a multi: what is set from here on can be rolled back.
func (f *inflight) begin() { f.multi, f.undo, f.before = true, f.undo[:0], f.before[:0] }

func (f *inflight) commit() { f.multi = false }

// rollback undoes all that was set since begin. The queue keeps the touches;
// they forget nothing too early, since zxids in it only rise.
func (f *inflight) rollback() {
	for i := range f.undo {
		t := &f.queue[len(f.queue)-1-i]
		f.uncount(t)
		f.grown = f.grown.minus(t.grown)
		t.grown = size{}
	}
	for i := len(f.undo) - 1; i >= 0; i-- {
		u := &f.undo[i]
		if u.had {
			next, last := u.state.next, len(f.before)-1
			*u.state, f.before = f.before[last], f.before[:last]
			u.state.next = next
		} else {
			f.states.remove(u.state)
			*u.state = state{}
		}
	}
	f.multi = false
}
