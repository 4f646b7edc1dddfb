// SPDX-License-Identifier: Apache-2.0

package prepare

import (
	"paddock/internal/data/tree"
	"paddock/jute"
	"paddock/proto"
)

// CreateSession prepares the start of a session.
func CreateSession(_ *Preparer, s *Step) (jute.Record, proto.Code) { return s.record, proto.OK }

// CloseSession prepares the end of a session and of its ephemeral znodes, including
// those in flight.
func CloseSession(p *Preparer, _ *Step) (jute.Record, proto.Code) {
	id, v, f := p.req.Session, p.view, &p.inflight
	refs, stored := v.EphemeralNodes(id)
	paths := make([]string, 0, len(stored))
	up, gone := "", int32(0) // siblings tend to come together, and then change their parent once
	take := func(path string) {
		if dir, _ := tree.Split(path); dir != up {
			p.disown(up, gone)
			up, gone = dir, 0
		}
		paths, gone = append(paths, path), gone+1
	}
	takeChanged := func(path string) {
		if node := p.get(path); node.exists && node.st.EphemeralOwner == id {
			take(path)
			p.put(path, &node, &state{})
		}
	}
	// All other writes wait for this loop, so a znode that has no state yet gets none.
	freed, again := size{}, f.ended[id]
	for i, path := range stored {
		if again || f.states.get(path, v.Hash(path)) != nil {
			takeChanged(path)
			continue
		}
		take(path)
		_, sum, _ := v.Digests(refs[i])
		p.digest -= uint64(sum)
		freed = freed.plus(footprintOf(path, v.DataLen(refs[i]), id))
	}
	if len(stored) > 0 && !again {
		f.end(id, p.zxid, freed)
	}
	if o := f.owned[id]; o != nil {
		for _, path := range o.paths {
			takeChanged(path)
		}
	}
	p.disown(up, gone)
	return &proto.CloseSessionTxn{Paths: nameable(paths, p.maxBody())}, proto.OK
}

// disown takes n children from the znode at path.
func (p *Preparer) disown(path string, n int32) {
	if n > 0 {
		parent := p.get(path)
		p.loseChildren(path, &parent, n)
	}
}

// nameable returns as many of a session's paths as fit into room bytes. The applier
// finds the rest by their owner. A replay over a snapshot that lacks some of them knows
// their parents only by these names, so one child of each parent comes first.
func nameable(paths []string, room int) []string {
	size := func(p string) int { return 4 + len(p) }
	total := 4
	for _, p := range paths {
		total += size(p)
	}
	if total <= room {
		return paths
	}
	seen, last := map[string]bool{}, "/" // no parent has that path
	named, more := make([]string, 0, len(paths)), make([]string, 0, len(paths))
	for _, p := range paths {
		if up, _ := tree.Split(p); up != last && !seen[up] {
			seen[up], last = true, up
			named = append(named, p)
		} else {
			more = append(more, p)
		}
	}
	named, total = append(named, more...), 4
	for i, p := range named {
		if total += size(p); total > room {
			return named[:i]
		}
	}
	return named
}
