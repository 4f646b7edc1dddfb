// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"paddock/internal/data/contender"
	"paddock/zk"
)

// A Semaphore admits a limited number of holders, in the order of their arrival. It is
// compatible with Curator's InterProcessSemaphoreV2 or kazoo's Semaphore. It is safe for
// concurrent use.
type Semaphore struct {
	guard  base // a lock: only its holder adds a lease
	leases base
	limit  int
}

// The directories of Curator's semaphore.
const (
	guardName  = "locks"
	leasesName = "leases"
)

// kazooGuard follows the path of kazoo's semaphore in that of its lock.
const kazooGuard = "-__lock__"

// NewSemaphore returns the semaphore at path, which admits up to limit holders. All its
// users must pass the same limit. Only the [Kazoo] layout enforces this: it stores the
// limit, and Acquire fails on a mismatch. Acquire returns [ErrMalformed] if it finds a
// holder that uses a different [Layout], or a lock at path. It also fails if limit is less than 1.
func NewSemaphore(c *zk.Client, path string, limit int, opts ...Option) *Semaphore {
	b := newBase(c, path, opts)
	if b.layout == Kazoo {
		return &Semaphore{b.at(path + kazooGuard), b, limit}
	}
	return &Semaphore{b.at(b.child(guardName)), b.at(b.child(leasesName)), limit}
}

// Acquire blocks until it has a lease, one of the semaphore's slots, and returns an error
// if ctx is done or the client stops first. The caller must release the Hold. After
// Acquire returns, ctx does not affect the Hold.
func (s *Semaphore) Acquire(ctx context.Context) (*Hold, error) { return s.acquire(ctx, true) }

// TryAcquire is like [Semaphore.Acquire], but returns [ErrBusy] if no lease is free
// or another caller is acquiring one.
func (s *Semaphore) TryAcquire(ctx context.Context) (*Hold, error) { return s.acquire(ctx, false) }

func (s *Semaphore) acquire(ctx context.Context, wait bool) (*Hold, error) {
	if err := s.checkLimit(ctx); err != nil {
		return nil, err
	}
	for {
		guard, err := s.guard.contend(ctx, contender.Lock, wait)
		if err != nil {
			return nil, err
		}
		lease, err := s.lease(ctx, wait)
		s.guard.discard(guard.path)
		if err == nil {
			return s.leases.hold(ctx, lease)
		}
		if err != errRemoved {
			return nil, err
		}
	}
}

// checkLimit validates the limit. For kazoo it stores the limit, or compares it
// with the stored one.
func (s *Semaphore) checkLimit(ctx context.Context) error {
	b, limit := s.leases, strconv.Itoa(s.limit)
	if s.limit < 1 {
		return fmt.Errorf("recipes: semaphore %s: the limit %s is less than 1", b.path, limit)
	}
	if b.layout != Kazoo {
		return nil
	}
	again := func(err error) bool {
		return transient(err) || errors.Is(err, zk.ErrNodeExists) || errors.Is(err, zk.ErrBadVersion)
	}
	return retryIf(ctx, again, func() error {
		stored, stat, err := b.c.Get(ctx, b.path)
		switch {
		case errors.Is(err, zk.ErrNoNode):
			_, err = b.create(ctx, b.path, []byte(limit), 0)
		case err == nil && len(stored) == 0:
			_, err = b.c.Set(ctx, b.path, []byte(limit), stat.Version)
		case err == nil && string(stored) != limit:
			err = fmt.Errorf("recipes: semaphore %s has the limit %q, not %s", b.path, stored, limit)
		}
		return err
	})
}

// lease adds a lease and waits until it is within the limit. The caller holds the
// guard. kazoo takes every lease for a holder, so its layout first waits for room.
func (s *Semaphore) lease(ctx context.Context, wait bool) (grant, error) {
	b := s.leases
	name, flags := b.layout.protect("lease-"), zk.Ephemeral|zk.Sequential
	if b.layout == Kazoo {
		name, flags = b.layout.uuid(), zk.Ephemeral
		if _, _, err := s.awaitAtMost(ctx, s.limit-1, wait); err != nil {
			return grant{}, err
		}
	}
	path, err := b.createProtected(ctx, b.child(name), []byte(b.id), flags)
	if err != nil {
		return grant{}, err
	}
	names, stat, err := s.awaitAtMost(ctx, s.limit, wait)
	if err == nil {
		err = s.checkLayout(ctx)
	}
	if err != nil {
		b.discard(path)
		return grant{}, err
	}
	if _, name = split(path); !slices.Contains(names, name) {
		return grant{}, errRemoved
	}
	return grant{path, int64(stat.Pzxid)}, nil
}

// awaitAtMost waits until there are at most n leases, and lists them.
func (s *Semaphore) awaitAtMost(ctx context.Context, n int, wait bool) (names []string, stat zk.Stat, err error) {
	b := s.leases
	few := func() bool {
		if b.layout == Kazoo { // its leases are in the semaphore's own znode, which may have other children
			names = slices.DeleteFunc(names, func(name string) bool { return !contender.KazooLease.MatchString(name) })
		}
		return len(names) <= n
	}
	err = Retry(ctx, func() error {
		if names, stat, err = b.c.ChildrenWithStat(ctx, b.path); err != nil || few() {
			return err
		}
		var watch <-chan zk.Event
		defer func() { b.c.CancelWatch(b.path, watch) }()
		for wait {
			if names, stat, watch, err = b.c.ChildrenWatch(ctx, b.path); err != nil || few() {
				return err
			}
			if err := await(ctx, watch); err != nil {
				return err
			}
		}
		return ErrBusy
	})
	return names, stat, ignore(err, zk.ErrNoNode)
}

// checkLayout fails if the path has callers of another family, which this one does not count.
func (s *Semaphore) checkLayout(ctx context.Context) error {
	b, own := s.leases.at(s.leases.home), contender.CuratorSemaphore
	if b.layout == Kazoo {
		own = contender.KazooSemaphore
	}
	names, err := b.children(ctx, b.path)
	if err != nil {
		return ignore(err, zk.ErrNoAuth)
	}
	return b.checkFamily(ctx, own, names)
}
