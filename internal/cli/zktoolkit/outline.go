// SPDX-License-Identifier: Apache-2.0

package zktoolkit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"paddock/internal/data/storage"
	"paddock/internal/sys/memlimit"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// An outline is a snapshot in the order of its file. It is a storage.TreeSink.
type outline struct {
	sessions []session
	byPath   map[string]*znode // the root's path is ""
	keepData bool
	memory   memlimit.Guard
}

type session struct {
	id      int64
	timeout int32
}

type znode struct {
	path     string
	stat     proto.StatPersisted
	data     []byte // only with keepData
	size     int    // of the data
	children []*znode

	descendants int
	total       int // size, and that of the descendants
}

func readOutline(path string, keepData bool) (*outline, error) {
	o := &outline{byPath: map[string]*znode{}, keepData: keepData}
	if _, err := storage.ReadSnapshot(vfs.OS, path, storage.AnyLength, o); err != nil {
		return nil, cmp.Or(o.memory.Err(), err)
	}
	if o.root() == nil {
		return nil, fmt.Errorf("%s has no root znode", path)
	}
	o.root().addUp()
	return o, nil
}

func (o *outline) root() *znode { return o.byPath[""] }

func (o *outline) find(path string) *znode { return o.byPath[strings.TrimSuffix(path, "/")] }

func (o *outline) LoadSession(id int64, timeoutMs int32) {
	o.sessions = append(o.sessions, session{id, timeoutMs})
}

// LoadACL does nothing, since no tool prints a snapshot's ACLs.
func (o *outline) LoadACL(int64, []proto.ACL) {}

func (o *outline) LoadNode(path, data []byte, _ int64, st *proto.StatPersisted) error {
	if err := o.memory.Check(); err != nil {
		return err
	}
	n := &znode{path: string(path), stat: *st, size: len(data)}
	if o.keepData {
		n.data = bytes.Clone(data)
	}
	if slash := strings.LastIndexByte(n.path, '/'); slash >= 0 {
		parent := o.byPath[n.path[:slash]]
		if parent == nil {
			return errors.New("the znode appears before its parent in the snapshot")
		}
		if old := o.byPath[n.path]; old != nil { // recreated while the snapshot was written
			parent.children = slices.DeleteFunc(parent.children, func(c *znode) bool { return c == old })
		}
		parent.children = append(parent.children, n)
	}
	o.byPath[n.path] = n
	return nil
}

func (n *znode) addUp() {
	n.total = n.size
	for _, c := range n.children {
		c.addUp()
		n.descendants += 1 + c.descendants
		n.total += c.total
	}
}

// walk visits n, which is at depth, and then its descendants.
func (n *znode) walk(depth int, visit func(n *znode, depth int)) {
	visit(n, depth)
	for _, c := range n.children {
		c.walk(depth+1, visit)
	}
}

func (n *znode) fullPath() string { return cmp.Or(n.path, "/") }
