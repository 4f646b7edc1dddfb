// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"paddock/zk"
	"paddock/zktest"
)

const readWrite = zk.PermRead | zk.PermWrite

// limitChildren moves the admin to a server that allows n children of the new znode at path.
func (w *world) limitChildren(path string, n int) {
	w.admin = zktest.Start(w.t, zktest.WithoutSockets(), zktest.WithSetting("enforceQuota", "true")).Connect()
	w.store(path, "")
	w.store("/zookeeper/quota"+path+"/zookeeper_limits", fmt.Sprint("count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=", n+1))
	w.store("/zookeeper/quota"+path+"/zookeeper_stats", "count=1,bytes=0")
}

func TestCounterNeedsNoRoomForReceipts(t *testing.T) {
	for name, prepare := range map[string]func(*world){
		"rw":  func(w *world) { w.restrict("/n", allowing(readWrite)) },
		"crw": func(w *world) { w.restrict("/n", allowing(readWrite|zk.PermCreate)) },
		"ephemeral": func(w *world) {
			w.erase("/n")
			_, err := w.admin.Create(w.ctx, "/n", nil, zk.OpenACL, zk.Ephemeral)
			w.must(err)
		},
		"quota": func(w *world) { w.limitChildren("/n", 0) },
	} {
		t.Run(name, func(t *testing.T) {
			calm(t, func(w *world) {
				w.store("/n", "")
				prepare(w)
				counter, before := NewCounter(w.admin, "/n"), writes(w.t, w.admin)
				for i := range 20 {
					w.shows(results(counter.Add(w.ctx, 1)), fmt.Sprint(results(i+1, nil)))
				}
				w.shows(results(writes(w.t, w.admin)-before, w.dump("/n")), "[21 []]")
			})
		})
	}
}

// A write without a receipt may fail after a lost reply, but is never repeated.
func TestWritesWithoutReceiptsUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		for _, path := range []string{"/n", "/q", "/q-locks"} {
			w.store(path, "")
		}
		w.restrict("/n", allowing(readWrite))
		w.restrict("/q-locks", allowing(zk.PermRead|zk.PermCreate))
		check := func(err error, applied int) {
			if applied > 1 || err == nil && applied == 0 || err != nil && !sessionOver(err) && !errors.Is(err, ErrUnknownOutcome) {
				w.t.Errorf("a write was applied %d times: %v", applied, err)
			}
		}
		_, err := NewCounter(w.connect(), "/n").Add(w.ctx, 1)
		n, _ := NewCounter(w.admin, "/n").Get(w.ctx)
		check(err, int(n))
		err = NewQueue(w.connect(), "/q").Put(w.ctx, nil)
		check(err, len(w.dump("/q")))
		w.shows(w.dump("/q-locks"), "[]")
	})
}

func TestBarrierNeedsNoRoomForReceipts(t *testing.T) {
	calm(t, func(w *world) {
		w.store("/dir", "")
		w.restrict("/dir", allowing(zk.PermRead|zk.PermCreate|zk.PermAdmin))
		w.must(NewBarrier(w.admin, "/dir/b").Set(w.ctx))
		w.shows(w.dump("/dir"), "[b=]")
		w.restrict("/dir", allowing(zk.PermRead|zk.PermDelete))
		w.must(NewBarrier(w.admin, "/dir/b").Remove(w.ctx))
		w.shows(w.dump("/dir"), "[]")
	})
}

func TestCachesHideBookkeeping(t *testing.T) {
	calm(t, func(w *world) {
		w.server.SlowDisk(5 * time.Millisecond) // so that the cache can read a receipt
		own := "/app/receipt-" + Curator.uuid()
		w.store(own, "")
		seen := map[string]bool{}
		cache, err := WatchTree(w.ctx, w.connector(), "/app", func(ch Change) { seen[ch.Path] = true })
		w.must(err)
		for _, layout := range []Layout{Curator, Kazoo} {
			w.must(NewValue(w.admin, "/app/v", WithLayout(layout)).Set(w.ctx, nil))
			_, err = NewQueue(w.admin, "/app/q", WithLayout(layout), WithLockPath("/app/v")).Take(w.within(time.Second))
			w.failsWith(err, context.DeadlineExceeded)
		}
		cache.Close()
		w.shows(seen, fmt.Sprint(map[string]bool{"/app": true, own: true, "/app/v": true}))
	})
}

func TestValueAndBarrierOnAReadOnlyServer(t *testing.T) {
	calm(t, func(w *world) {
		e := zktest.Ensemble(w.t, 3, zktest.WithoutSockets(), zktest.WithSetting("readonlymode.enabled", "true"))
		c := e.Server(1).Connect()
		w.must(errors.Join(NewCounter(c, "/n").Set(w.ctx, 7), NewBarrier(c, "/set").Set(w.ctx), c.Close()))
		e.Server(2).Kill()
		e.Server(3).Kill()
		time.Sleep(20 * time.Second)
		c = e.Server(1).Connect(zk.WithReadOnly())
		w.shows(results(NewCounter(c, "/n").Get(w.ctx)), "[7 <nil>]")
		w.must(NewBarrier(c, "/unset").Wait(w.ctx))
		w.failsWith(NewBarrier(c, "/set").Wait(w.within(time.Minute)), context.DeadlineExceeded)
		_, err := NewCounter(c, "/n").CompareAndSwap(w.within(time.Minute), 8, 9) // a stale value must not decide
		w.failsWith(err, zk.ErrNotReadOnly)
	})
}
