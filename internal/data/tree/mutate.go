// SPDX-License-Identifier: Apache-2.0

package tree

import "paddock/proto"

// put adds a new znode. Its parent must exist, unless it is the root.
func (t *Tree) put(path string, data []byte, acl aclID, st *proto.StatPersisted) Ref {
	var parent Ref
	name := ""
	if path != "" {
		var up string
		up, name = Split(path)
		parent = t.find(up)
	}
	return t.putChild(parent, path, name, data, t.sums.Path(path, data), acl, st)
}

// putChild is like put but takes the parent and the result of Digester.Path.
func (t *Tree) putChild(parent Ref, path, name string, data []byte, crc uint32, acl aclID, st *proto.StatPersisted) Ref {
	r := t.nodes.alloc()
	t.keep(r) // so that no open long view finds the new znode
	n := t.nodes.node(r)
	n.setPersisted(st)
	n.flags = flagLive
	n.acl = acl
	n.nameLen = uint32(len(name))
	n.dataLen = int32(len(data))
	if data == nil {
		n.dataLen = -1
	}
	if size := n.bytes(); size > 0 {
		n.block = t.arena.alloc(size, r)
		b := t.arena.bytes(n.block, size)
		copy(b, name)
		copy(b[len(name):], data)
	}
	n.crc = crc
	n.totalData.add(int64(len(data)))
	if parent != 0 {
		t.keep(parent)
		p := t.nodes.node(parent)
		if n.parent = parent; p.flags&flagNoDigest != 0 || path[:len(path)-len(name)] == proto.ZookeeperPath+"/" {
			n.flags |= flagNoDigest
		}
		t.link(p, r)
		p.children++
		p.childNames.add(int64(len(name)))
		t.addTotals(parent, 1, int64(len(data)))
		n.hash = t.hash(path)
		t.index.insert(&t.nodes, r)
	}
	t.hold(n, Holds(n.bytes()))
	t.holdACL(n)
	t.updateDigest(n)
	t.dataBytes += int64(len(path) + len(data))
	switch {
	case n.owner == 0:
	case proto.IsEphemeral(n.owner):
		set := t.ephemerals[n.owner]
		if set == nil {
			set = map[Ref]struct{}{}
			t.ephemerals[n.owner] = set
		}
		set[r] = struct{}{}
		t.ephBytes[n.owner] += int64(len(path))
		t.ephCount++
	default:
		t.containers++
	}
	return r
}

// remove removes a znode that has no children.
func (t *Tree) remove(r Ref, pathLen int) {
	n := t.nodes.node(r)
	t.keep(r)
	t.keep(n.parent)
	t.digest -= uint64(n.sum)
	t.dataBytes -= int64(pathLen) + int64(max(0, n.dataLen))
	p := t.nodes.node(n.parent)
	t.unlink(p, r)
	p.children--
	p.childNames.add(-int64(n.nameLen))
	t.addTotals(n.parent, -1, -n.totalData.get())
	t.index.remove(&t.nodes, r)
	switch {
	case n.owner == 0:
	case proto.IsEphemeral(n.owner):
		if set := t.ephemerals[n.owner]; len(set) > 1 {
			delete(set, r)
			t.ephBytes[n.owner] -= int64(pathLen)
		} else if set != nil {
			t.forgetOwner(n.owner)
		}
		t.ephCount--
	default:
		t.containers--
	}
	t.dropACLOf(n)
	t.hold(n, -Holds(n.bytes()))
	t.release(n.block, n.bytes())
	t.lists.forget(r)
	t.nodes.release(r)
}

// forgetOwner drops the list of a session's ephemeral znodes. The caller removes all that are in it.
func (t *Tree) forgetOwner(session int64) {
	clear(t.ephemerals[session]) // EachEphemeral may be in the middle of it
	delete(t.ephemerals, session)
	delete(t.ephBytes, session)
}

// setData replaces a znode's data without updating its stat.
func (t *Tree) setData(r Ref, path string, data []byte) {
	t.setSummed(r, data, t.sums.Path(path, data))
}

// setSummed is like setData but takes the result of Digester.Path.
func (t *Tree) setSummed(r Ref, data []byte, crc uint32) {
	t.keep(r)
	n := t.nodes.node(r)
	if grown := int64(len(data)) - int64(max(0, n.dataLen)); grown != 0 {
		t.dataBytes += grown
		t.addTotals(r, 0, grown)
	}
	old, size := n.bytes(), int(n.nameLen)+len(data)
	if old != size {
		t.hold(n, Holds(size)-Holds(old))
	}
	if !sameBlock(old, size) || len(t.past.open) > 0 { // a long view may need the old data
		block := t.arena.alloc(size, r)
		copy(t.arena.bytes(block, size), t.name(n))
		t.release(n.block, old)
		n.block = block
	}
	n.dataLen = int32(len(data))
	if data == nil {
		n.dataLen = -1
	}
	copy(t.arena.bytes(n.block, size)[n.nameLen:], data)
	n.crc = crc
}

// addTotals adds to the totals of r and its ancestors. With them, neither a quota nor a
// count of descendants walks a subtree under the lock. Long views do not show them.
func (t *Tree) addTotals(r Ref, descendants int32, data int64) {
	for r != 0 {
		n := t.nodes.node(r)
		n.descendants += uint32(descendants)
		n.totalData.add(data)
		r = n.parent
	}
}
