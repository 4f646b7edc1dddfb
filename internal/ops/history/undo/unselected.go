// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"fmt"
	"slices"
	"strings"

	"paddock/internal/data/change"
	"paddock/internal/ops/history/past"
	"paddock/internal/security/acl"
)

// This file has what a search remembers of the changes that it does not select.

// unrequested holds the paths that chosen authors changed, for each kind that the search does not revert.
type unrequested map[change.Op]map[string]bool

func (u unrequested) note(op change.Op, z *znode) {
	if reserved(z.path) {
		return
	}
	if u[op] == nil {
		u[op] = map[string]bool{}
	}
	u[op][z.path] = true
}

func (u unrequested) String() string {
	var deeds, flags []string
	for _, kind := range []struct {
		op         change.Op
		deed, flag string
	}{
		{change.Delete, "deleted", "--values"}, // only --acls on its own restores no deleted znodes
		{change.SetData, "changed the values of", "--values"},
		{change.SetACL, "changed the ACLs of", "--acls"},
		{change.Create, "created", "--creates"},
	} {
		if n := len(u[kind.op]); n > 0 {
			deeds = append(deeds, fmt.Sprint(kind.deed, " ", n))
			flags = append(flags, kind.flag)
		}
	}
	return fmt.Sprintf("the chosen authors also %s of the znodes in this subtree; to revert that too, add %s",
		strings.Join(deeds, " and "), strings.Join(slices.Compact(flags), " "))
}

// later holds the changes that other clients made to a path after a selected change.
type later struct {
	changes tallies
	found   map[string]finding
}

// A finding is a path as the later changes found it, after the last selected change.
type finding struct {
	znode  *znode // nil if it was missing
	record record
}

func newLater() later { return later{changes: tallies{}, found: map[string]finding{}} }

func (l later) note(c past.Change, z *znode, r *record, by actor) {
	if by == chosen {
		delete(l.found, z.path)
	}
	if by != other {
		return
	}
	t, before := l.changes.touch(c.Session, z, c.Point), z
	switch c.Op {
	case change.Create:
		t.created++
		before = nil
	case change.Delete:
		t.deleted++
	case change.SetData:
		t.set++
	case change.SetACL:
		t.acls++
	}
	if _, seen := l.found[z.path]; !seen {
		if before != nil {
			before = new(*before)
		}
		l.found[z.path] = finding{before, *r}
	}
}

// cancelOut reports whether the later changes have brought a path back to what they found. now is nil if it is missing.
func (l later) cancelOut(at string, now *znode) bool {
	found, changed := l.found[at]
	return changed && sameState(found.znode, now)
}

// sameState compares two znodes, either of which may be missing. A server may have hidden the hashes in now's ACL.
func sameState(then, now *znode) bool {
	if then == nil || now == nil {
		return then == now
	}
	sameList := sameACL(then, now) || slices.Equal(acl.Redact(then.acl), now.acl)
	return sameList && sameValue(then, now) && then.isEphemeral() == now.isEphemeral()
}

// withoutLater returns j's record without its later changes, if Options.Later lets the plan ignore those.
func (p *Plan) withoutLater(j *job) (r record, ok bool) {
	found, changed := p.target.later.found[j.path]
	if !changed {
		found = finding{j.known, *j.record}
	}
	r = found.record
	if p.opt.Later == KeepLater || !r.isSelected(p.target.kinds.at(j.path)) {
		return r, false
	}
	discards := p.opt.Later == DiscardLater && j.have != nil && !j.have.isEphemeral()
	if !discards && !sameState(found.znode, j.have) {
		return r, false
	}
	if r.created != nil && j.have != nil {
		r.created, r.createdChanged = j.have, false
	}
	return r, true
}
