// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"context"
	"slices"
	"sync"
	"time"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/store"
	"paddock/internal/sys/duration"
)

// firstRetry is the longest pause after a first failure. It doubles with each further one.
const firstRetry = time.Minute

// A Schedule repeats runs, and knows how they went. It is safe for concurrent use.
type Schedule struct {
	Interval time.Duration // immutable

	mu     sync.Mutex
	status Status
}

// Status is what monitoring needs.
type Status struct {
	LastSuccess time.Time     // when the last run that added to a chain began; zero if none is known
	Interval    time.Duration // between runs
	Failures    int
	Others      int // the histories of other ensembles that the last success has found in the target
}

// Status returns the current status.
func (s *Schedule) Status() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	status := s.status
	status.Interval = s.Interval
	return status
}

// Recall takes the last success from the store, for the time until a run of this process succeeds.
// It leaves errors to the first run, which meets them too. Among several histories it takes none, since the
// success of another ensemble would hide that this one has no backups.
func (s *Schedule) Recall(ctx context.Context, from store.Store) {
	t, err := survey(ctx, from)
	if err != nil || len(t.histories) != 1 {
		return
	}
	for _, c := range slices.Backward(chainsOf(t.histories[0].lines...)) {
		err := c.check(ctx)
		if isDamage(err) || err == nil && past.InFuture(c.Time) { // a wrong date would hide that the runs fail
			continue
		}
		if err == nil {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.status.LastSuccess = c.Time
		}
		return
	}
}

// Repeat calls run now and then at each Interval, until ctx ends. It repeats a failed run sooner.
// report gets each result when Status shows it.
func (s *Schedule) Repeat(ctx context.Context, run func() (Report, error), report func(Report, error)) {
	for retry := firstRetry; ; {
		began := time.Now()
		r, err := run()
		if ctx.Err() != nil {
			report(r, nil)
			return
		}
		pause := time.Until(began.Add(s.Interval))
		s.mu.Lock()
		if len(r.Added) > 0 {
			s.status.LastSuccess, retry = began, firstRetry
			s.status.Others = r.Others
		} else {
			pause, retry = min(pause, retry), min(2*retry, s.Interval)
		}
		if err != nil {
			s.status.Failures++
		}
		s.mu.Unlock()
		if report(r, err); !duration.Sleep(ctx, pause) {
			return
		}
	}
}
