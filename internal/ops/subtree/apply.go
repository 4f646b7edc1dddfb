// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync/atomic"

	"paddock/internal/ops/progress"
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
func (p *Plan) Apply(ctx context.Context, c *zk.Client, line progress.Reporter) (int, error) {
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
	sent := done
	if InDoubt(err) {
		sent = min(done+batchOps, len(writes))
	}
	if failed := narrowParents(context.WithoutCancel(ctx), c, writes[:sent], final); failed != nil {
		return done, errors.Join(err, failed, ErrStillGranted)
	}
	if err != nil {
		return done, err
	}
	var set atomic.Int64
	err = Each(len(acls), func(i int) error {
		_, err := c.SetACL(ctx, acls[i].Path, acls[i].acl, acls[i].seen.acl)
		if err == nil {
			set.Add(1)
			line.Add(1)
		}
		return err
	})
	return done + int(set.Load()), err
}

// InDoubt reports whether the server may have applied a write that failed with err.
func InDoubt(err error) bool {
	return errors.Is(err, zk.ErrConnectionLoss) || errors.Is(err, zk.ErrSessionExpired)
}

func writeBatches(ctx context.Context, c *zk.Client, writes []Change, line progress.Reporter) (done int, err error) {
	for batch := range Batches(c, writes, batchOps, Change.size) {
		if err := cmp.Or(checkDeletes(ctx, c, batch), ctx.Err()); err != nil {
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

var errReplaced = errors.New("another client created the znode again or changed its ACL")

// checkDeletes looks for the changes that a data version does not show. A transaction cannot
// test for them, so one that comes between this check and the batch is still missed.
func checkDeletes(ctx context.Context, c *zk.Client, batch []Change) error {
	deletes := slices.DeleteFunc(slices.Clone(batch), func(ch Change) bool { return ch.Action != Delete })
	if len(deletes) == 0 {
		return nil
	}
	if err := c.Sync(ctx, deletes[0].Path); err != nil {
		return err
	}
	return Each(len(deletes), func(i int) error {
		ch := deletes[i]
		stat, exists, err := c.Exists(ctx, ch.Path)
		if exists && (stat.Czxid != ch.seen.czxid || stat.Aversion != ch.seen.acl) {
			return fmt.Errorf("%s: %w", ch.Path, errReplaced)
		}
		return err
	})
}

func (ch Change) op() zk.Op {
	switch ch.Action {
	case Create:
		return zk.CreateOp(ch.Path, ch.data, ch.acl, 0)
	case Set:
		return zk.SetOp(ch.Path, ch.data, ch.seen.data)
	}
	return zk.DeleteOp(ch.Path, ch.seen.data)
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
