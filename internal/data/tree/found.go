// SPDX-License-Identifier: Apache-2.0

package tree

// Found caches what the preparer computed about a transaction's znode, so that the applier
// need not repeat the work. The zero value caches nothing.
type Found struct {
	// The znode itself. For a create it is the parent, and the znode is known not to exist.
	ref    Ref
	hash   uint32 // of its path
	layout uint32 // of the tree

	summed bool
	crc    uint32 // Digester.Path of the path and the new data
}

// Found returns the lookup of r for a later Writer. It is valid until r is removed.
func (v View) Found(r Ref) Found {
	return Found{ref: r, hash: v.t.nodes.node(r).hash, layout: v.t.layout()}
}

// Summed returns f with the CRC of the znode's path and new data.
func (f Found) Summed(crc uint32) Found {
	f.crc, f.summed = crc, true
	return f
}

// layout changes whenever the Refs of existing znodes may stand for others.
func (t *Tree) layout() uint32 { return t.age + t.moves }

// valid reports whether f still refers to its znode. A reload or a compaction of the tree invalidates it.
func (t *Tree) valid(f Found) bool {
	if f.ref == 0 || f.layout != t.layout() {
		return false
	}
	n := t.nodes.node(f.ref)
	return n.flags&flagLive != 0 && n.hash == f.hash
}

// resolve is like find but uses f if it is valid.
func (t *Tree) resolve(f Found, path string) Ref {
	if t.valid(f) {
		return f.ref
	}
	return t.find(path)
}

// sum is like Digester.Path but uses the CRC in f if there is one.
func (t *Tree) sum(f Found, path string, data []byte) uint32 {
	if f.summed {
		return f.crc
	}
	return t.sums.Path(path, data)
}
