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

// commonReaders returns list, with the read permission only for those who also have it in other.
func commonReaders(list, other []zk.ACL) []zk.ACL {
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

// InterimACL returns what to pass to CloseFirst: final without the readers that it adds. Unless that is final itself
// and allows the plan, entries for the session follow, by which a later plan can also recognize it.
func (p *Plan) InterimACL(ctx context.Context, old, final []zk.ACL) []zk.ACL {
	rights := p.identity(ctx)
	list := commonReaders(final, old)
	switch admitted := p.admits(final, zk.PermAll); {
	case admitted && slices.Equal(list, final):
		return list
	case rights.LoggedIn():
		return append(list, zk.ACL{Perms: zk.PermAll, Scheme: acl.Auth})
	case admitted: // its address may read both before and afterwards
		return append(list, rights.AddressEntry())
	}
	// No entry can name the session alone, so all old writers stay. The admin permission is enough: see sender.check.
	unmasked := slices.DeleteFunc(slices.Clone(old), masked) // without its hash, an entry admits nobody
	return append(list, commonReaders(unmasked, final)...)
}

// AddressEntry is what InterimACL adds for a session that the final ACL admits without a login.
func (r *Rights) AddressEntry() zk.ACL {
	return zk.ACL{Perms: zk.PermRead, Scheme: acl.IP, ID: r.Address()}
}

// earlyACLSets returns how many of the setACLs of w come before all data.
func (w *Write) earlyACLSets() int {
	if w.ClosesFirst {
		return 1
	}
	return 0
}
