// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"paddock/zk"
)

// drain acknowledges all available items, and returns their data.
func drain(w *world, q *queue) string {
	var all []string
	for {
		it, err := q.TryTake(w.ctx)
		if errors.Is(err, ErrEmpty) {
			return strings.Join(all, " ")
		}
		w.must(err)
		w.must(it.Ack(w.ctx))
		all = append(all, string(it.Data))
	}
}

func takeItem(w *world, q *queue, want string) *Item {
	w.t.Helper()
	it, err := q.Take(w.ctx)
	w.must(err)
	w.shows(string(it.Data), want)
	return it
}

// The names and bytes are recorded from Curator 5.9 and kazoo 2.11.
func TestQueueLayouts(t *testing.T) {
	calm(t, func(w *world) {
		c, v, kazoo := w.admin, []byte("v"), WithLayout(Kazoo)
		const framed = "=\x00\x01\x00\x01\x01\x00\x00\x00\x01v\x02"
		w.must(errors.Join(
			NewQueue(c, "/plain").Put(w.ctx, v),
			NewPriorityQueue(c, "/priority").Put(w.ctx, v, 5),
			NewPriorityQueue(c, "/priority").Put(w.ctx, v, -1),
			NewDelayQueue(c, "/delay").Put(w.ctx, v, time.UnixMilli(1800000000000)),
			NewIDQueue(c, "/id").Put(w.ctx, v, "my/i|d"),
			NewQueue(c, "/locking", kazoo).Put(w.ctx, v),
			NewPriorityQueue(c, "/kazoo", kazoo, WithLockPath("/claims")).Put(w.ctx, v, 7),
		))
		for dir, want := range map[string]string{
			"/plain":           "queue-0000000000" + framed,
			"/priority":        "queue-0FFFFFFFF0000000001" + framed + " queue-1000000050000000000" + framed,
			"/delay":           "queue-|1A3185C5000|0000000000" + framed,
			"/id":              "queue-|my_i_d|0000000000" + framed,
			"/locking":         "entries= taken=",
			"/locking/entries": "entry-100-0000000000=v",
			"/kazoo":           "entry-007-0000000000=v",
		} {
			w.shows(w.dump(dir), "["+want+"]")
		}
	})
}

func TestQueueKeepsThePlaceOfAReturnedItem(t *testing.T) {
	calm(t, func(w *world) {
		q := NewQueue(w.admin, "/q")
		for _, data := range []string{"a", "b", "c"} {
			w.must(q.Put(w.ctx, []byte(data)))
		}
		first := takeItem(w, q.queue, "a")
		w.must(first.Release(w.ctx))
		again := takeItem(w, q.queue, "a")
		w.failsWith(first.Ack(w.ctx), ErrLost)
		w.shows(results(q.Len(w.ctx)), "[3 <nil>]")
		w.shows(drain(w, q.queue), "b c")

		w.erase("/q-locks/queue-0000000000")
		last := takeItem(w, q.queue, "a")
		w.failsWith(again.Ack(w.ctx), ErrLost)
		w.must(last.Ack(w.ctx))
		w.must(last.Release(w.ctx))
	})
}

func TestItemOfAStoppedConsumerMovesOn(t *testing.T) {
	calm(t, func(w *world) {
		q := NewQueue(w.connect(), "/q")
		w.must(q.Put(w.ctx, []byte("a")))
		held := takeItem(w, q.queue, "a")
		w.must(held.Context().Err())
		w.stop(q.c, time.Minute)
		next := takeItem(w, NewQueue(w.admin, "/q").queue, "a")
		w.failsWith(context.Cause(held.Context()), zk.ErrLeaseExpired)
		w.failsWith(held.Ack(w.ctx), zk.ErrSessionExpired)
		w.must(next.Ack(w.ctx))
	})
}

func TestUrgentItemOvertakesTheBacklog(t *testing.T) {
	calm(t, func(w *world) {
		q := NewPriorityQueue(w.admin, "/q")
		for data, priority := range map[string]int32{"min": -1 << 31, "-1": -1, "0": 0, "max": 1<<31 - 1} {
			w.must(q.Put(w.ctx, []byte(data), priority))
		}
		w.must(takeItem(w, q.queue, "min").Ack(w.ctx))
		w.must(NewPriorityQueue(w.admin, "/q").Put(w.ctx, []byte("-2"), -2))
		w.shows(drain(w, q.queue), "-2 -1 0 max")
	})
}

func TestDelayQueueWaitsUntilDue(t *testing.T) {
	calm(t, func(w *world) {
		q, start := NewDelayQueue(w.admin, "/q"), time.Now()
		w.must(q.Put(w.ctx, []byte("1m0s"), start.Add(time.Minute)))
		w.must(q.Put(w.ctx, []byte("0s"), time.Time{}))
		w.spawn(func(c *zk.Client) error {
			w.settle()
			return NewDelayQueue(c, "/q").Put(w.ctx, []byte("5s"), start.Add(5*time.Second))
		})
		for _, want := range []string{"0s", "5s", "1m0s"} {
			w.must(takeItem(w, q.queue, want).Ack(w.ctx))
			w.shows(time.Since(start).Truncate(100*time.Millisecond), want)
		}
	})
}

func TestIDQueueRemovesOnlyFreeItems(t *testing.T) {
	calm(t, func(w *world) {
		q := NewIDQueue(w.admin, "/q")
		for _, id := range []string{"x/1", "z", "x/1", "a", "x/1"} {
			w.must(q.Put(w.ctx, []byte(id), id))
		}
		held := takeItem(w, q.queue, "x/1")
		w.shows(results(q.Remove(w.ctx, "x/1")), "[2 <nil>]")
		w.must(held.Release(w.ctx))
		w.shows(drain(w, q.queue), "x/1 z a")
	})
}

func TestQueueReadsBatchesAndSkipsRubbish(t *testing.T) {
	calm(t, func(w *world) {
		w.store("/q/foreign", "")
		w.store("/q/queue-0000000000", "rubbish")
		w.store("/q/queue-0000000001", "\x00\x01\x00\x01\x01\x00\x00\x00\x01a\x01\x00\x00\x00\x01b\x02")
		w.store("/q/queue-0000000002", "\x00\x01\x00\x01\x02")
		w.store("/q/queue-0000000003", string(encodeItems([]byte("c"))))
		q := NewQueue(w.admin, "/q")
		_, err := q.Take(w.ctx)
		w.failsWith(err, ErrMalformed)
		w.shows(drain(w, q.queue), "a b c")
		w.shows(w.dump("/q"), "[foreign= queue-0000000000=rubbish]")
		w.shows(w.dump("/q-locks"), "[]")
	})
}

func TestQueueReportsAnotherLayout(t *testing.T) {
	layouts := map[string][]Option{
		"WithLayout(Curator)":                   nil,
		"WithLayout(Kazoo) and no WithLockPath": {WithLayout(Kazoo)},
		"WithLayout(Kazoo) and WithLockPath":    {WithLayout(Kazoo), WithLockPath("/claims")},
	}
	for advice, producer := range layouts {
		for name, consumer := range layouts {
			if name == advice {
				continue
			}
			calm(t, func(w *world) {
				waiting, ended := NewQueue(w.admin, "/q", consumer...), make(chan error, 1)
				w.processes.Go(func() {
					_, err := waiting.Take(w.within(3 * auditInterval))
					ended <- err
				})
				w.settle()
				right := NewQueue(w.admin, "/q", producer...)
				w.must(right.Put(w.ctx, []byte("job")))
				_, err := NewQueue(w.admin, "/q", consumer...).TryTake(w.ctx)
				for _, err := range []error{err, <-ended} {
					if !errors.Is(err, ErrMalformed) || !strings.HasSuffix(err.Error(), advice) {
						w.t.Errorf("a consumer with %s, a producer with %s: %v", name, advice, err)
					}
				}
				_, err = waiting.Take(w.within(3 * auditInterval))
				w.failsWith(err, context.DeadlineExceeded)
				w.shows(drain(w, right.queue), "job")
				_, err = waiting.Take(w.within(3 * auditInterval))
				w.failsWith(err, context.DeadlineExceeded)
				w.must(right.Put(w.ctx, []byte("a later job")))
				_, err = waiting.Take(w.within(3 * auditInterval))
				w.failsWith(err, ErrMalformed)
			})
		}
	}
}

func TestQueueTakesNoOtherChildForAStray(t *testing.T) {
	for _, layout := range []Layout{Curator, Kazoo} {
		calm(t, func(w *world) {
			w.store("/q/entry-points", "")
			if layout == Kazoo {
				w.must(NewQueue(w.admin, "/q/queue-dead", WithLayout(Kazoo)).Put(w.ctx, nil))
			} else {
				w.must(NewQueue(w.admin, "/q/entries").Put(w.ctx, nil))
			}
			_, err := NewQueue(w.admin, "/q", WithLayout(layout)).TryTake(w.ctx)
			w.failsWith(err, ErrEmpty)
		})
	}
}

// A queue of kazoo's layout need not be able to list its own znode.
func TestQueueWorksWithoutAListOfItsZnode(t *testing.T) {
	calm(t, func(w *world) {
		_, err := w.admin.Create(w.ctx, "/closed", nil, adminOnly, 0)
		w.must(err)
		for i := range 50 {
			w.store(fmt.Sprintf("/large/%0100d", i), "")
		}
		c := w.server.Connect(zk.WithMaxReply(4096))
		for _, path := range []string{"/closed", "/large"} {
			_, err := NewQueue(c, path, WithLayout(Kazoo)).TryTake(w.ctx)
			w.failsWith(err, ErrEmpty)
		}
	})
}

func TestQueueRefusals(t *testing.T) {
	calm(t, func(w *world) {
		c, kazoo := w.admin, WithLayout(Kazoo)
		w.failsWith(NewPriorityQueue(c, "/q", kazoo).Put(w.ctx, nil, 1000), zk.ErrBadArguments)
		w.failsWith(NewIDQueue(c, "/q", kazoo).Put(w.ctx, nil, "id"), errors.ErrUnsupported)
		w.failsWith(NewQueue(c, "q").Put(w.ctx, nil), zk.ErrBadArguments)
		w.failsWith(NewQueue(c, "/q", WithLockPath("/q")).Put(w.ctx, nil), zk.ErrBadArguments)
		w.failsWith(NewQueue(c, "/closed", WithACL(zk.ReadACL)).Put(w.ctx, nil), zk.ErrNoAuth)
		if err := NewQueue(c, "/q").Put(w.ctx, make([]byte, 1<<20)); err == nil || !strings.Contains(err.Error(), "jute.maxbuffer") {
			w.t.Errorf("a huge item: %v", err)
		}
		_, err := NewQueue(c, "/q").Take(w.within(5 * time.Second))
		w.failsWith(err, context.DeadlineExceeded)
		w.failsWith(c.CheckWatches(w.ctx, "/q", zk.WatchAny), zk.ErrNoWatcher)
	})
}

func FuzzStoredData(f *testing.F) {
	for _, seed := range []string{string(encodeItems([]byte("a"), nil)), "-258", curatorInstance} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if items, ok := decodeItems(data); ok && !bytes.Equal(encodeItems(items...), data) {
			t.Errorf("the items %q encode differently", items)
		}
		for _, format := range []numberFormat{binary64, binary32, decimal} {
			n, _ := format.decode(data)
			encoded, _ := format.encode(n)
			if again, err := format.decode(encoded); again != n || err != nil {
				t.Errorf("%d returns as %d, %v", n, again, err)
			}
		}
		if in, ok := decodeInstance(data); ok {
			encoded, _ := encodeInstance(in, dynamicService)
			if again, _ := decodeInstance(encoded); again.ID != in.ID || again.URISpec != in.URISpec {
				t.Errorf("%+v returns as %+v", in, again)
			}
		}
	})
}
