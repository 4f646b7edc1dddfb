// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"paddock/internal/test/testutil"
)

func TestRepeat(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		s := Schedule{Interval: 5 * time.Minute}
		var got []string
		ctx, stop := context.WithCancel(t.Context())
		start, outcomes := time.Now(), "+----+s+-"
		minutes := func(t time.Time) int { return int(t.Sub(start) / time.Minute) }
		s.Repeat(ctx, func() (Report, error) {
			if len(got) == len(outcomes) {
				stop()
				return Report{}, ctx.Err()
			}
			switch outcomes[len(got)] {
			case '-':
				return Report{}, errors.New("failed")
			case 's':
				time.Sleep(12 * time.Minute)
			}
			return Report{Added: make([]Added, 1)}, nil
		}, func(_ Report, err error) {
			got = append(got, fmt.Sprint(minutes(time.Now()), "/", minutes(s.Status().LastSuccess), "/", s.Status().Failures))
		})
		wantText(t, got, "[0/0/0 5/0/1 6/0/2 8/0/3 12/0/4 17/17/4 34/22/4 34/34/4 39/34/5 40/34/5]")
	})
}

func TestRestartRecallsTheLastSuccess(t *testing.T) {
	inBoth(t, func(r *rig) {
		age := func() time.Duration {
			var s Schedule
			s.Recall(r.Context(), r.store)
			return time.Since(s.Status().LastSuccess)
		}
		r.runAfter(0, "1")
		r.runAfter(day, "1 2")
		r.runAfter(time.Hour, "1 2")
		time.Sleep(time.Minute)
		wantText(r.T, age(), "1m0s")
		r.spoil(r.chains()[1], "log.1", true)
		wantText(r.T, age(), "1h1m0s")
	})
}

func TestRestartRecallsNoFutureSuccess(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.runAfter(0, "1")
		c := r.chains()[0]
		must(r.T, c.load(r.Context()))
		future := *c.Manifest
		future.Time, future.Alive = time.Now().Add(day), time.Now().Add(day)
		must(r.T, c.putManifest(r.Context(), &future))
		var s Schedule
		if s.Recall(r.Context(), r.store); !s.Status().LastSuccess.IsZero() {
			r.Errorf("the last success is %s", s.Status().LastSuccess)
		}

		r.runAfter(0, "1")
		c = r.chains()[0]
		if must(r.T, c.load(r.Context())); !c.Alive.Equal(time.Now()) {
			r.Errorf("the next run keeps %s", c.Alive)
		}
	})
}
