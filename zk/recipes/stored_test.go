// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"encoding/json"
	"os"
	"testing"
	"time"
)

// storedRoots are the subtrees of the samples in compat/stored/recipes.
var storedRoots = map[string]Layout{"/curator": Curator, "/kazoo": Kazoo}

// load creates the znodes of a sample. All are persistent, as if their owners were still connected.
func (w *world) load(sample string) {
	text, err := os.ReadFile("../../compat/stored/recipes/" + sample)
	w.must(err)
	var znodes []struct {
		Path string
		Data []byte
	}
	w.must(json.Unmarshal(text, &znodes))
	for _, z := range znodes {
		w.store(z.Path, string(z.Data))
	}
}

// drain returns the data of all available items, in the queue's order.
func (w *world) drain(tryTake func(context.Context) (*Item, error)) (all []string) {
	for {
		item, err := tryTake(w.ctx)
		if err != nil {
			w.failsWith(err, ErrEmpty)
			return all
		}
		all = append(all, string(item.Data))
		w.must(item.Ack(w.ctx))
	}
}

func TestStoredQueuesAndValues(t *testing.T) {
	calm(t, func(w *world) {
		w.load("znodes.json")
		c := w.connect()
		for root, l := range storedRoots {
			layout := WithLayout(l)
			q := NewQueue(c, root+"/queue", layout, WithLockPath(root+"/claims"))
			w.shows(w.drain(q.TryTake), "[first second]")
			w.shows(results(q.Len(w.ctx)), "[1 <nil>]") // another consumer has claimed it
			w.shows(w.drain(NewPriorityQueue(c, root+"/priority", layout).TryTake), "[first second]")
			w.shows(results(NewCounter(c, root+"/counter", layout).Get(w.ctx)), "[42 <nil>]")
			value, err := NewValue(c, root+"/value", layout).Get(w.ctx)
			w.shows(results(string(value), err), "[value <nil>]")
		}
		w.shows(w.drain(NewDelayQueue(c, "/curator/delay").TryTake), "[first second]")
		w.shows(w.drain(NewIDQueue(c, "/curator/ids").TryTake), "[first second]")
		w.shows(results(NewCounter32(c, "/curator/counter32").Get(w.ctx)), "[32 <nil>]")
	})
}

func TestStoredHolders(t *testing.T) {
	calm(t, func(w *world) {
		w.load("znodes.json")
		c := w.connect()
		for root, l := range storedRoots {
			layout := WithLayout(l)
			for _, try := range []func(context.Context) (*Hold, error){
				NewLock(c, root+"/lock", layout).TryAcquire,
				NewWriteLock(c, root+"/read", layout).TryAcquire,
				NewReadLock(c, root+"/write", layout).TryAcquire,
				NewSemaphore(c, root+"/semaphore", 1, layout).TryAcquire,
			} {
				_, err := try(w.ctx)
				w.failsWith(err, ErrBusy)
			}
			_, err := NewLeaderLatch(c, root+"/latch", layout).Await(w.within(time.Minute))
			w.failsWith(err, context.DeadlineExceeded)
			w.failsWith(NewBarrier(c, root+"/barrier", layout).Wait(w.within(time.Minute)), context.DeadlineExceeded)
		}
	})
}

func TestStoredMembers(t *testing.T) {
	calm(t, func(w *world) {
		w.load("znodes.json")
		conn := w.connector()
		for root, l := range storedRoots {
			g, err := WatchGroup(w.ctx, conn, root+"/group", nil, WithLayout(l))
			w.must(err)
			members := g.Members()
			g.Close()
			if len(members) != 1 || members[0].ID != "old" {
				t.Errorf("the members in %s are %v", root, members)
			}
		}
		instances, err := NewRegistry(conn, "/curator/registry").Instances(w.ctx, "shop")
		w.must(err)
		if len(instances) != 1 || instances[0].ID != "old" || instances[0].HostPort() != "host:80" {
			t.Errorf("the instances are %v", instances)
		}
	})
}

// A consumer lines up behind a stored waiter, and removes it once it has let an item wait.
func TestStoredWaiters(t *testing.T) {
	calm(t, func(w *world) {
		w.load("waiters.json")
		for root, l := range storedRoots {
			q := NewQueue(w.connect(), root+"/queue", WithLayout(l), WithLockPath(root+"/claims"))
			put := make(chan error, 1)
			time.AfterFunc(time.Second, func() { put <- q.Put(w.ctx, []byte("job")) })
			item, err := q.Take(w.within(time.Minute))
			w.must(err)
			w.must(<-put)
			w.must(item.Ack(w.ctx))
			w.lists(root+"/claims", "[]")
		}
	})
}
