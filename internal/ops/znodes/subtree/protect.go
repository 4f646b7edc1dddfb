// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"errors"
	"math/bits"
	"slices"

	"paddock/internal/data/tree"
	"paddock/internal/security/acl"
	"paddock/zk"
)

// A protector is a znode in acl.subtrees that refuses anonymous readers. The znodes below it are closed whatever
// their own ACLs, so a copy that kept only those would publish them.
type protector struct {
	path string
	acl  []zk.ACL
}

// nearest finds the nearest listed znode above a full path among lists. p is nil if that znode is public.
// It skips unreadable znodes, whose ACL is nil: if one applied, the session could read nothing below it.
func (l Listing) nearest(full string, lists map[string][]zk.ACL) (p *protector, found bool) {
	for _, above := range slices.Backward(ancestorsOf(full)) {
		switch list := lists[above]; {
		case list == nil || !l.has(above, list):
		case isPublic(list):
			return nil, true
		default:
			return &protector{above, list}, true
		}
	}
	return nil, false
}

// A marker notes in a new Dump which znodes are listed. It gets them in the order of a walk.
type marker struct {
	d       *Dump
	listing func() Listing
	full    func(path string) string
	above   []Znode // the listed ancestors of the last znode
}

func (m *marker) mark(z *Znode) {
	for len(m.above) > 0 && !tree.Contains(m.above[len(m.above)-1].Path, z.Path) {
		m.above = m.above[:len(m.above)-1]
	}
	protected := m.d.above != nil
	if n := len(m.above); n > 0 {
		protected = !isPublic(m.above[n-1].ACL)
	}
	public := isPublic(z.ACL)
	z.Listed = (protected || !public) && m.listing().has(m.full(z.Path), z.ACL)
	if z.Listed {
		m.above = append(m.above, Znode{Path: z.Path, ACL: z.ACL})
	} else if protected && public {
		m.d.dependent.Add(z.Path)
	}
}

// ErrHiddenProtection means that a new znode needs an ACL whose password hashes the server has masked.
var ErrHiddenProtection = errors.New("the copy must get the ACL that protects its data now, " +
	"but the server shows that whole ACL only to a session with the admin permission")

// A reason says why a znode gets another ACL than its source has.
type reason int

const (
	asSource   reason = iota
	keptClosed        // the source has the open default, which says nothing against an ACL that someone has chosen
	closedTop         // no listed ancestor can protect a top-level znode
	closedCopy        // the source has a protector, and the target has none
)

// chooseACL sets s.acl. It needs the slots in order.
func (c *comparison) chooseACL(ctx context.Context, s *slot) error {
	if s.want != nil {
		s.acl = s.want.ACL
	}
	if s.isNew() && s.acl == nil {
		s.acl = zk.OpenACL
	}
	replaces := s.found != nil && (s.doomed || c.opt.Policy == Overwrite)
	if replaces && isOpen(s.acl) && Reopens(s.found.ACL, s.acl) {
		s.acl, s.reason = s.found.ACL, keptClosed
	}
	if c.opt.NoACL {
		return nil
	}
	mayBeCopy := s.found == nil || s.want != nil && c.target != c.d.Root
	if mayBeCopy && s.depth == 1 && c.site.c.Chroot() == "" && !isOpen(s.parent.found.ACL) {
		if err := c.findStrictest(ctx); err != nil {
			return err
		}
		newOrClosedBefore := s.found == nil || sameACL(s.found.ACL, c.strictest.acl)
		if newOrClosedBefore && c.strictest.acl != nil && Reopens(c.strictest.acl, s.acl) {
			s.acl, s.reason, s.model = c.strictest.acl, closedTop, c.strictest.path
		}
	}
	if c.d.hasProtectors() {
		return c.keepProtected(ctx, s)
	}
	return nil
}

// findStrictest sets c.strictest to whichever of the source's root and its ancestors is least public.
func (c *comparison) findStrictest(ctx context.Context) error {
	if c.strictest != nil {
		return nil
	}
	c.strictest = &protector{}
	if c.d.Root == "/" {
		return nil
	}
	paths := append(ancestorsOf(c.d.Root)[1:], c.d.Root)
	lists, err := readACLs(ctx, c.site.c, paths)
	candidates := []protector{{c.d.Root, c.d.rootACL}}
	if c.d.above != nil {
		candidates = append(candidates, *c.d.above)
	}
	for _, at := range slices.Backward(paths) {
		candidates = append(candidates, protector{at, lists[at]})
	}
	public := func(list []zk.ACL) int { // reading counts most
		perms := acl.PermsOfWorld(list)
		return bits.OnesCount32(uint32(perms)) + 8*int(perms&zk.PermRead)
	}
	for _, p := range candidates {
		if p.acl != nil && !isOpen(p.acl) && (c.strictest.acl == nil || public(p.acl) < public(c.strictest.acl)) {
			*c.strictest = p
		}
	}
	return err
}

// keepProtected gives a public znode the ACL of its source's protector, unless the target has a protector too.
func (c *comparison) keepProtected(ctx context.Context, s *slot) error {
	listing, full := c.site.listed(ctx), c.site.full(s.path)
	if s.parent != nil {
		s.source, s.sheltered = s.parent.source, s.parent.sheltered
	} else {
		outside, err := c.site.protectorAbove(ctx, "/")
		if err != nil {
			return err
		}
		s.sheltered = outside != nil
	}
	if s.path == c.target {
		s.source = c.d.above
	}
	if s.want != nil && s.want.Listed {
		s.source = nil
	}
	if listing.Subtrees.IsListed(full) {
		s.sheltered = false
	}

	if s.source != nil && (s.isNew() || s.want != nil) && isPublic(s.nextACL()) {
		closedBefore := s.found != nil && sameACL(s.found.ACL, s.source.acl) // by an earlier copy
		c.closedBefore = c.closedBefore || closedBefore
		// That copy found no protector, so the target's closed znode may only be its work.
		shelterInDoubt := listing.Hidden && c.closedBefore && s.isNew()
		publicAlready := c.target == c.d.Root && !s.isNew() && !s.differs && isPublic(s.found.ACL)
		if closedBefore || shelterInDoubt || !s.sheltered && !publicAlready {
			s.acl, s.reason, s.model = s.source.acl, closedCopy, s.source.path
		}
	}

	// From here on, the fields are about the children.
	if s.want != nil && s.want.Listed && !isPublic(s.want.ACL) {
		s.source = &protector{s.want.Path, s.want.ACL}
	}
	after := s.nextACL()
	if !s.isNew() && c.opt.Policy == Keep {
		after = s.found.ACL
	}
	// With a hidden list, a closed znode counts as listed, unless it may have got its ACL from a copy.
	isCopy := s.isNew() || s.found.Denied != nil || tree.Contains(c.target, s.path) && c.target != c.d.Root
	if listing.has(full, after) && !(listing.Hidden && isCopy) {
		s.sheltered = !isPublic(after) && (s.isNew() || !isPublic(s.found.ACL)) // existing ACLs change last
	}
	return nil
}

// sameACL ignores the order of the entries, as a server does.
func sameACL(a, b []zk.ACL) bool {
	covers := func(all, some []zk.ACL) bool {
		return !slices.ContainsFunc(some, func(entry zk.ACL) bool { return !slices.Contains(all, entry) })
	}
	return slices.Equal(a, b) || covers(a, b) && covers(b, a)
}

// isOpen reports whether list lets anyone read and write a znode, and create and delete its children.
func isOpen(list []zk.ACL) bool { return withheld(list) == 0 }

// withheld returns the permissions of an open ACL that list does not grant to world:anyone.
func withheld(list []zk.ACL) int32 { return zk.PermAll &^ zk.PermAdmin &^ acl.PermsOfWorld(list) }

// WarnReopened is the warning about znodes for which Reopens is true.
const WarnReopened = "existing ACLs are opened to everyone, which opens the subtree of a znode in acl.subtrees"

// Reopens reports whether replacing the ACL old with list gives world:anyone a permission.
func Reopens(old, list []zk.ACL) bool { return acl.PermsOfWorld(list)&^acl.PermsOfWorld(old) != 0 }
