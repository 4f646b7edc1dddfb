// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"syscall"
	"time"

	"paddock/internal/ops/backup"
	"paddock/internal/ops/manifest"
	"paddock/internal/ops/store"
)

// Options describe one run.
type Options struct {
	backup.Options
	KeepFor time.Duration // 0 keeps all chains
	// Unattended begins a new chain if the server has another history than the last one. Otherwise that is an error.
	Unattended bool
}

// A Report says what a run has done. It is valid after an error too.
type Report struct {
	Added    []Added
	Removed  []string // the paths of chains
	Warnings []string
}

// Added is what a run has added to a chain.
type Added struct {
	Chain string // its path
	backup.Result
}

// A run is one call of Run.
type run struct {
	Options
	Report
	store store.Store
	dir   bool // the store is a directory, and this run holds its lock
}

// Run continues the last chain in s, begins a new one if that is due or needed, and removes the old ones.
func Run(ctx context.Context, s store.Store, opt Options) (Report, error) {
	r := &run{Options: opt, store: s}
	if _, r.dir = s.(store.Dir); r.dir {
		unlock, err := backup.Claim(s.Path(""))
		if err != nil {
			return Report{}, err
		}
		defer unlock()
	}
	err := r.addPatiently(ctx)
	if len(r.Added) > 0 || r.dir && ctx.Err() == nil {
		// Old chains outlast a time of failures, unless they are its cause.
		expire := r.KeepFor > 0 && (len(r.Added) > 0 || errors.Is(err, syscall.ENOSPC))
		if pruneErr := r.prune(ctx, expire); pruneErr != nil {
			err = errors.Join(err, fmt.Errorf("old chains remain: %w", pruneErr))
		}
	}
	return r.Report, err
}

// lag is how long a run waits for a member that may only be behind the one that the last run has copied.
const lag = time.Second

// addPatiently tries again if another run may be the cause of a failure.
func (r *run) addPatiently(ctx context.Context) error {
	const attempts = 5
	for i, waited := 1, false; ; i++ {
		err := r.add(ctx, waited && r.Unattended)
		switch {
		case errors.Is(err, backup.ErrOtherHistory) && !waited:
			if waited = true; !sleep(ctx, lag) {
				return ctx.Err()
			}
		case !errors.Is(err, store.ErrChanged) && !errors.Is(err, errVanished) || i >= attempts:
			return err
		}
	}
}

func (r *run) add(ctx context.Context, anyHistory bool) error {
	all, top, err := list(ctx, r.store)
	if err != nil {
		return err
	}
	for name := range top.objects {
		if manifest.IsName(name) || manifest.IsFileName(name) {
			return fmt.Errorf("%s is a single backup, and chains need a place of their own: name another", top)
		}
	}
	next := &chain{store: r.store, number: 1}
	if done := finished(all); len(done) > 0 {
		last := done[len(done)-1]
		if err = last.load(ctx); err == nil && !r.dir { // ToDir checks a directory, and pauses for the server
			err = last.check(ctx)
		}
		if err == nil {
			// This comes before a new chain too, so that no moment falls between the two.
			err = r.extend(ctx, last)
		}
		if flaw, ok := errors.AsType[*manifest.Flaw](err); ok {
			err = damage{flaw}
		}
		switch {
		case isDamage(err) && last.gone(ctx):
			return fmt.Errorf("%s %w", last, errVanished)
		case isDamage(err):
			r.Warnings = append(r.Warnings, fmt.Sprintf("a new chain is needed: %v", err))
		case anyHistory && errors.Is(err, backup.ErrOtherHistory):
			r.Warnings = append(r.Warnings, fmt.Sprintf("a new chain is needed: the server's history does not continue %s; "+
				"the server was restored or emptied, or is another one", last))
		case err != nil || time.Since(last.begun).Abs() < r.span():
			return err
		default:
			next.follows = last.name
		}
	}
	if len(all) > 0 {
		next.number += all[len(all)-1].number
	}
	next.name = fmt.Sprintf("%06d-%s-%04x", next.number, time.Now().UTC().Format(timeLayout), rand.N(1<<16))
	return r.extend(ctx, next)
}

// span returns the age at which a chain gets a successor. Chains are removed whole, so it is also how
// much longer than KeepFor a moment may be kept.
func (r *run) span() time.Duration {
	const day, chains = 24 * time.Hour, 7
	if r.KeepFor == 0 {
		return day
	}
	return min(day, r.KeepFor/chains)
}

func (r *run) extend(ctx context.Context, c *chain) (err error) {
	added := Added{Chain: c.String()}
	if !r.dir {
		added.Result, err = c.upload(ctx, r.Options.Options)
	} else if c.Manifest != nil {
		added.Result, err = backup.ToDir(ctx, r.Options.Options, c.String())
	} else if err = c.begin(ctx); err == nil {
		added.Result, err = backup.ToDir(ctx, r.Options.Options, c.String())
	}
	if err != nil {
		return err
	}
	if c.Manifest == nil || c.has(marker) {
		r.store.Delete(ctx, c.key(marker)) // beside a manifest it means nothing, and the next run tries again
	}
	r.Added, r.Warnings = append(r.Added, added), append(r.Warnings, added.Warnings...)
	return nil
}

// sleep reports whether ctx has lasted for d.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}
