// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"paddock/proto"
	"paddock/zk"
)

// identities are those of the session. They only predict what the server will allow.
type identities []proto.ClientInfo

// identify asks only if an ACL is not open, because servers before 3.7 lack whoAmI.
func (p *Plan) identify(ctx context.Context) (err error) {
	if slices.ContainsFunc(p.jobs, func(j *job) bool { return p.ids.perms(j.acl) != zk.PermAll }) {
		p.ids, err = p.c.WhoAmI(ctx)
	}
	return err
}

func (ids identities) match(a zk.ACL) bool {
	if a.Scheme == "digest" {
		a.ID, _, _ = strings.Cut(a.ID, ":")
	}
	return slices.Contains(ids, proto.ClientInfo{Scheme: a.Scheme, User: a.ID})
}

func (ids identities) perms(acl []zk.ACL) (perms int32) {
	if slices.ContainsFunc(ids, func(id proto.ClientInfo) bool { return id.Scheme == "super" }) {
		return zk.PermAll
	}
	for _, a := range acl {
		if a.Scheme == "world" || ids.match(a) {
			perms |= a.Perms
		}
	}
	return perms
}

// widen adds the session's credentials to the ACL of a new znode that would refuse the plan's
// writes. An address will not do: other users share it, and could read the data.
func (ids identities) widen(j *job) error {
	if !j.create || j.needs()&^ids.perms(j.acl) == 0 {
		return nil
	}
	if !slices.ContainsFunc(ids, func(id proto.ClientInfo) bool { return id.Scheme != "ip" }) {
		return fmt.Errorf("the ACL of %s does not let this session rebuild it: log in, for example with --auth digest:USER:PASSWORD", j.path)
	}
	j.interimACL = append(slices.Clip(j.acl), zk.ACL{Perms: zk.PermAll, Scheme: "auth"})
	j.aclSets = max(j.aclSets, 1)
	return nil
}

// widened reports whether have is what widen makes of want.
func (ids identities) widened(want, have []zk.ACL) bool {
	foreign := func(a zk.ACL) bool { return a.Perms != zk.PermAll || !ids.match(a) }
	return len(have) > len(want) && slices.Equal(have[:len(want)], want) && !slices.ContainsFunc(have[len(want):], foreign)
}

// needs returns the permissions that the plan needs on a new znode.
func (j *job) needs() (perms int32) {
	if j.sets > 0 {
		perms |= zk.PermWrite
	}
	if j.newChildren > 0 {
		perms |= zk.PermCreate
	}
	if j.skips > 0 {
		perms |= zk.PermCreate | zk.PermDelete
	}
	if j.aclSets > 0 {
		perms |= zk.PermAdmin
	}
	return perms
}

// looksLike reports whether a session without the admin permission sees a as shown.
func looksLike(a, shown zk.ACL) bool {
	if user, _, _ := strings.Cut(a.ID, ":"); a.Scheme == "digest" {
		a.ID = user + ":x"
	}
	return a == shown
}
