// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/security/acl"
	"paddock/zk"
)

// createWithParents is create -p. New parents get the znode's ACL, because anyone could delete it below an open one.
func (s *shell) createWithParents(ctx context.Context, op zk.Op, at string, list []zk.ACL) (zk.OpResult, error) {
	rights := subtree.KnownRights(s.login.As(s.added...).Digests())
	grantsLogin := func(entry zk.ACL) bool { return entry.Scheme == acl.Auth && entry.Perms&zk.PermCreate != 0 }
	if rights.Allow(list, zk.PermCreate) || slices.ContainsFunc(list, grantsLogin) {
		return s.c.CreateWithParents(ctx, op, list)
	}
	if slices.ContainsFunc(list, func(entry zk.ACL) bool { return entry.Perms&(zk.PermCreate|zk.PermAdmin) != 0 }) {
		return s.createBelowClosed(ctx, op, at, list)
	}
	// Nobody could ever add to parents with this ACL, so their creator keeps control of them.
	withCreator := append(slices.Clip(list), zk.ACL{Perms: zk.PermAll, Scheme: acl.Auth})
	result, err := s.c.CreateWithParents(ctx, op, withCreator)
	if errors.Is(err, zk.ErrInvalidACL) { // the creator is anonymous
		return s.createForOwners(ctx, op, at, list)
	}
	return result, err
}

// createForOwners gives the identities in list all permissions on the new parents. If it names none, they are open.
func (s *shell) createForOwners(ctx context.Context, op zk.Op, at string, list []zk.ACL) (zk.OpResult, error) {
	widened, hasOwner := slices.Clone(list), false
	for i, entry := range list {
		if entry.Scheme != acl.World {
			widened[i].Perms, hasOwner = zk.PermAll, true
		}
	}
	if !hasOwner {
		return s.c.CreateWithParents(ctx, op, zk.OpenACL)
	}
	return s.createBelowClosed(ctx, op, at, widened)
}

// createBelowClosed is for an ACL that may not let this session create children. Each new parent has an extra entry
// until its child exists.
func (s *shell) createBelowClosed(ctx context.Context, op zk.Op, at string, list []zk.ACL) (zk.OpResult, error) {
	var parents []string // the new ones, outermost first
	var create func(op zk.Op, at string) (zk.OpResult, error)
	create = func(op zk.Op, at string) (zk.OpResult, error) {
		result, err := s.c.Async(ctx, op).Wait()
		parent := path.Dir(at)
		if !errors.Is(err, zk.ErrNoNode) || parent == "/" {
			return result, err
		}
		interim := func(scheme, id string) zk.Op {
			extra := zk.ACL{Perms: zk.PermCreate | zk.PermAdmin, Scheme: scheme, ID: id}
			return zk.CreateOp(parent, []byte{}, append(slices.Clip(list), extra), 0)
		}
		_, err = create(interim(acl.Auth, ""), parent)
		if errors.Is(err, zk.ErrInvalidACL) { // the session has no login
			_, err = create(interim(acl.World, "anyone"), parent)
		}
		if err == nil {
			parents = append(parents, parent)
		} else if !errors.Is(err, zk.ErrNodeExists) {
			return result, err
		}
		return s.c.Async(ctx, op).Wait()
	}
	result, err := create(op, at)
	for _, parent := range slices.Backward(parents) {
		_, failed := s.c.SetACL(context.WithoutCancel(ctx), parent, list, 0)
		if failed != nil {
			return result, errors.Join(err, fmt.Errorf("the new parent %s keeps a temporary ACL entry: %v", parent, failed))
		}
	}
	return result, err
}
