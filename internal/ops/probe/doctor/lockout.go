// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"net/netip"
	"slices"

	"paddock/internal/data/tree"
	"paddock/internal/security/acl"
	"paddock/proto"
)

// locksOutOwners reports whether the listed znode r has writers, but refuses those of a child that is not listed.
//
// One client can have identities of several schemes, as when it uses SASL below a chroot that needs its certificate.
// Writers of another scheme therefore count only if the children's writers differ, as in a shared parent,
// and r admits only one user. An address range or a list of users may admit each of them.
func (in isolation) locksOutOwners(r tree.Ref) bool {
	admitted := writersOf(in.ACL(r))
	if len(admitted) == 0 || in.anyoneChanges(r) || in.locksOut(r) { // other faults cover these
		return false
	}
	users := slices.DeleteFunc(slices.Clone(admitted), in.isSuperuser)
	admitsSeveral := len(users) > 1 || slices.ContainsFunc(users, isAddressRange)
	var firstOwners []proto.ACL
	for child := range in.EachChild(r) {
		owners := slices.DeleteFunc(writersOf(in.ACL(child)), in.isSuperuser)
		switch {
		case len(owners) == 0, in.anyoneChanges(child), anyPair(owners, admitted, sameIdentity), in.isListed(child):
		case !anyPair(owners, admitted, in.mayBeOneClient):
			return true
		case admitsSeveral:
		case firstOwners == nil:
			firstOwners = owners
		case !anyPair(owners, firstOwners, sameIdentity) && !anyPair(owners, firstOwners, in.mayBeOneClient):
			return true
		}
	}
	return false
}

func isAddressRange(entry proto.ACL) bool {
	prefix, err := netip.ParsePrefix(entry.ID)
	return entry.Scheme == acl.IP && err == nil && !prefix.IsSingleIP()
}

func writersOf(list []proto.ACL) []proto.ACL {
	return slices.DeleteFunc(slices.Clone(list), func(entry proto.ACL) bool { return !allowsChanges(entry) })
}

func anyPair(as, bs []proto.ACL, related func(a, b proto.ACL) bool) bool {
	return slices.ContainsFunc(as, func(a proto.ACL) bool {
		return slices.ContainsFunc(bs, func(b proto.ACL) bool { return related(a, b) })
	})
}

func sameIdentity(a, b proto.ACL) bool { return a.Scheme == b.Scheme && a.ID == b.ID }

// mayBeOneClient reports whether one client may well match two different entries.
func (in isolation) mayBeOneClient(a, b proto.ACL) bool {
	if a.Scheme == acl.SASL && (a.ID == in.cfg.SASL.AnyUser || b.ID == in.cfg.SASL.AnyUser) {
		return true
	}
	namesOneUser := a.Scheme == acl.Digest || a.Scheme == acl.X509 || a.Scheme == acl.SASL
	return a.Scheme != b.Scheme || !namesOneUser
}

// isSuperuser reports whether an entry names an identity that no ACL can lock out.
func (in isolation) isSuperuser(entry proto.ACL) bool {
	switch entry.Scheme {
	case acl.Digest:
		return entry.ID == in.cfg.Digest.SuperDigest
	case acl.X509:
		return entry.ID == in.cfg.X509.SuperUser
	case acl.SASL:
		return slices.Contains(in.cfg.SASL.SuperUsers, entry.ID)
	}
	return false
}
