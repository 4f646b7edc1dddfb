// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"cmp"
	"context"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/security/acl"
	"paddock/zk"
)

// An aclEdit is the last unbroken run of selected changes of one path's ACL. It outlasts a deletion
// if the znode is recreated with the same ACL, as by an earlier undo.
type aclEdit struct{ before, after []zk.ACL }

// noteACL takes any change at or below the root, and reports whether it is part of an aclEdit.
func (s *search) noteACL(c past.Change, selected bool) bool {
	z, e := cmp.Or(s.znodes[c.Path], s.ephemerals[c.Path]), s.aclEdits[c.Path]
	running := z != nil && e != nil && slices.Equal(z.acl, e.after)
	switch {
	case c.Op == change.Create && e != nil && !slices.Equal(c.ACL, e.after):
		delete(s.aclEdits, c.Path)
	case c.Op == change.Delete && running:
		z.acl = e.before // in case the undo recreates it
	case c.Op == change.SetACL && selected && z != nil && !slices.Equal(z.acl, c.ACL):
		if !running {
			e = &aclEdit{before: z.acl}
			s.aclEdits[c.Path] = e
		}
		e.after = slices.Clone(c.ACL)
		s.changes.touch(c.Session, z, c.Point).acls++
		return true
	}
	return false
}

// addACLEdits adds the edits of the znodes that still exist to t.
func (s *search) addACLEdits(t *Target) {
	for at, e := range s.aclEdits {
		alive, deleted := cmp.Or(s.znodes[at], s.ephemerals[at]), s.found[at]
		// An earlier undo may have recreated the znode with an interim ACL, which must not return.
		if alive == nil || deleted != nil && slices.Equal(deleted.acl, alive.acl) || t.memory.Check() != nil {
			continue
		}
		for z := alive; z != nil && t.znodes[z.path] == nil; z = z.parent {
			t.znodes[z.path] = &wanted{znode: *z, aclOnly: true}
		}
		t.znodes[at].aclEdit = e
	}
}

// compareACLs plans to revert each ACL that is still as its edit left it.
func (p *Plan) compareACLs(context.Context) error {
	for _, j := range p.jobs {
		switch e, have := j.aclEdit, j.have.ACL; {
		case e == nil, have == nil, slices.Equal(have, e.before):
		case slices.Equal(have, e.after), slices.Equal(have, acl.Redact(e.after)):
			j.RevertACL(e.before)
			if subtree.Reopens(have, e.before) {
				p.warn(warnReopened, j.path)
			}
		case !slices.Equal(have, acl.Redact(e.before)):
			p.warn(warnACLChanged, j.path)
		}
	}
	return nil
}

// PlannedACL returns the ACL that the plan gives a znode. The path must be that of a SetACL change.
func (p *Plan) PlannedACL(path string) []zk.ACL { return p.jobAt(path).ACL }
