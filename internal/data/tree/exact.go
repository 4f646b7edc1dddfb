// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"errors"

	"paddock/proto"
)

// The reasons why an exact snapshot ends early.
var (
	ErrReplaced = errors.New("a resync or restore replaced the data tree while the snapshot was being written")
	ErrRetained = errors.New("too many znodes changed while the snapshot was being written")
)

// ExactSnapshot is like Snapshot, but shows no change after its Zxid. So it needs no log.
// While it is open, the tree keeps the old state of all that changes.
func (t *Tree) ExactSnapshot() *Snapshot {
	t.lock.lock()
	defer t.lock.unlock()
	s := t.snapshot()
	s.longView, s.digest = View{t: t}.LongView(), t.digest
	return s
}

// exactNodes is Nodes for an exact snapshot. It walks depth first.
func (s *Snapshot) exactNodes(yield func(path, data []byte, aclKey int64, st *proto.StatPersisted) error) error {
	type place struct {
		ref    Ref
		parent int // the length of its parent's path
	}
	path, buf := []byte{}, []byte{}
	for stack := []place{{ref: rootRef}}; len(stack) > 0; {
		at := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		if !s.longView.lock() {
			return ErrReplaced
		}
		if s.MaxRetained > 0 && s.t.past.kept-s.longView.keptBefore > s.MaxRetained {
			s.longView.unlock()
			return ErrRetained
		}
		n := *s.longView.node(at.ref)
		if at.ref != rootRef {
			path = append(append(path[:at.parent], '/'), s.t.name(&n)...)
		}
		buf = append(buf[:0], s.t.data(&n)...)
		s.longView.unlock()

		data := buf
		if n.dataLen < 0 {
			data = nil
		}
		if err := yield(path, data, n.acl.diskKey(), new(n.persisted())); err != nil {
			return err
		}
		if n.nextSib != 0 {
			stack = append(stack, place{n.nextSib, at.parent})
		}
		if n.firstChild != 0 {
			stack = append(stack, place{n.firstChild, len(path)})
		}
	}
	return nil
}
