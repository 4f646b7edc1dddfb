// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"fmt"
	"slices"

	"paddock/internal/security/acl"
	"paddock/zk"
)

// A Concern is a reason why a plan must not be applied without the user's consent.
type Concern struct {
	Text       string
	noACLHelps bool // a copy with CopyOptions.NoACL would not have it
}

// Advise returns the text, with the caller's words for CopyOptions.NoACL if that helps.
func (c Concern) Advise(noACL string) string {
	if c.noACLHelps {
		return c.Text + " (" + noACL + ")"
	}
	return c.Text
}

// doubtful has the znodes for which a Copy needs consent (docs/develop/shell.md#acls-of-a-copy).
type doubtful struct {
	handedOver Some // existing ones that get a disputed ACL
	misplaced  Some // new ones below those, with other identities
	published  Some // new public ones that the source closes in particular
	unsure     int  // how many of those two an unknown acl.subtrees may protect

	uprooted Some // pruning deletes the path of the source
	emptied  Some // the children of another target, if pruning deletes all
	unfilled Some // below an empty folder, such as a volume that is not mounted
}

func (d *doubtful) concerns() (list []Concern) {
	add := func(znodes Some, noACLHelps bool, format string) {
		if znodes.Count > 0 {
			list = append(list, Concern{fmt.Sprintf(format, znodes), noACLHelps})
		}
	}
	var remedy string
	if d.unsure == d.misplaced.Count+d.published.Count {
		remedy = "; if acl.subtrees protects them, pass its value as --acl-subtrees"
	}
	add(d.handedOver, true, "the source's ACLs would replace the identities of %s")
	add(d.misplaced, true, "%s would get the source's ACLs below a closed znode that has other identities"+remedy)
	add(d.published, false, "anyone could read %s, which the source closes (create it with its ACL first)"+remedy)
	add(d.uprooted, false, "pruning would delete %s, from which the file was exported "+
		"(the target is the subtree's new path, not its parent)")
	add(d.unfilled, false, "pruning would delete %s, where the directory has an empty folder")
	if d.uprooted.Count+d.unfilled.Count == 0 {
		add(d.emptied, false, "pruning would delete every child of the target: %s (unless they "+
			"were renamed or removed, check that the target is the subtree's new path, not its parent)")
	}
	return list
}

// dispute returns the closed ACL of the nearest existing znode at or above s, if the source's ACL for that znode seems
// to be made for other identities. Otherwise it returns nil. It needs the slots in order.
func (p *Copy) dispute(ctx context.Context, s *slot) []zk.ACL {
	switch {
	case s.isNew() && s.parent != nil:
		return s.parent.disputed
	case s.isNew(), s.want == nil, p.opt.NoACL, isOpen(s.found.ACL), p.site.full(s.path) == "/":
		return nil
	}
	source := s.want.ACL
	if s.reason == closedCopy {
		source = s.acl
	}
	if source == nil || p.site.isInterim(ctx, s.found.ACL, source) { // an earlier run had any consent that it needed
		return nil
	}
	existing := s.found.ACL
	wanted := p.site.withLogins(ctx, source, existing)
	if isOpen(wanted) {
		wanted = s.above.source.list()
	}
	adds, removes := namesOthers(wanted, existing), namesOthers(existing, wanted)
	isEdit := p.inPlace && adds != removes // someone has added or removed an identity in the file
	if isOpen(wanted) || (adds || removes) && !isEdit {
		return existing
	}
	return nil
}

// noteConcern records s, whose ACL the copy writes, if that needs consent.
func (p *Copy) noteConcern(ctx context.Context, s *slot) {
	isUnsure := s.above.target != nil && !p.site.isCertain(ctx, s.above.target)
	switch {
	case !s.isNew():
		if s.disputed != nil {
			p.handedOver.Add(s.path)
		}
	case s.want == nil || s.want.ACL == nil || s.parent == nil:
	case p.opt.NoACL:
		if p.publishes(ctx, s) {
			p.published.Add(s.path)
			if isUnsure && s.above.target.mayWithhold(nil)&zk.PermRead != 0 {
				p.unsure++
			}
		}
	case s.disputed == nil, isOpen(s.acl) && p.site.isCertain(ctx, s.above.target):
	case namesOthers(p.site.withLogins(ctx, s.acl, s.disputed), s.disputed):
		p.misplaced.Add(s.path)
		if isUnsure && isOpen(s.acl) {
			p.unsure++
		}
	}
}

// publishes reports whether a new znode becomes public below an existing parent, although the source closes it in
// particular.
func (p *Copy) publishes(ctx context.Context, s *slot) bool {
	parent := s.parent
	if parent.isNew() || parent.want == nil || !acl.IsPublic(parent.want.ACL) || acl.IsPublic(s.want.ACL) {
		return false
	}
	isProtected := p.site.isCertain(ctx, s.above.target) && !acl.IsPublic(s.above.target.acl)
	return acl.IsPublic(s.acl) && !isProtected
}

// notePruned records a surplus znode if its deletion suggests that the user has named the parent of the target, or
// that files are missing. isTop says that n is a child of the target, or of a znode that stays for an excluded one.
func (p *Copy) notePruned(c *comparison, n *Node, isTop bool) {
	root := c.d.Root
	if n.Depth > 0 && (n.Path == root || p.site.full(n.Path) == root) {
		p.uprooted.Add(n.Path)
	}
	if isTop && root != p.site.full(c.target) {
		p.emptied.Add(n.Path)
	}
	if c.d.dir {
		above := ancestorsOf("/" + relative(c.target, n.Path))
		if slices.ContainsFunc(above, func(at string) bool { return c.d.emptyFolders[at] }) {
			p.unfilled.Add(n.Path)
		}
	}
}
