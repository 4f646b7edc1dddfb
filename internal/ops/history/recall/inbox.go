// SPDX-License-Identifier: Apache-2.0

package recall

import (
	"bytes"
	"iter"
	"slices"
	"strings"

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
	guards []guard
}

// A guard is the ACL of a record's znode or of an ancestor, if not everybody could read that znode.
type guard struct {
	path string
	list []zk.ACL
}

func (r *record) size() int {
	const recordBytes, guardBytes = 100, 40
	return recordBytes + len(r.path) + len(r.data) + guardBytes*len(r.guards)
}

// A Batch is the changes in a Scope, in whole transactions. Only that Scope can read them.
type Batch struct {
	UpTo proto.Zxid // no change up to this transaction is missing
	Cut  bool       // later changes were left out for lack of room

	records []*record
	last    lastACLs // nil unless it is a replay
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

// deliver applies c to acls, and adds it to some inboxes. It returns the bytes that these share.
func deliver(c past.Change, acls *past.ACLs, to []*inbox) (size int) {
	if c.Op == change.Delete { // it is judged by the last ACL of its znode
		defer acls.Apply(c.Change)
	} else {
		acls.Apply(c.Change)
	}
	if len(to) == 0 {
		return 0
	}
	r := &record{zxid: c.Zxid, op: c.Op, path: c.Path, data: bytes.Clone(c.Data)}
	for at := range upwards(c.Path) {
		if list, restricted := acls.Restricted(at); restricted {
			r.guards = append(r.guards, guard{at, list})
		}
	}
	for _, in := range to {
		in.add(r)
	}
	return r.size()
}

// upwards returns path and its ancestors. Unlike line, it allocates nothing.
func upwards(path string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for yield(path) && len(path) > 1 {
			path = path[:max(1, strings.LastIndexByte(path, '/'))]
		}
	}
}
