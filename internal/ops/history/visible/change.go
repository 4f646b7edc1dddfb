// SPDX-License-Identifier: Apache-2.0

package visible

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/ops/history/past"
	"paddock/internal/security/acl"
	"paddock/proto"
	"paddock/zk"
)

// Change returns the data and the ACL of a znode before and after a transaction. A result is nil
// if the znode did not exist.
func (r *Reader) Change(ctx context.Context, path string, z proto.Zxid) (before, after *past.Znode, err error) {
	before, after, err = r.change(ctx, path, z)
	return r.shown(before), r.shown(after), err
}

// ACLChange is like Change for the ACL of a znode that existed at both times. The lists have the
// hashes of passwords, so the caller may write them, but not show them.
func (r *Reader) ACLChange(ctx context.Context, path string, z proto.Zxid) (before, after []zk.ACL, err error) {
	a, b, err := r.change(ctx, path, z)
	if err != nil || a == nil || b == nil {
		return nil, nil, err
	}
	return a.ACL, b.ACL, nil
}

// OpenedGuard returns the listed ancestor of path if it kept the public out before z and no longer does, or else "".
func (r *Reader) OpenedGuard(ctx context.Context, path string, z proto.Zxid) (string, error) {
	then, err := r.storedListed(ctx, r.abs(path), past.AtZxid(z).Before())
	if then == nil || acl.IsPublic(then.ACL) {
		return "", err
	}
	now, err := r.storedListed(ctx, r.abs(path), past.Moment{})
	if now == nil || !acl.IsPublic(now.ACL) {
		return "", err
	}
	return r.Subtrees.ListedAncestor(r.abs(path)), nil
}

func (r *Reader) change(ctx context.Context, path string, z proto.Zxid) (before, after *past.Znode, err error) {
	at, last := r.abs(path), lastACLs{}
	before, previous, err := r.stored(ctx, at, past.AtZxid(z).Before())
	if err != nil {
		return nil, nil, err
	}
	firstShown := z
	if before != nil {
		firstShown = previous.Zxid
	}
	if err := r.checkStoredShared(ctx, at, firstShown); err != nil {
		return nil, nil, err
	}
	listed, err := r.storedListed(ctx, at, past.AtZxid(z).Before())
	if err != nil {
		return nil, nil, err
	}
	lists := aclsOf(before, listed)
	if before != nil {
		after = new(*before)
	}
	top := r.top(at)
	q := past.Query{Path: top, Since: past.AtZxid(z)}
	if r.survived(ctx, z, at) {
		q.Until = q.Since
	}
	err = r.files.Changes(ctx, q, func(c past.Change) error {
		if c.Path != at && c.Path != top {
			return nil
		}
		last.note(c)
		switch {
		case c.Zxid != z:
		case c.Path == at:
			after = apply(after, c)
		default: // a multi can create the listed znode too
			listed = apply(listed, c)
		}
		return nil
	}, func(past.Gap) error { return nil }) // Znode has found the transaction
	if err != nil {
		return nil, nil, err
	}
	lists = append(lists, aclsOf(after, listed)...)
	if err := r.check(ctx, last, z-1, at, lists...); err != nil {
		return nil, nil, err
	}
	return before, after, nil
}

// unkept returns a znode as it was at m, with its whole ACL. Unlike Znode it keeps no tree, and mostly loads none.
func (r *Reader) unkept(ctx context.Context, path string, m past.Moment) (*past.Znode, error) {
	at, last := r.abs(path), lastACLs{}
	z, p, err := r.stored(ctx, at, m)
	if err != nil {
		return nil, err
	}
	if err := r.checkStoredShared(ctx, at, p.Zxid); err != nil {
		return nil, err
	}
	listed, err := r.storedListed(ctx, at, past.AtZxid(p.Zxid))
	if err != nil {
		return nil, err
	}
	if !r.survived(ctx, p.Zxid, at) {
		if err := r.noteLater(ctx, last, at, p.Zxid); err != nil {
			return nil, err
		}
	}
	if z != nil || listed != nil { // a listed znode also hides whether the path existed
		if err := r.check(ctx, last, p.Zxid, at, aclsOf(z, listed)...); err != nil {
			return nil, err
		}
	}
	if z == nil {
		return nil, fmt.Errorf("at %s: %w", p, &zk.Error{Op: "getData", Path: path, Code: zk.ErrNoNode})
	}
	return z, nil
}

// stored returns a znode of the files, whatever its ACL.
func (r *Reader) stored(ctx context.Context, at string, m past.Moment) (*past.Znode, past.Point, error) {
	if err := r.archive.take(ctx); err != nil { // some files make it load a tree
		return nil, past.Point{}, err
	}
	defer func() { <-r.archive.turn }()
	return r.files.Znode(ctx, m, at)
}

// storedListed is like stored for the listed znode above at. The result is nil if there was none.
func (r *Reader) storedListed(ctx context.Context, at string, m past.Moment) (*past.Znode, error) {
	listed := r.Subtrees.ListedAncestor(at)
	if listed == "" {
		return nil, nil
	}
	z, _, err := r.stored(ctx, listed, m)
	return z, err
}

// aclsOf returns the ACLs of the znodes that are not nil.
func aclsOf(znodes ...*past.Znode) (lists [][]zk.ACL) {
	for _, z := range znodes {
		if z != nil {
			lists = append(lists, z.ACL)
		}
	}
	return lists
}

func apply(z *past.Znode, c past.Change) *past.Znode {
	switch {
	case c.Op == change.Create:
		return &past.Znode{Path: c.Path, Data: bytes.Clone(c.Data), ACL: slices.Clone(c.ACL)}
	case c.Op == change.Delete || z == nil:
		return nil
	case c.Op == change.SetData:
		z.Data = bytes.Clone(c.Data)
	default:
		z.ACL = slices.Clone(c.ACL)
	}
	return z
}
