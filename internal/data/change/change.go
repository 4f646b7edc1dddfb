// SPDX-License-Identifier: Apache-2.0

// Package change says what a transaction does to znodes, whatever its type. It allocates nothing.
package change

import (
	"iter"

	"paddock/jute"
	"paddock/proto"
)

// An Op is what a Change does.
type Op string

// The operations.
const (
	Create  Op = "create"
	SetData Op = "setData"
	SetACL  Op = "setACL"
	Delete  Op = "delete"
)

// A Change is what a transaction does to one znode. It shares the transaction's memory.
type Change struct {
	Op      Op
	Path    string
	Data    []byte      // of Create and SetData
	ACL     []proto.ACL // of Create and SetACL
	Version int32       // the new one, of SetData and SetACL
	Owner   int64       // of Create: the stored ephemeralOwner
	Counter int32       // of Create: the parent's stored cversion afterwards, or -1 for one more
}

// All returns the changes that t names, in order. A failed write has none. Neither has a
// closeSession without a list of paths, though it deletes the session's znodes.
func All(t *proto.Txn) iter.Seq[Change] {
	return func(yield func(Change) bool) {
		switch b := t.Body.(type) {
		case *proto.MultiTxn:
			if b.Failed() {
				return
			}
			for _, op := range b.Ops {
				if c, ok := Of(op.Body, t.Session); ok && !yield(c) {
					return
				}
			}
		case *proto.CloseSessionTxn:
			for _, path := range b.Paths {
				if !yield(Change{Op: Delete, Path: path}) {
					return
				}
			}
		default:
			if c, ok := Of(b, t.Session); ok {
				yield(c)
			}
		}
	}
}

// Of returns the change that body stands for in a transaction of session. It reports false
// unless body, which may be a step of a multi, changes one znode.
func Of(body jute.Record, session int64) (c Change, ok bool) {
	switch b := body.(type) {
	case *proto.CreateTxn:
		if c.Op, c.Path, c.Data, c.ACL, c.Counter = Create, b.Path, b.Data, b.ACL, b.ParentCversion; b.Ephemeral {
			c.Owner = session
		}
	case *proto.CreateContainerTxn:
		c.Op, c.Path, c.Data, c.ACL, c.Counter, c.Owner = Create, b.Path, b.Data, b.ACL, b.ParentCversion, proto.ContainerOwner
	case *proto.CreateTTLTxn:
		c.Op, c.Path, c.Data, c.ACL, c.Counter, c.Owner = Create, b.Path, b.Data, b.ACL, b.ParentCversion, proto.TTLOwner(b.TTL)
	case *proto.SetDataTxn:
		c.Op, c.Path, c.Data, c.Version = SetData, b.Path, b.Data, b.Version
	case *proto.SetACLTxn:
		c.Op, c.Path, c.ACL, c.Version = SetACL, b.Path, b.ACL, b.Version
	case *proto.DeleteTxn:
		c.Op, c.Path = Delete, b.Path
	}
	return c, c.Op != ""
}
