// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paddock/zktest"
)

// Slow disks keep writes in flight, so that each leader leaves some undecided.
func TestWritesHappenOnceAcrossLeaders(t *testing.T) {
	calm(t, func(w *world) {
		e := zktest.Ensemble(w.t, 3, zktest.WithoutSockets())
		for _, s := range e.Servers() {
			s.SlowDisk(50 * time.Millisecond)
		}
		var done atomic.Bool
		var items []string
		var sum int
		q, counter := NewQueue(e.Connect(), "/q"), NewCounter(e.Connect(), "/n")
		w.processes.Go(func() {
			for i := 0; !done.Load(); i++ {
				items = append(items, strconv.Itoa(i))
				w.must(q.Put(w.ctx, []byte(items[i])))
			}
		})
		w.processes.Go(func() {
			for ; !done.Load(); sum++ {
				_, err := counter.Add(w.ctx, 1)
				w.must(err)
			}
		})
		for i := range 16 {
			leader := e.Leader()
			time.Sleep(time.Duration(1000+17*i) * time.Millisecond)
			e.Drop(q.c.SessionID())
			e.Drop(counter.value.c.SessionID())
			leader.Kill()
			leader.Restart()
		}
		done.Store(true)
		w.wait()
		w.shows(results(counter.Get(w.ctx)), fmt.Sprint(results(sum, nil)))
		w.shows(drain(w, q.queue), strings.Join(items, " "))
	})
}
