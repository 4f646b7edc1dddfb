// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"errors"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"paddock/zk"
)

// Each attempt appends its own letter, so the value is the history of the changes.
func TestValueUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		var attempts atomic.Int32
		var written [2]string
		for i := range written {
			w.spawn(func(c *zk.Client) error {
				letter := string('a' + attempts.Add(1))
				return NewValue(c, "/v").Update(w.ctx, func(old []byte) ([]byte, error) {
					written[i] = string(old) + letter
					return []byte(written[i]), nil
				})
			})
		}
		w.wait()
		data, err := NewValue(w.admin, "/v").Get(w.ctx)
		w.must(err)
		history := string(data)
		for _, value := range written {
			if !strings.HasPrefix(history, value) {
				w.t.Errorf("the history %q has lost %q", history, value)
			}
		}
		for _, letter := range history {
			if strings.Count(history, string(letter)) > 1 {
				w.t.Errorf("the history %q has %c twice", history, letter)
			}
		}
		w.lists("/v", "[]")
	})
}

// Both write the same bytes, so the data cannot tell whose write was applied.
func TestCounterUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		w.store("/n", "")
		var attempts atomic.Int64
		var sums [2]int64
		for i := range sums {
			w.spawn(func(c *zk.Client) (err error) {
				attempts.Add(1)
				sums[i], err = NewCounter32(c, "/n").Add(w.ctx, 1)
				return err
			})
		}
		w.wait()
		n, err := NewCounter32(w.admin, "/n").Get(w.ctx)
		if err != nil || sums[0] == sums[1] || n != max(sums[0], sums[1]) || n > attempts.Load() {
			w.t.Errorf("the counter is %d, %v after %d attempts with the results %d", n, err, attempts.Load(), sums)
		}
	})
}

func TestIDGeneratorUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		var seen sync.Map
		for _, count := range []int{1, 3} {
			var last int64
			w.spawn(func(c *zk.Client) error {
				for g := NewIDGenerator(c, "/ids", 2); count > 0; count-- {
					id, err := g.Next(w.ctx)
					if err != nil {
						return err
					}
					if _, twice := seen.LoadOrStore(id, true); twice || id <= last {
						w.t.Errorf("id %d after %d; given twice: %v", id, last, twice)
					}
					last = id
				}
				return nil
			})
		}
		w.wait()
	})
}

// The bytes are recorded from Curator 5.9 and kazoo 2.11.
func TestCounterLayoutsAndLimits(t *testing.T) {
	calm(t, func(w *world) {
		long, short := NewCounter(w.admin, "/n/long"), NewCounter32(w.admin, "/n/short")
		text := NewCounter(w.admin, "/n/text", WithLayout(Kazoo))
		for _, c := range []*Counter{long, short, text} {
			w.shows(results(c.Get(w.ctx)), "[0 <nil>]")
			w.shows(results(c.Add(w.ctx, -3)), "[-3 <nil>]")
			w.shows(results(c.CompareAndSwap(w.ctx, 3, 1)), "[false <nil>]")
			w.shows(results(c.CompareAndSwap(w.ctx, -3, 258)), "[true <nil>]")
			_, err := c.Add(w.ctx, math.MaxInt64)
			w.failsWith(err, ErrOverflow)
		}
		w.failsWith(short.Set(w.ctx, 1<<31), ErrOverflow)
		w.failsWith(NewCounter(w.admin, "/n/short").Set(w.ctx, 1), ErrMalformed)
		err := NewValue(w.admin, "/n/text").Update(w.ctx, func([]byte) ([]byte, error) { return nil, errors.ErrUnsupported })
		w.failsWith(err, errors.ErrUnsupported)
		_, err = NewIDGenerator(w.admin, "/n/long", 0).Next(w.ctx)
		w.failsWith(err, zk.ErrBadArguments)
		w.shows(w.dump("/n"), "[long=\x00\x00\x00\x00\x00\x00\x01\x02 short=\x00\x00\x01\x02 text=258]")
	})
}
