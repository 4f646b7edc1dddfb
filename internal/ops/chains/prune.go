// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"context"
	"slices"
	"time"

	"paddock/internal/ops/store"
)

// abandoned is how long nothing is written to an unfinished chain in S3 before it counts as a leftover.
const abandoned = time.Hour

// prune removes the leftovers of interrupted runs and, with expire, the chains that are too old.
func (r *run) prune(ctx context.Context, expire bool) error {
	all, _, err := list(ctx, r.store)
	if err != nil {
		return err
	}
	for _, c := range all {
		if c.unfinished() && (r.dir || time.Since(c.lastWritten()) > abandoned) {
			if err := c.remove(ctx); err != nil {
				return err
			}
		}
	}
	if !expire {
		return nil
	}
	old, err := expired(ctx, finished(all), time.Now().Add(-r.KeepFor))
	if err != nil {
		return err
	}
	for _, c := range old {
		if err := c.remove(ctx); err != nil {
			return err
		}
		r.Removed = append(r.Removed, c.String())
	}
	return nil
}

// An Old is a chain that a run would remove.
type Old struct {
	Chain string    // its path
	Ended time.Time // its last run
}

// Expired returns the chains in s that a run removes if it keeps the time after limit. It changes nothing.
func Expired(ctx context.Context, s store.Store, limit time.Time) (found []Old, err error) {
	all, _, err := list(ctx, s)
	if err != nil {
		return nil, err
	}
	old, err := expired(ctx, finished(all), limit)
	for _, c := range old {
		found = append(found, Old{c.String(), c.ended()})
	}
	return found, err
}

// expired returns the chains whose last run was before limit, and which an intact chain has replaced before limit.
// So the data as it was at limit stays, even if the runs have failed since then, and the server came back empty.
func expired(ctx context.Context, all []*chain, limit time.Time) (old []*chain, err error) {
	for i, keep := range slices.Backward(all) {
		if i == 0 || !keep.begun.Before(limit) {
			continue
		}
		if err := keep.check(ctx); isDamage(err) {
			continue
		} else if err != nil {
			return nil, err
		}
		for _, c := range all[:i] {
			if err := c.load(ctx); err != nil && !isDamage(err) {
				return nil, err
			}
			if c.ended().Before(limit) {
				old = append(old, c)
			}
		}
		break
	}
	return old, nil
}

// ended returns the time of the last run, after load.
func (c *chain) ended() time.Time {
	if c.Manifest == nil {
		return c.lastWritten()
	}
	return c.Time
}

// lastWritten goes by the clock of the store.
func (c *chain) lastWritten() (t time.Time) {
	for _, o := range c.objects {
		if o.Written.After(t) {
			t = o.Written
		}
	}
	return t
}
