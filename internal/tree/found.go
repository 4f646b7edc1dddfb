// SPDX-License-Identifier: Apache-2.0

package tree

// Found is what is known already of the znode that a transaction is about, so
// that the applier need not find it out again. The zero value is nothing.
type Found struct {
	// The znode itself. For a create it is the parent, and the znode is known not to exist.
	ref  Ref
	hash uint32 // of its path
	age  uint32 // of the tree

	summed bool
	crc    uint32 // of the path and the data to come: what Digester.Path says
}

// Found returns the lookup of r for a later Writer. It is valid until r is removed.
func (v View) Found(r Ref) Found {
	return Found{ref: r, hash: v.t.nodes.node(r).hash, age: v.t.age}
}

// Summed is f with the sum of the path and the data that the znode will have.
func (f Found) Summed(crc uint32) Found {
	f.crc, f.summed = crc, true
	return f
}

// holds reports whether f is still so: a tree that was loaded anew since has other
// znodes.
func (t *Tree) holds(f Found) bool {
	if f.ref == 0 || f.age != t.age {
		return false
	}
	n := t.nodes.node(f.ref)
	return n.flags&flagLive != 0 && n.hash == f.hash
}

// at is find for a path that f may know.
func (t *Tree) at(f Found, path string) Ref {
	if t.holds(f) {
		return f.ref
	}
	return t.find(path)
}

// sum is the digest's part over path and data, the root's path being "".
func (t *Tree) sum(f Found, path string, data []byte) uint32 {
	if f.summed {
		return f.crc
	}
	return t.sums.Path(path, data)
}
