// SPDX-License-Identifier: Apache-2.0

package visible

import (
	"bytes"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/ops/history/past"
	"paddock/proto"
	"paddock/zk"
)

// MaxBatch bounds the bytes of a Batch, except for its last transaction.
const MaxBatch = 4 << 20

// A record is a change with the ACLs of its time, so any session can be judged without a tree. It is immutable.
type record struct {
	zxid   proto.Zxid
	op     change.Op
	path   string
	data   []byte
	acl    []zk.ACL // of a setACL
	guards guards
}

// newRecord applies c to acls.
func newRecord(acls *past.ACLs, c past.Change) *record {
	r := &record{zxid: c.Zxid, op: c.Op, path: c.Path, data: bytes.Clone(c.Data), guards: applyChange(acls, c.Change)}
	if c.Op == change.SetACL {
		r.acl = slices.Clone(c.ACL)
	}
	return r
}

func (r *record) size() int {
	const recordBytes, guardBytes, entryBytes = 130, 50, 40
	size := recordBytes + len(r.path) + len(r.data) + guardBytes*len(r.guards)
	for _, a := range r.acl {
		size += entryBytes + len(a.ID)
	}
	return size
}

// A Batch is the changes in a Scope, in whole transactions. Only that Scope can read them.
type Batch struct {
	UpTo proto.Zxid // no change up to this transaction is missing
	Cut  bool       // later changes were left out for lack of room

	records  []*record
	last     lastACLs   // nil unless it is a replay
	sharedAt proto.Zxid // the last transaction of a replay that has set the ACL of Scope.top
}

// An inbox collects a Batch.
type inbox struct {
	*Scope
	Batch
	size int
	wake chan struct{} // may be nil
}

// add keeps r, unless the inbox was full when the transaction of r began.
func (in *inbox) add(r *record) {
	if in.Cut {
		return
	}
	if in.size > MaxBatch && in.UpTo != r.zxid {
		in.Cut = true
	} else {
		in.records, in.UpTo = append(in.records, r), r.zxid
		in.size += r.size()
	}
	signal(in.wake)
}

func signal(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}

// inboxes finds the inboxes for a change by their roots, so that its cost does not depend on the other inboxes.
type inboxes map[string][]*inbox

func (all inboxes) add(in *inbox) { all[in.root] = append(all[in.root], in) }

func (all inboxes) remove(in *inbox) {
	all[in.root] = slices.DeleteFunc(all[in.root], func(other *inbox) bool { return other == in })
	if len(all[in.root]) == 0 {
		delete(all, in.root)
	}
}

// matching returns the inboxes that have path in their scope.
func (all inboxes) matching(path string) (found []*inbox) {
	for root := range upwards(path) {
		for _, in := range all[root] {
			if in.recursive || root == path {
				found = append(found, in)
			}
		}
	}
	return found
}
