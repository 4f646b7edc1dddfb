// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"path"
	"slices"
	"sync/atomic"

	"paddock/internal/progress"
	"paddock/zk"
)

const (
	batchOps   = 1000
	batchBytes = 1_000_000 // a server drops the connection at jute.maxbuffer, by default 1 MiB
	opBytes    = 25        // the header, lengths and flags of a create in a multi; others need less
	aclBytes   = 12        // the permissions and lengths of an entry
)

// Batches splits items into transactions of at most limit operations that fit into a request.
// size returns the bytes of an item's path, data and ACL.
func Batches[T any](c *zk.Client, items []T, limit int, size func(T) int) iter.Seq[[]T] {
	return func(yield func([]T) bool) {
		start, total := 0, 0
		for i, item := range items {
			n := opBytes + len(c.Chroot()) + size(item)
			if i > start && (i-start == limit || total+n > batchBytes) {
				if !yield(items[start:i]) {
					return
				}
				start, total = i, 0
			}
			total += n
		}
		if start < len(items) {
			yield(items[start:])
		}
	}
}

// Apply writes the plan, and returns the number of changes that the server confirmed. It stops
// at the first failure. A plan that fits into one batch is one transaction, except for its
// ACLs: a multi cannot set them, and they come last because they may lock this session out.
func (p *Plan) Apply(ctx context.Context, c *zk.Client, line *progress.Line) (int, error) {
	line.Start("writing", int64(len(p.Changes)), "changes")
	defer line.Clear()
	var writes, acls []Change
	for _, ch := range p.Changes {
		if ch.Action == SetACL {
			acls = append(acls, ch)
		} else {
			writes = append(writes, ch)
		}
	}
	final, err := widenParents(ctx, c, writes)
	if err != nil {
		return 0, err
	}
	done, err := writeBatches(ctx, c, writes, line)
	if failed := narrowParents(ctx, c, writes[:done], final); failed != nil {
		return done, fmt.Errorf("some new znodes still have this session in their ACL: %v", errors.Join(failed, err))
	}
	if err != nil {
		return done, err
	}
	var set atomic.Int64
	err = Each(len(acls), func(i int) error {
		_, err := c.SetACL(ctx, acls[i].Path, acls[i].acl, acls[i].version)
		if err == nil {
			set.Add(1)
			line.Add(1)
		}
		return err
	})
	return done + int(set.Load()), err
}

func writeBatches(ctx context.Context, c *zk.Client, writes []Change, line *progress.Line) (done int, err error) {
	for batch := range Batches(c, writes, batchOps, Change.size) {
		if err := ctx.Err(); err != nil {
			return done, err
		}
		ops := make([]zk.Op, len(batch))
		for i, ch := range batch {
			ops[i] = ch.op()
		}
		// An interrupt waits for the outcome. The end of the session bounds the wait.
		if _, err := c.Multi(context.WithoutCancel(ctx), ops...); err != nil {
			return done, err
		}
		done += len(batch)
		line.Add(int64(len(batch)))
	}
	return done, nil
}

func (ch Change) op() zk.Op {
	switch ch.Action {
	case Create:
		return zk.CreateOp(ch.Path, ch.data, ch.acl, 0)
	case Set:
		return zk.SetOp(ch.Path, ch.data, ch.version)
	}
	return zk.DeleteOp(ch.Path, ch.version)
}

func (ch Change) size() int { return len(ch.Path) + len(ch.data) + aclSize(ch.acl) }

// OpSize returns an upper bound for the bytes of a write in a multi, without its data and TTL.
func OpSize(path string, acl []zk.ACL) int { return opBytes + len(path) + aclSize(acl) }

func aclSize(acl []zk.ACL) (n int) {
	for _, a := range acl {
		n += aclBytes + len(a.Scheme) + len(a.ID)
	}
	return n
}

// widenParents adds this session to the ACL of each new znode that might refuse its own
// children. It returns the final ACLs by path.
func widenParents(ctx context.Context, c *zk.Client, writes []Change) (final map[string][]zk.ACL, err error) {
	open := func(a zk.ACL) bool { return a.Scheme == "world" && a.Perms&zk.PermCreate != 0 }
	var self zk.ACL
	parents, final := map[string]bool{}, map[string][]zk.ACL{}
	for i, ch := range slices.Backward(writes) {
		if ch.Action != Create {
			continue
		}
		if parents[ch.Path] && !slices.ContainsFunc(ch.acl, open) {
			if len(final) == 0 {
				if self, err = ownEntry(ctx, c); err != nil {
					return nil, err
				}
			}
			final[ch.Path], writes[i].acl = ch.acl, append(slices.Clip(ch.acl), self)
		}
		parents[path.Dir(ch.Path)] = true
	}
	return final, nil
}

// ownEntry returns an ACL entry for the session's credentials, or else for its address.
func ownEntry(ctx context.Context, c *zk.Client) (zk.ACL, error) {
	entry := zk.ACL{Perms: zk.PermCreate | zk.PermAdmin, Scheme: "auth"}
	ids, err := c.WhoAmI(ctx)
	if len(ids) == 1 && ids[0].Scheme == "ip" {
		entry.Scheme, entry.ID = "ip", ids[0].User
	}
	return entry, err
}

// narrowParents undoes widenParents for the written znodes, even after an interrupt. One failure
// does not stop it.
func narrowParents(ctx context.Context, c *zk.Client, written []Change, final map[string][]zk.ACL) error {
	var failed atomic.Pointer[error]
	Each(len(written), func(i int) error {
		if ch := written[i]; ch.Action == Create && final[ch.Path] != nil {
			if _, err := c.SetACL(context.WithoutCancel(ctx), ch.Path, final[ch.Path], 0); err != nil {
				failed.CompareAndSwap(nil, &err)
			}
		}
		return nil
	})
	if err := failed.Load(); err != nil {
		return *err
	}
	return nil
}
