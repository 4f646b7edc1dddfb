// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"cmp"
	"slices"

	"paddock/internal/ops/znodes/value"
	"paddock/proto"
)

// A record is all that a plan needs of one path's history. The methods in this file sum up the changes, in their
// order. They decide nothing: table.go does.
type record struct {
	path       string
	value, acl track
	deleted    *znode // as it was before the last selected deletion
	created    *znode // with Kinds.Creates: what a chosen author created where nothing was, even if it is gone
	known      *znode // at the end of the files; nil if the path did not exist
	then       *znode // at the moment of a rollback, or as the parent of a deleted znode

	// beforeVisitor is the record before a container, TTL or ephemeral znode took the place of the deleted one.
	beforeVisitor *record

	clock          proto.Zxid // of the change that the record is taking
	deleter        int64      // the session that made deleted
	lastByOther    proto.Zxid // see search; as of that deletion
	creator        int64      // the session that made created
	counter        int32      // the highest that the path has had
	removedBy      actor      // who deleted it last
	replaced       bool       // a chosen author has recreated deleted
	createdChanged bool       // created has a later change
}

// An actor is who made a change, as far as the table cares.
type actor uint8

const (
	nobody actor = iota
	chosen       // a chosen author, in the range
	other        // any other client
	server       // it removes containers, TTL znodes, and the znodes of ended sessions
)

// A track follows the value or the ACL of a path. A run is a series of changes by chosen authors that no other change
// interrupts. It spans a deletion and a recreation, because some tools save that way.
type track struct {
	first  *znode // before the first run; nil without one
	before *znode // before the last run
	after  *znode // what the last run left, if a later change has followed; otherwise nil
	edited bool   // a run did more than delete the znode
}

func sameValue(a, b *znode) bool { return value.Same(a.data, b.data) }
func sameACL(a, b *znode) bool   { return slices.Equal(a.acl, b.acl) }

// running reports whether there is a run, and no later change.
func (t *track) running() bool { return t.before != nil && t.after == nil }

// extend takes a selected change of z, which must not change any more.
func (t *track) extend(z *znode) {
	if !t.running() {
		t.first, t.before, t.after = cmp.Or(t.first, z), z, nil
	}
}

// interrupt takes a later change of z.
func (t *track) interrupt(z *znode, at proto.Zxid) {
	if t.running() {
		t.after = new(*z)
		t.after.ended = at
	}
}

func (r *record) interrupt(z *znode) {
	r.value.interrupt(z, r.clock)
	r.acl.interrupt(z, r.clock)
}

// isCreation reports whether z is the znode of a selected create.
func (r *record) isCreation(z *znode) bool { return r.created != nil && r.created.czxid == z.czxid }

// edit takes a selected change of the value or the ACL of z.
func (r *record) edit(t *track, z *znode) {
	if r.isCreation(z) {
		return // its deletion reverts this too
	}
	r.created = nil
	t.extend(z)
	t.edited = true
}

// editLater takes any other change of the value or the ACL of z. One by a chosen author, of a kind that was not
// requested, does not end a run.
func (r *record) editLater(t *track, z *znode, by actor) {
	r.createdChanged = true
	if by != chosen {
		t.interrupt(z, r.clock)
	}
}

// remove takes the deletion of z.
func (r *record) remove(z *znode, by actor) {
	earlier := r.beforeVisitor
	if by == server && earlier != nil {
		*r = *earlier
		return
	}
	r.beforeVisitor, r.removedBy = nil, by
	switch {
	case by == other:
		r.interrupt(z)
	case by == chosen && !r.isCreation(z):
		r.created, r.deleted, r.replaced = nil, z, false
		r.value.extend(z)
		r.acl.extend(z)
	}
}

// awaitsRecreation reports whether the last thing that happened to a missing path is a selected deletion.
func (r *record) awaitsRecreation() bool { return r.removedBy == chosen && r.created == nil }

// recreate takes the creation of z, unless that is a selected create.
func (r *record) recreate(z *znode, by actor) {
	r.createdChanged = true
	if !r.awaitsRecreation() {
		r.interrupt(z)
		return
	}
	if z.owner != 0 {
		r.beforeVisitor = new(*r)
	}
	newValue, newACL := !sameValue(z, r.deleted), !sameACL(z, r.deleted)
	if by == chosen {
		r.replaced = true
		r.value.edited = r.value.edited || newValue
		r.acl.edited = r.acl.edited || newACL
		return
	}
	// The same bytes are no later change. That is also how an earlier undo looks.
	if newValue {
		r.value.interrupt(r.deleted, r.clock)
	}
	if newACL {
		r.acl.interrupt(r.deleted, r.clock)
	}
}

// create takes a selected create.
func (r *record) create(z *znode) {
	r.interrupt(z)
	r.created, r.createdChanged = z, false
}

// catchUp takes the changes that the files lack: those that lead from r.known to now, which is nil for a missing znode.
// Nothing shows what they wrote in between, so they are all later changes.
func (r *record) catchUp(now *znode, at proto.Zxid) {
	r.clock = at
	known := r.known
	if known != nil && now != nil && known.czxid == now.czxid {
		if known.mzxid != now.mzxid {
			r.editLater(&r.value, known, other)
		}
		if known.aversion != now.aversion {
			r.editLater(&r.acl, known, other)
		}
		return
	}
	switch {
	case known != nil && known.isEphemeral():
		r.remove(known, server)
	case known != nil:
		r.remove(known, other)
	}
	if now != nil {
		r.recreate(now, other)
		r.interrupt(cmp.Or(r.deleted, now))
	}
}

// isSelected reports whether the path has a selected change.
func (r *record) isSelected(kinds Kinds) bool {
	return r.created != nil || r.deleted != nil && kinds.deletions() ||
		r.value.edited && kinds.Values || r.acl.edited && kinds.ACLs
}
