// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"fmt"
	"slices"

	"paddock/internal/data/contender"
	"paddock/zk"
)

// counterparts names the recipes of this package that belong to each family.
var counterparts = map[contender.Family]string{
	contender.CuratorMutex:     "NewLock or NewLeaderSelector with the layout Curator",
	contender.CuratorLatch:     "NewLeaderLatch or NewLatchLock with the layout Curator",
	contender.CuratorReadWrite: "NewReadLock or NewWriteLock with the layout Curator",
	contender.CuratorSemaphore: "NewSemaphore with the layout Curator",
	contender.KazooLock:        "a lock or an election with the layout Kazoo",
	contender.KazooSemaphore:   "NewSemaphore with the layout Kazoo",
}

// checkFamily fails if names, the children of b.path, show a caller of another family than own. The caller has made
// its znode, so of two callers at least one sees the other.
func (b base) checkFamily(ctx context.Context, own contender.Family, names []string) error {
	found, err := b.otherFamily(ctx, own, names)
	if err != nil || found == "" {
		return ignore(err, zk.ErrNoAuth)
	}
	mismatch := contender.FamilyError{Path: b.path, Found: found}
	return fmt.Errorf("%w: %w: use %s", ErrMalformed, mismatch, counterparts[found])
}

// otherFamily returns a family other than own that has a caller at b.path, or "". The name of a child does not prove a
// semaphore, since it may be that of a nested lock.
func (b base) otherFamily(ctx context.Context, own contender.Family, names []string) (contender.Family, error) {
	for _, name := range names {
		if c, ok := contender.Parse(name); ok && c.Family() != own {
			return c.Family(), nil
		}
	}
	if own != contender.CuratorSemaphore && slices.Contains(names, leasesName) {
		leases, err := b.children(ctx, b.child(leasesName))
		if err != nil || slices.ContainsFunc(leases, contender.CuratorLease.MatchString) {
			return contender.CuratorSemaphore, err
		}
	}
	if own != contender.KazooSemaphore && slices.ContainsFunc(names, contender.KazooLease.MatchString) {
		var guarded bool
		err := Retry(ctx, func() (err error) {
			_, guarded, err = b.c.Exists(ctx, b.path+kazooGuard)
			return err
		})
		if err != nil || guarded {
			return contender.KazooSemaphore, err
		}
	}
	return "", nil
}
