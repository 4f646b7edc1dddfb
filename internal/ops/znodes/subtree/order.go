// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"slices"

	"paddock/internal/security/acl"
	"paddock/zk"
)

// A plan sets ACLs last, because they may lock the session out. But a reader that it removes must not see the new
// data, and one that it adds must not see the old. So such a znode first gets an ACL with only the common readers.

// MustCloseFirst reports whether a reader that an existing znode loses could otherwise see new data, either in the
// znode or below it.
func (s *Site) MustCloseFirst(ctx context.Context, path string, old, final []zk.ACL, newData bool) bool {
	lost := Withdrawn(old, s.withLogins(ctx, final, old))
	if !slices.ContainsFunc(lost, func(e zk.ACL) bool { return e.Perms&zk.PermRead != 0 }) {
		return false
	}
	return newData || s.List(ctx).MayHave(s.full(path))
}

// CommonReaders returns list, with the read permission only for those who also have it in other.
func CommonReaders(list, other []zk.ACL) []zk.ACL {
	list = slices.Clone(list)
	for i, e := range list {
		if granted(other, e)&zk.PermRead == 0 {
			list[i].Perms &^= zk.PermRead
		}
	}
	return list
}

// CloseFirst plans to give an existing znode the ACL interim before any data is written.
func (w *Write) CloseFirst(interim []zk.ACL) {
	w.Interim, w.ClosesFirst = interim, true
	if !slices.Equal(interim, w.ACL) {
		w.ACLSets = max(w.ACLSets, 2)
	}
}

// interimACL returns what a copy passes to CloseFirst. It allows the writes that old does, so that the copy can go on,
// and the session's own logins keep reading. Without a login, the admin permission is enough: see sender.check.
func (p *Copy) interimACL(ctx context.Context, path string, old, final []zk.ACL) []zk.ACL {
	isForeign := func(e zk.ACL) bool { return !p.site.isLogin(ctx, e) }
	logins := slices.DeleteFunc(slices.Clone(old), isForeign)
	unmasked := slices.DeleteFunc(slices.Clone(old), masked) // without its hash, an entry admits nobody
	list := CommonReaders(unmasked, slices.Concat(final, logins))
	if acl.IsPublic(old) { // the final readers could read all along
		list = append(list, final...)
	}
	mayLockOut := p.site.List(ctx).MayHave(p.site.full(path)) && !p.permits.allows(ctx, list, zk.PermRead)
	if mayLockOut && p.site.identity(ctx).LoggedIn() { // a repeated copy must read below the znode
		list = append(list, zk.ACL{Perms: zk.PermRead, Scheme: acl.Auth})
	}
	return list
}

// earlyACLSets returns how many of the setACLs of w come before all data.
func (w *Write) earlyACLSets() int {
	if w.ClosesFirst {
		return 1
	}
	return 0
}
