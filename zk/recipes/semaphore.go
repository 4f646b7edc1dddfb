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

// A Semaphore admits a limited number of holders, in the order of their arrival. It
// is Curator's InterProcessSemaphoreV2 or kazoo's Semaphore. It is safe for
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

// NewSemaphore returns the semaphore at path. All its users must have the same
// limit. Only the layout [Kazoo] stores the limit, and refuses a different one.
// A caller that meets one of the other layout fails with [ErrMalformed].
func NewSemaphore(c *zk.Client, path string, limit int, opts ...Option) *Semaphore {
	b := newBase(c, path, opts)
	if b.layout == Kazoo {
		return &Semaphore{b.at(path + "-__lock__"), b, limit}
	}
	return &Semaphore{b.at(b.child(guardName)), b.at(b.child(leasesName)), limit}
}

// Acquire waits for one lease. The caller must release the Hold. After Acquire
// returns, ctx does not affect the Hold.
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
	} else if names, err := b.children(ctx, b.home); ignore(err, zk.ErrNoAuth) != nil {
		return grant{}, err
	} else if slices.ContainsFunc(names, contender.KazooLease.MatchString) {
		return grant{}, s.usedAs("Kazoo")
	}
	path, err := b.createProtected(ctx, b.child(name), []byte(b.id), flags)
	if err != nil {
		return grant{}, err
	}
	names, stat, err := s.awaitAtMost(ctx, s.limit, wait)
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
	err = retry(ctx, func() error {
		if names, stat, err = b.c.ChildrenWithStat(ctx, b.path); err != nil {
			return err
		}
		if names, err = s.onlyLeases(ctx, names); err != nil || len(names) <= n {
			return err
		}
		var watch <-chan zk.Event
		defer func() { b.c.CancelWatch(b.path, watch) }()
		for wait {
			if names, stat, watch, err = b.c.ChildrenWatch(ctx, b.path); err != nil {
				return err
			}
			if names, err = s.onlyLeases(ctx, names); err != nil || len(names) <= n {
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

// onlyLeases takes Curator's directories out of kazoo's leases, and fails if they are in use.
// Each layout looks for the other after it has made a znode, so one of two callers sees the other.
func (s *Semaphore) onlyLeases(ctx context.Context, names []string) ([]string, error) {
	for _, dir := range []string{guardName, leasesName} { // a caller has a znode in the first, then in the second
		if i := slices.Index(names, dir); i >= 0 && s.leases.layout == Kazoo {
			stat, _, err := s.leases.c.Exists(ctx, s.leases.child(dir))
			if err == nil && stat.NumChildren > 0 {
				err = s.usedAs("Curator")
			}
			if err != nil {
				return nil, err
			}
			names = slices.Delete(names, i, i+1)
		}
	}
	return names, nil
}

func (s *Semaphore) usedAs(layout string) error {
	return fmt.Errorf("%w: semaphore %s is in use with the layout %s", ErrMalformed, s.leases.home, layout)
}
