// SPDX-License-Identifier: Apache-2.0

package tree

import "paddock/proto"

// EachEphemeral calls yield for the paths of a session's ephemeral znodes. It holds the lock
// for a few at a time, and not during yield. So it may miss or repeat a znode that changes
// or moves meanwhile.
func (t *Tree) EachEphemeral(session int64, yield func(paths []string)) {
	var paths []string
	v, size := t.View(0), 0
	age := t.age
	for r := range t.ephemerals[session] { // a map may change between the steps of a range
		path := t.path(r)
		if paths, size = append(paths, path), size+len(path); len(paths) < pieceNodes && size < pieceBytes {
			continue
		}
		v.Close()
		yield(paths)
		paths, size = nil, 0
		if v = t.View(0); t.age != age {
			break
		}
	}
	v.Close()
	yield(paths)
}

// Expendable calls yield for each container and TTL znode that has no children. It scans
// all znodes and releases the lock periodically, so some results may be stale when it
// returns, and it may miss a znode that moves meanwhile.
func (t *Tree) Expendable(yield func(path string, st proto.StatPersisted)) {
	for at, more := rootRef, true; more; at += pieceNodes {
		v := t.View(0)
		for r := at; r < min(at+pieceNodes, t.nodes.next) && t.containers > 0; r++ {
			n := t.nodes.node(r)
			if n.flags&flagLive != 0 && n.owner != 0 && !proto.IsEphemeral(n.owner) && n.children == 0 {
				yield(t.path(r), n.persisted())
			}
		}
		more = t.containers > 0 && at+pieceNodes < t.nodes.next
		v.Close()
	}
}
