// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"slices"
	"strings"

	"paddock/internal/security/acl"
	"paddock/zk"
)

// This file compares ACLs. See also acl.IsPublic.

// isOpen reports whether list lets everyone read and write a znode, and create and delete its children.
// Any other ACL is closed.
func isOpen(list []zk.ACL) bool { return withheld(list) == 0 }

// withheld returns the permissions of an open ACL that list does not grant to everyone.
func withheld(list []zk.ACL) int32 { return zk.PermAll &^ zk.PermAdmin &^ acl.PermsOfEveryone(list) }

// withholdsMore reports whether a withholds a permission from everyone that b does not.
func withholdsMore(a, b []zk.ACL) bool { return withheld(a)&^withheld(b) != 0 }

// WarnReopened is the warning about znodes for which Reopens is true.
const WarnReopened = "existing ACLs are opened to everyone, which opens the subtree of a znode in acl.subtrees"

// Reopens reports whether replacing the ACL old with list gives everyone a permission.
func Reopens(old, list []zk.ACL) bool {
	return acl.PermsOfEveryone(list)&^acl.PermsOfEveryone(old) != 0
}

// sameACL ignores the order of the entries, as a server does.
func sameACL(a, b []zk.ACL) bool {
	covers := func(all, some []zk.ACL) bool {
		return !slices.ContainsFunc(some, func(entry zk.ACL) bool { return !slices.Contains(all, entry) })
	}
	return slices.Equal(a, b) || covers(a, b) && covers(b, a)
}

// masked reports whether the server has hidden the hash of an entry.
func masked(a zk.ACL) bool { return a.Scheme == acl.Digest && strings.HasSuffix(a.ID, ":x") }

// sameIdentity compares only the user if a hash is masked. That suits a comparison of ACLs, but no permission check.
func sameIdentity(a, b zk.ACL) bool {
	if masked(a) || masked(b) {
		a.ID, _, _ = strings.Cut(a.ID, ":")
		b.ID, _, _ = strings.Cut(b.ID, ":")
	}
	return a.Scheme == b.Scheme && a.ID == b.ID
}

// grantedByName returns the permissions of the entries in list that have the identity of e.
func grantedByName(list []zk.ACL, e zk.ACL) (perms int32) {
	for _, a := range list {
		if sameIdentity(a, e) {
			perms |= a.Perms
		}
	}
	return perms
}

// granted returns the permissions that list gives the identity of e, by name or as one of everyone.
func granted(list []zk.ACL, e zk.ACL) int32 {
	return grantedByName(list, e) | acl.PermsOfEveryone(list)
}

// namesOthers reports whether a has an identity that b lacks.
func namesOthers(a, b []zk.ACL) bool {
	return slices.ContainsFunc(a, func(e zk.ACL) bool { return e.Perms != 0 && grantedByName(b, e) == 0 })
}

// Withdrawn returns what old allows and list does not.
func Withdrawn(old, list []zk.ACL) (lost []zk.ACL) {
	for _, e := range old {
		e.Perms &^= granted(list, e)
		if e.Perms != 0 {
			lost = append(lost, e)
		}
	}
	return lost
}

// Regranted returns the part of lost, a result of Withdrawn, that list allows.
func Regranted(lost, list []zk.ACL) (back []zk.ACL) {
	for _, e := range lost {
		e.Perms &= granted(list, e)
		if e.Perms != 0 {
			back = append(back, e)
		}
	}
	return back
}
