// SPDX-License-Identifier: Apache-2.0

package visible

import (
	"context"
	"path"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/ops/history/past"
	"paddock/proto"
)

// An application shares a part of its subtree by opening a znode and adding it to acl.subtrees. The files do not say
// when it was added. So for any time before that znode's last ACL change, the listed znodes above it apply too.

// outer returns the listed znodes above top(at).
func (r *Reader) outer(at string) (listed []string) {
	for above := range upwards(path.Dir(r.top(at))) {
		if r.Subtrees.IsListed(above) {
			listed = append(listed, above)
		}
	}
	return listed
}

// outerRefused reports whether one of the outer znodes refused the session at the time of a change.
func (r *Reader) outerRefused(outer []string, all guards) bool {
	return slices.ContainsFunc(all, func(g guard) bool { return slices.Contains(outer, g.path) && !r.allows(g.list) })
}

func setsACL(op change.Op) bool { return op == change.Create || op == change.SetACL }

// sharedAt returns the last transaction after z that has set the ACL of top(at), or 0.
func (r *Reader) sharedAt(ctx context.Context, at string, z proto.Zxid) (last proto.Zxid, err error) {
	top := r.top(at)
	err = r.files.Changes(ctx, past.Query{Path: top, Since: past.AtZxid(z + 1)}, func(c past.Change) error {
		if c.Path == top && setsACL(c.Op) {
			last = c.Zxid
		}
		return nil
	}, func(g past.Gap) error {
		last = max(last, g.Before.Zxid) // it may have been one of the missing transactions
		return nil
	})
	return last, err
}

// checkShared returns an error if an outer znode refused the session after transaction z, and at was shared only later.
// znode returns a znode of that time, or nil.
func (r *Reader) checkShared(ctx context.Context, at string, z proto.Zxid,
	znode func(path string) (*past.Znode, error)) error {
	for _, above := range r.outer(at) {
		then, err := znode(above)
		if err != nil {
			return err
		}
		if then == nil || r.allows(then.ACL) {
			continue
		}
		shared, err := r.sharedAt(ctx, at, z)
		if err == nil && shared != 0 {
			return denied(r.rel(at))
		}
		return err
	}
	return nil
}

// checkStoredShared is checkShared for a caller without a tree.
func (r *Reader) checkStoredShared(ctx context.Context, at string, z proto.Zxid) error {
	return r.checkShared(ctx, at, z, func(path string) (*past.Znode, error) {
		then, _, err := r.stored(ctx, path, past.AtZxid(z))
		return then, err
	})
}
