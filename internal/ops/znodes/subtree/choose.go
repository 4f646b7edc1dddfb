// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"paddock/internal/security/acl"
	"paddock/zk"
)

// This file is the table of docs/develop/shell.md#acls-of-a-copy. It sends no requests: protect.go gathers the facts.

// facts decide which ACL a copy gives one znode. The ACL of a protector is open if there is none.
type facts struct {
	source          []zk.ACL // nil if the source has none, or the copy leaves it out
	sourceProtector []zk.ACL

	existing        []zk.ACL // nil if the znode does not exist
	targetProtector []zk.ACL // as it will be after the copy
	recreated       bool     // the copy deletes the existing znode first
	overwrites      bool     // the policy is Overwrite
	unchanged       bool     // the source's value is already there, at the source's own path

	parent          []zk.ACL // as it will be; nil if the session may not read it
	parentProtector []zk.ACL // the one that ends above this znode, because the znode is listed itself
	parentProtects  bool     // the parent is known to be the target's protector
	topLevel        bool     // the parent is the server's root
	sourceRoot      []zk.ACL // for a missing parent of the target, what closes the source's root; otherwise nil

	// Where the list is unknown, the protectors above are open. These permissions are what the true ones may withhold.
	sourceMayWithhold, targetMayWithhold int32
}

// A choice is an ACL, and why it is not simply the source's.
type choice struct {
	acl    []zk.ACL // nil if the session may not read it
	reason reason
}

type reason int

const (
	asSource   reason = iota // or as it is, if the source has none
	keptClosed               // the source has the open default, which says nothing against an ACL that someone chose
	inherited                // the source has none
	closedCopy               // the source's protector withholds what the target's would not
	undecided                // it depends on an unknown acl.subtrees; the copy must not write
)

// choose returns the ACL that the znode must have.
func (f facts) choose() choice {
	own := f.withoutProtectors()
	given := ^withheld(own.acl) &^ withheld(f.targetProtector) // to everyone
	gained := given & withheld(f.sourceProtector)
	switch {
	case own.reason == keptClosed && sameACL(own.acl, f.sourceProtector): // the work of an earlier copy
		return choice{own.acl, closedCopy}
	case f.unchanged && acl.IsPublic(f.existing):
		return own
	case given&f.sourceMayWithhold != 0,
		given&f.targetMayWithhold != 0 && own.reason == inherited: // the new znode may be listed itself
		return choice{own.acl, undecided}
	case gained == 0:
		return own
	case gained&^f.targetMayWithhold == 0:
		return choice{own.acl, undecided}
	}
	return choice{f.sourceProtector, closedCopy}
}

func (f facts) withoutProtectors() choice {
	isClosed := f.existing != nil && !isOpen(f.existing)
	switch {
	case f.source != nil && isOpen(f.source) && isClosed && (f.overwrites || f.recreated):
		return choice{f.existing, keptClosed}
	case f.source != nil:
		return choice{f.source, asSource}
	case f.existing != nil && !f.recreated:
		return choice{f.existing, asSource}
	case isClosed:
		return choice{f.existing, keptClosed}
	}
	return choice{f.inherit(), inherited}
}

// inherit returns the ACL of a new znode whose source has none.
func (f facts) inherit() []zk.ACL {
	switch {
	case withholdsMore(f.parentProtector, f.parent):
		return f.parentProtector
	case isOpen(f.parent), f.parentProtects:
		return zk.OpenACL
	case !f.topLevel:
		return f.parent
	case f.sourceRoot != nil:
		return f.sourceRoot
	}
	return zk.OpenACL // the root's ACL says who may add applications, not who may use them
}
