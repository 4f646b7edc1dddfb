// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"testing"
	"time"
)

func TestEndOfAPurgedItemKeepsItsNamesake(t *testing.T) {
	ends := map[string]func(*Item, context.Context) error{"Ack": (*Item).Ack, "Requeue": (*Item).Requeue}
	for name, end := range ends {
		t.Run(name, func(t *testing.T) {
			calm(t, func(w *world) {
				producer, consumer := NewQueue(w.admin, "/q"), NewQueue(w.connect(), "/q")
				w.must(producer.Put(w.ctx, []byte("old")))
				old, err := consumer.Take(w.ctx)
				w.must(err)
				w.must(w.admin.DeleteAll(w.ctx, "/q"))
				w.must(producer.Put(w.ctx, []byte("new")))
				w.failsWith(end(old, w.ctx), ErrLost)
				next, err := consumer.Take(w.within(time.Minute))
				w.must(err)
				w.shows(string(next.Data), "new")
				w.must(next.Ack(w.ctx))
				w.shows(w.dump("/q"), "[]")
			})
		})
	}
}

func TestUpdateSeesARecreatedZnode(t *testing.T) {
	calm(t, func(w *world) {
		w.store("/d/v", "old")
		w.must(NewValue(w.connect(), "/d/v").Update(w.ctx, func(old []byte) ([]byte, error) {
			if string(old) == "old" {
				w.erase("/d/v")
				w.store("/d/v", "new")
			}
			return append(old, '+'), nil
		}))
		w.shows(w.dump("/d"), "[v=new+]")
	})
}

func TestRepeatedWriteSeesARecreatedZnode(t *testing.T) {
	calm(t, func(w *world) {
		w.store("/d/v", "old")
		w.must(NewValue(w.connect(), "/d/v").update(w.ctx, false, func(old []byte) ([]byte, error) {
			if string(old) == "old" {
				w.erase("/d/v")
				w.store("/d/v", "new")
				w.mu.Lock()
				w.faults = map[int]fault{w.messages: cutBefore} // the write
				w.mu.Unlock()
			}
			return append(old, '+'), nil
		}))
		w.shows(w.dump("/d"), "[v=new+]")
	})
}
