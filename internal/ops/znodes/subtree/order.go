// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"paddock/internal/security/acl"
	"paddock/zk"
)

// A plan sets ACLs last, because they may lock the session out. But a reader that it removes must not see the new
// data, and one that it adds must not see the old. Likewise, the ACL of a listed znode must not combine with a newer
// or older one below it. So such a znode first gets an interim ACL, with only what the old and the final one share.

// interimMark is in every interim ACL, so that a later plan can recognize it. It admits nobody.
var interimMark = zk.ACL{Scheme: acl.IP, ID: "0.0.0.0"}

// ErrUnfinished means that a copy would keep or spread an interim ACL.
var ErrUnfinished = errors.New("its ACL would have the temporary entries of a stopped copy or undo: first finish " +
	"that one, or use setAcl to remove ip:0.0.0.0 and the entry for its login")

// checkFinished returns ErrUnfinished if list, which path has at the end of a plan, is an interim ACL.
func checkFinished(path string, list []zk.ACL) error {
	if slices.Contains(list, interimMark) {
		return fmt.Errorf("%s: %w", path, ErrUnfinished)
	}
	return nil
}

// MustCloseFirst reports whether an identity could otherwise read new data in an existing znode, or use a permission
// that it loses there on the znodes below.
func (s *Site) MustCloseFirst(ctx context.Context, path string, old, final []zk.ACL, newData bool) bool {
	lost := Withdrawn(old, s.withLogins(ctx, final, old))
	losesReader := slices.ContainsFunc(lost, func(e zk.ACL) bool { return e.Perms&zk.PermRead != 0 })
	return losesReader && newData || lost != nil && s.List(ctx).MayHave(s.full(path))
}

// CloseFirst plans to give an existing znode the ACL interim before any data is written.
func (w *Write) CloseFirst(interim []zk.ACL) {
	w.Interim, w.ClosesFirst = interim, true
	if !slices.Equal(interim, w.ACL) {
		w.ACLSets = max(w.ACLSets, 2)
	}
}

// InterimACL returns what to pass to CloseFirst: final without what it adds, and entries that keep the session's
// permissions. It gives nobody a permission that neither ACL gives them.
func (p *Plan) InterimACL(ctx context.Context, old, final []zk.ACL) []zk.ACL {
	rights := p.identity(ctx)
	list, missing := slices.Clone(final), zk.PermAll&^rights.perms(nil)
	for i, e := range final {
		list[i].Perms &= granted(old, e)
		if p.admits(list[i:i+1], list[i].Perms) || rights.covered(e) && grantedByName(old, e) != 0 {
			missing &^= list[i].Perms
		}
	}
	for _, login := range p.sessionEntries(ctx, old, final) {
		for _, e := range login {
			if e.Perms &= missing; e.Perms != 0 {
				list = append(list, e)
			}
		}
		missing &^= rights.perms(login)
	}
	if slices.Equal(list, final) {
		return list
	}
	return append(list, interimMark)
}

// sessionEntries returns the groups of entries that an interim ACL may have for the session, the most exclusive first.
func (p *Plan) sessionEntries(ctx context.Context, old, final []zk.ACL) (groups [][]zk.ACL) {
	rights, named := p.identity(ctx), old
	if p.Resumable { // an undo may need the permissions that it gives back
		named = slices.Concat(old, final)
	}
	var logins, certificates, others []zk.ACL
	for _, e := range named {
		if p.isLogin(ctx, e) && e.Scheme == acl.X509 { // many clients may share it
			certificates = append(certificates, e)
		} else if p.isLogin(ctx, e) {
			logins = append(logins, e)
		}
	}
	for _, e := range old { // these admit others too, so a removed reader goes. Admin is enough: see sender.check
		e.Perms &^= zk.PermRead &^ granted(final, e)
		if rights.mayCover(e) && !masked(e) {
			others = append(others, e)
		}
	}
	host := Rights{ids: []zk.ClientInfo{{Scheme: acl.IP, User: rights.Address()}}}
	address := zk.ACL{Perms: host.perms(old) & host.perms(final), Scheme: acl.IP, ID: rights.Address()}
	return [][]zk.ACL{logins, rights.oneLogin(final, acl.PermsOfEveryone(old)), certificates, {address}, others}
}

// IsInterim reports whether have is what an earlier plan of this session has made of final for the time of its writes.
func (r *Rights) IsInterim(have, final []zk.ACL) bool {
	isLost := func(e zk.ACL) bool {
		return !slices.ContainsFunc(have, func(h zk.ACL) bool { return h.Scheme == e.Scheme && h.ID == e.ID })
	}
	isForeign := func(h zk.ACL) bool { return h.Perms&^grantedByName(final, h) != 0 && !r.mayCover(h) }
	return slices.Contains(have, interimMark) && !slices.Contains(final, interimMark) &&
		!slices.ContainsFunc(final, isLost) && !slices.ContainsFunc(have, isForeign)
}

// isInterim is Rights.IsInterim for an ACL of a source, which may have the scheme auth. A missing or open one chooses
// nobody, so it has no interim.
func (s *Site) isInterim(ctx context.Context, have, final []zk.ACL) bool {
	if final == nil || isOpen(final) || !slices.Contains(have, interimMark) {
		return false
	}
	return s.identity(ctx).IsInterim(have, s.withLogins(ctx, final, have))
}

// earlyACLSets returns how many of the setACLs of w come before all data.
func (w *Write) earlyACLSets() int {
	if w.ClosesFirst {
		return 1
	}
	return 0
}
