// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"slices"

	"paddock/internal/data/contender"
	"paddock/zk"
)

// ErrBusy is returned by TryAcquire when it would have to wait for another caller.
var ErrBusy = errors.New("recipes: held or awaited by another caller")

// A Lock is a fair distributed lock: callers acquire it in arrival order. It is safe for
// concurrent use. Like a sync.Mutex it is not reentrant, so goroutines that share a
// client also exclude each other.
//
// Curator and kazoo ignore a caller of another recipe or [Layout] on their path. So a call
// that finds one when it joins the line returns [ErrMalformed], and names the recipe to use.
type Lock struct {
	dirs   []base // in the order of locking
	marker contender.Marker
}

// NewLock returns the exclusive lock at path. It is compatible with Curator's
// InterProcessMutex or kazoo's Lock.
func NewLock(c *zk.Client, path string, opts ...Option) *Lock {
	return &Lock{[]base{newBase(c, path, opts)}, contender.Lock}
}

// NewReadLock returns the shared side of the read/write lock at path. A reader
// waits only for the writers that arrived before it.
func NewReadLock(c *zk.Client, path string, opts ...Option) *Lock {
	return &Lock{[]base{newBase(c, path, opts)}, contender.Read}
}

// NewWriteLock returns the exclusive side of the read/write lock at path. The pair is
// compatible with Curator's InterProcessReadWriteLock, or kazoo's ReadLock and WriteLock.
func NewWriteLock(c *zk.Client, path string, opts ...Option) *Lock {
	return &Lock{[]base{newBase(c, path, opts)}, contender.Write}
}

// NewLatchLock returns the exclusive lock that the leader of a [LeaderLatch] at path holds.
// It is compatible with Curator's LeaderLatch or kazoo's Election.
func NewLatchLock(c *zk.Client, path string, opts ...Option) *Lock {
	return &Lock{[]base{newBase(c, path, opts)}, contender.Latch}
}

// NewMultiLock returns a lock that combines the exclusive locks at paths. Its fencing
// token ([Hold.Fence]) is valid for every path.
//
// [Lock.Acquire] takes the locks in sorted order, so two multi-locks cannot deadlock. It
// holds the earlier locks while it waits for the next, and releases them if it fails. It
// returns an error if paths is empty.
func NewMultiLock(c *zk.Client, paths []string, opts ...Option) *Lock {
	l := &Lock{marker: contender.Lock}
	for _, path := range slices.Compact(slices.Sorted(slices.Values(paths))) {
		l.dirs = append(l.dirs, newBase(c, path, opts))
	}
	return l
}

// Acquire blocks until it has the lock, and returns an error if ctx is done or the client
// stops first. The caller must release the Hold. After Acquire returns, ctx does not
// affect the Hold.
func (l *Lock) Acquire(ctx context.Context) (*Hold, error) { return l.acquire(ctx, true) }

// TryAcquire is like [Lock.Acquire], but returns [ErrBusy] instead of waiting behind
// another caller.
func (l *Lock) TryAcquire(ctx context.Context) (*Hold, error) { return l.acquire(ctx, false) }

func (l *Lock) acquire(ctx context.Context, wait bool) (*Hold, error) {
	if len(l.dirs) == 0 {
		return nil, errors.New("recipes: a lock needs at least one path")
	}
	for {
		grants, err := l.contendAll(ctx, wait)
		if err == nil {
			return l.dirs[0].hold(ctx, grants...)
		}
		l.dirs[0].discardGrants(grants)
		if err != errRemoved {
			return nil, err
		}
		l = l.rejoining()
	}
}

// rejoining returns a copy of l for a caller that has been in its lines before.
func (l *Lock) rejoining() *Lock {
	dirs := slices.Clone(l.dirs)
	for i := range dirs {
		dirs[i].joined = true
	}
	return &Lock{dirs, l.marker}
}

// contendAll returns the grants that it has got, even if it fails.
func (l *Lock) contendAll(ctx context.Context, wait bool) (grants []grant, err error) {
	for _, dir := range l.dirs {
		g, err := dir.contend(ctx, l.marker, wait)
		if err != nil {
			return grants, err
		}
		grants = append(grants, g)
	}
	// An earlier lock may have been broken during the wait for a later one.
	for i, g := range grants[:len(grants)-1] {
		dir := l.dirs[i]
		dir.joined = true
		if _, err := dir.awaitTurn(ctx, g.path, wait); err != nil {
			return grants, err
		}
	}
	return grants, nil
}
