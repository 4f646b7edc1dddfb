// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"paddock/zk"
)

// A Barrier blocks callers of [Barrier.Wait] while it is set. It stays set after the
// session that set it ends. It is compatible with Curator's DistributedBarrier and
// kazoo's Barrier, and is safe for concurrent use.
//
// Set and Remove take effect once, even if a reply is lost, because each creates a
// receipt (a temporary znode) under the barrier's parent. If that is not permitted, they
// return [ErrUnknownOutcome] when a reply is lost.
type Barrier struct {
	base
	receipts *receipts
}

// NewBarrier returns the barrier at path.
func NewBarrier(c *zk.Client, path string, opts ...Option) *Barrier {
	b := newBase(c, path, opts)
	return &Barrier{b, &receipts{base: b.at(parentOf(path))}}
}

// Set sets the barrier. It does nothing if the barrier is already set.
func (b *Barrier) Set(ctx context.Context) error {
	create := change{op: zk.CreateOp(b.path, []byte(b.id), b.acl, 0), size: len(b.id)}
	return ignore(b.withParents(ctx, b.path, func() error { return b.receipts.commit(ctx, create) }), zk.ErrNodeExists)
}

// Remove removes the barrier, if it is set.
func (b *Barrier) Remove(ctx context.Context) error {
	return ignore(b.receipts.commit(ctx, change{op: zk.DeleteOp(b.path, zk.AnyVersion)}), zk.ErrNoNode)
}

// Wait blocks until the barrier is removed or ctx is done. It does not wait if the
// barrier is not set, and a removal releases it even if the barrier is immediately set
// again. On a read-only server, Wait uses that server's view of the barrier, which may be
// stale.
func (b *Barrier) Wait(ctx context.Context) error {
	var first, stat zk.Stat
	var watch <-chan zk.Event
	defer func() { b.c.CancelWatch(b.path, watch) }()
	return Retry(ctx, func() (err error) {
		// This server may lag behind the one that set the barrier.
		if err := ignore(b.c.Sync(ctx, b.path), zk.ErrNotReadOnly); err != nil {
			return err
		}
		for {
			_, stat, watch, err = b.c.GetWatch(ctx, b.path)
			if first.Czxid == 0 {
				first = stat
			}
			if err != nil || stat.Czxid != first.Czxid {
				return ignore(err, zk.ErrNoNode)
			}
			if err := await(ctx, watch); err != nil {
				return err
			}
		}
	})
}

// readyName is the child that shows that a double barrier is open.
const readyName = "ready"

// A DoubleBarrier makes the members of a group start and finish a phase of work together.
// It is compatible with Curator's DistributedDoubleBarrier and kazoo's DoubleBarrier.
// Each member needs its own DoubleBarrier, and may reuse it for successive phases.
type DoubleBarrier struct {
	base
	size int
	own  string // the name of the member's znode, between Enter and Leave
}

// NewDoubleBarrier returns a member of the barrier at path, for a group of size members.
func NewDoubleBarrier(c *zk.Client, path string, size int, opts ...Option) *DoubleBarrier {
	return &DoubleBarrier{base: newBase(c, path, opts), size: size}
}

// Enter blocks until the whole group has called Enter or ctx is done. An extra member
// that arrives while the group is inside the barrier enters immediately. If Enter fails,
// the caller no longer counts towards the group's size.
//
// The barrier keeps no record of finished phases. A member that calls Enter after the
// others have left, for example after a restart, waits for the next phase. So does a
// member that stays disconnected from before the barrier opens until a kazoo client begins
// to leave, because kazoo closes the barrier at that point.
//
// Enter returns [ErrMalformed] if another program has created a persistent or unreadable
// child under the barrier's path. It also fails if the group's size is less than 1, or if
// this member has already entered and has not called [DoubleBarrier.Leave].
func (b *DoubleBarrier) Enter(ctx context.Context) error {
	if b.size < 1 {
		return fmt.Errorf("recipes: barrier %s: the size %d is less than 1", b.path, b.size)
	}
	if b.own != "" {
		return errors.New("recipes: Enter called twice without Leave")
	}
	open, watch, err := b.watchReady(ctx)
	if err != nil {
		return err
	}
	defer b.c.CancelWatch(b.child(readyName), watch)
	own := b.layout.uuid()
	if _, err := b.createProtected(ctx, b.child(own), []byte(b.id), zk.Ephemeral); err != nil {
		return err
	}
	if !open {
		if err := b.awaitGroup(ctx, watch); err != nil {
			b.discard(b.child(own))
			return err
		}
	}
	b.own = own
	return nil
}

// watchReady reports whether the barrier is open. It first closes a barrier whose
// members have all died inside.
func (b *DoubleBarrier) watchReady(ctx context.Context) (open bool, watch <-chan zk.Event, err error) {
	err = Retry(ctx, func() error {
		if err := b.c.Sync(ctx, b.path); err != nil {
			return err
		}
		names, err := b.children(ctx, b.path)
		if slices.Equal(names, []string{readyName}) {
			err = ignore(b.c.Delete(ctx, b.child(readyName), zk.AnyVersion), zk.ErrNoNode)
		}
		if err == nil {
			_, open, watch, err = b.c.ExistsWatch(ctx, b.child(readyName))
		}
		return err
	})
	return open, watch, err
}

// awaitGroup opens the barrier if the group is complete, and otherwise waits for
// another member to open it.
func (b *DoubleBarrier) awaitGroup(ctx context.Context, ready <-chan zk.Event) error {
	names, err := b.list(ctx)
	if err != nil {
		return err
	}
	if len(names) >= b.size {
		return b.ensure(ctx, b.child(readyName), []byte{})
	}
	// Trust the event: kazoo deletes the znode as soon as one member begins to leave.
	event, err := nextEvent(ctx, ready)
	if err == nil && event == zk.EventDataWatchRemoved {
		return fmt.Errorf("recipes: barrier %s: its watch was removed", b.path)
	}
	return err
}

// Leave blocks until every member has called Leave or lost its session. If it fails, for
// example because ctx is done, the caller still leaves the barrier, but other members may
// remain inside.
func (b *DoubleBarrier) Leave(ctx context.Context) error {
	own := b.own
	if own == "" {
		return errors.New("recipes: Leave called without Enter")
	}
	b.own = ""
	if err := b.awaitEmpty(ctx, own); err != nil {
		b.discard(b.child(own))
		return err
	}
	return b.remove(ctx, b.child(readyName))
}

// awaitEmpty follows the protocol that Curator and kazoo expect: the member with
// the lowest name leaves last, and the others wait for it.
func (b *DoubleBarrier) awaitEmpty(ctx context.Context, own string) error {
	var group []string
	for {
		names, err := b.list(ctx)
		if err != nil {
			return err
		}
		// A new name belongs to a quick member that has entered the next step.
		names = slices.DeleteFunc(names, func(name string) bool {
			_, known := slices.BinarySearch(group, name)
			return name == readyName || group != nil && !known
		})
		group = slices.Sorted(slices.Values(names))
		switch {
		case len(group) == 0:
			return nil
		case len(group) > 1 && group[0] == own:
			err = b.awaitChange(ctx, b.child(group[len(group)-1]))
		case slices.Contains(group, own):
			err = b.remove(ctx, b.child(own))
		default:
			err = b.awaitChange(ctx, b.child(group[0]))
		}
		if ignore(err, zk.ErrNoNode) != nil {
			return err
		}
	}
}

// memberName matches the UUID of a member in either layout.
var memberName = regexp.MustCompile(`^[0-9a-f-]{32,36}$`)

// list returns the barrier's children. It refuses a persistent or unreadable one that is not
// the barrier's own: every library would count it as a member, which never leaves.
func (b *DoubleBarrier) list(ctx context.Context) ([]string, error) {
	names, err := b.children(ctx, b.path)
	if err != nil {
		return nil, err
	}
	others, err := b.readChildren(ctx, slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return name == readyName || memberName.MatchString(name)
	}))
	if errors.Is(err, zk.ErrNoAuth) {
		return nil, fmt.Errorf("%w: a child of %s is not a member of the barrier, and cannot be read: %w",
			ErrMalformed, b.path, err)
	}
	for _, n := range others {
		if n.Stat.EphemeralOwner == 0 {
			return nil, fmt.Errorf("%w: %s is not a member of the barrier: move it elsewhere", ErrMalformed, n.Path)
		}
	}
	return names, err
}
