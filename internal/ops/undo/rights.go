// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"paddock/proto"
	"paddock/zk"
)

// identities are those of the session. They only predict what the server will allow.
type identities []proto.ClientInfo

// identify asks only if an ACL is not open, because servers before 3.7 lack whoAmI.
func (p *Plan) identify(ctx context.Context) error {
	if slices.ContainsFunc(p.jobs, func(j *job) bool { return p.ids.perms(j.acl) != zk.PermAll || extends(j.have.ACL, noCreate(j.acl)) }) {
		return p.whoAmI(ctx)
	}
	return nil
}

func (p *Plan) whoAmI(ctx context.Context) (err error) {
	if p.ids == nil {
		p.ids, err = p.c.WhoAmI(ctx)
	}
	if errors.Is(err, zk.ErrUnimplemented) {
		return errors.New("ACLs and high sequence counters need a server of version 3.7 or later")
	}
	return err
}

func (ids identities) loggedIn() bool {
	return slices.ContainsFunc(ids, func(id proto.ClientInfo) bool { return id.Scheme != "ip" })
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
	if !ids.loggedIn() {
		return fmt.Errorf("the ACL of %s does not let this session rebuild it: log in, for example with --auth digest:USER:PASSWORD", j.path)
	}
	j.beginWith(j.acl, zk.PermAll)
	return nil
}

// beginWith gives a new znode acl, and perms for the session's credentials, until the last setACL.
func (j *job) beginWith(acl []zk.ACL, perms int32) {
	j.interimACL, j.aclSets = append(slices.Clip(acl), zk.ACL{Perms: perms, Scheme: "auth"}), max(j.aclSets, 1)
}

// noCreate returns acl without the permission to create. Like the server, it drops repeated entries.
func noCreate(acl []zk.ACL) (closed []zk.ACL) {
	for _, a := range acl {
		if a.Perms &^= zk.PermCreate; !slices.Contains(closed, a) {
			closed = append(closed, a)
		}
	}
	return closed
}

func extends(acl, base []zk.ACL) bool {
	return len(acl) > len(base) && slices.Equal(acl[:len(base)], base)
}

// unfinished reports whether have is what widen or guardCounter makes of want.
func (ids identities) unfinished(want, have []zk.ACL) bool {
	if !extends(have, want) {
		want = noCreate(want)
	}
	foreign := func(a zk.ACL) bool { return a.Perms|zk.PermCreate != zk.PermAll || !ids.match(a) && !isKey(a) }
	return extends(have, want) && !slices.ContainsFunc(have[len(want):], foreign)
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
