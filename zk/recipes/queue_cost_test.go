// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"paddock/proto"
	"paddock/zk"
	"paddock/zktest"
)

// maxWrites is what a job or an addition may cost in any crowd.
const maxWrites = 10

// writes returns the number of transactions so far, including the refused ones.
func writes(tb testing.TB, c *zk.Client) int64 {
	if _, _, err := c.Exists(tb.Context(), "/"); err != nil {
		tb.Fatal(err)
	}
	return int64(c.LastZxid())
}

// A crowd is the consumers of /q.
type crowd struct {
	w    *world
	ctx  context.Context
	done chan string
}

func newCrowd(w *world) *crowd {
	ctx, cancel := context.WithCancel(w.ctx)
	w.t.Cleanup(cancel)
	w.server.SlowDisk(2 * time.Millisecond) // so that claims overlap
	return &crowd{w, ctx, make(chan string, 1000)}
}

// add starts a consumer that acknowledges what take returns, and lets it join the line.
func (cr *crowd) add(take func(context.Context) (*Item, error)) {
	cr.w.processes.Go(func() {
		for cr.ctx.Err() == nil {
			item, err := take(cr.ctx)
			if sessionOver(err) {
				return
			}
			if err == nil && item.Ack(cr.ctx) == nil {
				cr.done <- string(item.Data)
			}
		}
	})
	time.Sleep(20 * time.Millisecond)
}

// costs puts rounds of jobs, and checks the writes for each job and how long a round takes.
func (cr *crowd) costs(q *queue, rounds, jobs int, wait time.Duration) {
	w := cr.w
	w.t.Helper()
	for round := range rounds {
		before, start := writes(w.t, w.admin), time.Now()
		for range jobs {
			w.processes.Go(func() { w.must(putAny(w.ctx, q, []byte("job"))) })
		}
		for range jobs {
			select {
			case <-cr.done:
			case <-w.ctx.Done():
				w.t.Fatal("a job was not done")
			}
		}
		took := time.Since(start)
		time.Sleep(3 * time.Second)
		if n := (writes(w.t, w.admin) - before) / int64(jobs); n > maxWrites || took > wait {
			w.t.Errorf("round %d: %d writes for a job, in %v; want at most %d in %v", round, n, took, maxWrites, wait)
		}
	}
}

// queueKinds are all queues in all layouts.
var queueKinds = map[string]func(*zk.Client) *queue{
	"plain":    func(c *zk.Client) *queue { return NewQueue(c, "/q").queue },
	"priority": func(c *zk.Client) *queue { return NewPriorityQueue(c, "/q").queue },
	"delay":    func(c *zk.Client) *queue { return NewDelayQueue(c, "/q").queue },
	"id":       func(c *zk.Client) *queue { return NewIDQueue(c, "/q").queue },
	"kazoo":    func(c *zk.Client) *queue { return NewQueue(c, "/q", WithLayout(Kazoo)).queue },
}

func eachQueue(t *testing.T, scenario func(w *world, open func(*zk.Client) *queue)) {
	for name, open := range queueKinds {
		t.Run(name, func(t *testing.T) { calm(t, func(w *world) { scenario(w, open) }) })
	}
}

func TestJobCostsFewWritesWithIdleConsumers(t *testing.T) {
	eachQueue(t, func(w *world, open func(*zk.Client) *queue) {
		cr, q := newCrowd(w), open(w.admin)
		w.must(q.ensureDir(w.ctx, q.path))
		size := 20
		if q.kind == plainQueue {
			size = 100
		}
		for range size {
			cr.add(open(w.server.Connect()).Take)
		}
		cr.costs(q, 3, 1, patience)
		cr.costs(q, 1, 20, time.Second)
	})
}

func TestLinePassesConsumersThatDoNotAct(t *testing.T) {
	pause := func(w *world, c *zk.Client) { w.stop(c, 3*time.Second) }
	crash := func(_ *world, c *zk.Client) { c.Detach() }
	for name, tc := range map[string]struct {
		size, absent int
		how          func(*world, *zk.Client)
		wait         time.Duration
	}{
		"one is paused":    {100, 1, pause, 2 * patience},
		"one is slow":      {20, 1, func(w *world, c *zk.Client) { w.stop(c, patience) }, 2 * patience},
		"one is gone":      {20, 1, crash, 2 * patience},
		"half are paused":  {40, 20, pause, 2 * time.Second},
		"all but one gone": {100, 99, crash, 3 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			calm(t, func(w *world) {
				cr, q := newCrowd(w), NewQueue(w.admin, "/q").queue
				w.must(q.ensureDir(w.ctx, q.path))
				var clients []*zk.Client
				for i := range tc.size {
					var c *zk.Client
					if i < tc.absent {
						c = w.connectFor(40 * time.Second)
					} else {
						c = w.server.Connect()
					}
					cr.add(NewQueue(c, "/q").Take)
					clients = append(clients, c)
				}
				for _, c := range clients[:tc.absent] {
					tc.how(w, c)
				}
				cr.costs(q, 1, 1, tc.wait)
				cr.costs(q, 2, 1, patience)
			})
		})
	}
}

func TestPassedConsumersReturnOneByOne(t *testing.T) {
	calm(t, func(w *world) {
		cr, q := newCrowd(w), NewQueue(w.admin, "/q")
		var paused []*zk.Client
		for i := range 20 {
			paused = append(paused, w.connect())
			cr.add(NewQueue(paused[i], "/q").Take)
		}
		w.processes.Go(func() { w.must(takeItem(w, NewQueue(w.admin, "/q").queue, "first").Ack(w.ctx)) })
		w.settle()
		for _, c := range paused {
			w.stop(c, 2*time.Second)
		}
		w.must(q.Put(w.ctx, []byte("first")))
		time.Sleep(3 * time.Second)
		w.shows(w.dump("/q-locks"), "[]")
		cr.costs(q.queue, 2, 1, 2*patience)
		cr.costs(q.queue, 1, 20, 2*time.Second)
	})
}

func TestLineMakesRoomForAClaim(t *testing.T) {
	calm(t, func(w *world) {
		w.limitChildren("/q-locks", 2)
		cr, q := newCrowd(w), NewQueue(w.admin, "/q").queue
		for range 3 {
			cr.add(func(ctx context.Context) (*Item, error) {
				item, err := NewQueue(w.admin, "/q").Take(ctx)
				if errors.Is(err, zk.ErrQuotaExceeded) {
					w.t.Error(err)
				}
				return item, err
			})
		}
		for _, job := range []string{"a", "b", "c"} {
			w.must(putAny(w.ctx, q, []byte(job)))
			w.shows(<-cr.done, job)
			w.settle()
		}
	})
}

func TestSlowEnsembleStartsNoRace(t *testing.T) {
	calm(t, func(w *world) {
		e := w.patientEnsemble()
		w.admin = e.Connect()
		cr, q := newCrowd(w), NewQueue(w.admin, "/q").queue
		w.must(q.ensureDir(w.ctx, q.path))
		for range 30 {
			cr.add(NewQueue(e.Connect(), "/q").Take)
		}
		for _, s := range e.Servers() {
			s.SlowDisk(700 * time.Millisecond)
		}
		cr.costs(q, 2, 1, time.Minute)
	})
}

// Curator, kazoo and earlier versions of this package claim without looking at the line.
func TestLineBesideAConsumerThatIgnoresIt(t *testing.T) {
	calm(t, func(w *world) {
		cr, q, c := newCrowd(w), NewQueue(w.admin, "/q"), w.server.Connect()
		w.must(q.ensureDir(w.ctx, q.path))
		for range 20 {
			cr.add(NewQueue(w.server.Connect(), "/q").Take)
		}
		cr.add(func(ctx context.Context) (*Item, error) {
			names, _, watch, err := c.ChildrenWatch(ctx, "/q")
			if err == nil && await(ctx, watch) == nil && len(names) == 0 {
				return NewQueue(c, "/q").TryTake(ctx)
			}
			return nil, ErrEmpty
		})
		cr.costs(q.queue, 5, 1, patience)
	})
}

func TestConsumerThatPollsKeepsItsPlace(t *testing.T) {
	calm(t, func(w *world) {
		q := NewQueue(w.server.Connect(), "/q")
		poll := func() {
			_, err := q.Take(w.within(100 * time.Millisecond))
			w.failsWith(err, context.DeadlineExceeded)
			time.Sleep(10 * time.Millisecond)
		}
		poll()
		before := writes(w.t, w.admin)
		for range 20 {
			poll()
		}
		w.shows(writes(w.t, w.admin)-before, "0")
		w.lists("/q-locks", "[]")
		time.Sleep(backlogLife + time.Second)
		w.failsWith(q.c.CheckWatches(w.ctx, "/q", zk.WatchAny), zk.ErrNoWatcher)
	})
}

func TestBusyQueueIsNotListedForEachItem(t *testing.T) {
	eachQueue(t, func(w *world, open func(*zk.Client) *queue) {
		producer := open(w.admin)
		var lists atomic.Int32
		consumer := open(w.server.Connect(zk.WithHooks(zk.Hooks{Call: func(_ context.Context, op proto.OpCode, path string) func(zk.CallInfo) {
			if path == producer.path && (op == proto.OpGetChildren || op == proto.OpGetChildren2) {
				lists.Add(1)
			}
			return nil
		}})))
		for i := range 150 {
			w.must(putAny(w.ctx, producer, fmt.Append(nil, i)))
			time.Sleep(time.Second)
			if i >= 50 { // another consumer takes every second item
				w.must(takeItem(w, []*queue{consumer, producer}[i%2], fmt.Sprint(i-50)).Ack(w.ctx))
			}
		}
		w.shows(lists.Load(), "2")
	})
}

// addTogether lets each client add n times, and returns the writes for each addition.
func addTogether(tb testing.TB, clients []*zk.Client, n int) float64 {
	before := writes(tb, clients[0])
	failures := make([]error, len(clients))
	var running sync.WaitGroup
	for i, c := range clients {
		running.Go(func() {
			for range n {
				_, err := NewCounter(c, "/n").Add(tb.Context(), 1)
				failures[i] = errors.Join(failures[i], err)
			}
		})
	}
	if running.Wait(); errors.Join(failures...) != nil {
		tb.Fatal(errors.Join(failures...))
	}
	return float64(writes(tb, clients[0])-before) / float64(n*len(clients))
}

func connectMany(s *zktest.Server, n int) (clients []*zk.Client) {
	for range n {
		clients = append(clients, s.Connect())
	}
	return clients
}

func TestAddCostsFewWritesWithBusyClients(t *testing.T) {
	calm(t, func(w *world) {
		w.server.SlowDisk(2 * time.Millisecond)
		clients := connectMany(w.server, 100)
		for _, adds := range []int{1, 5} {
			if n := addTogether(w.t, clients, adds); n > maxWrites {
				w.t.Errorf("each of %d additions of a client costs %.1f writes", adds, n)
			}
		}
		w.shows(results(NewCounter(w.admin, "/n").Get(w.ctx)), "[600 <nil>]")
	})
}

// BenchmarkCrowd counts the transactions of a server whose disk takes 2 ms.
func BenchmarkCrowd(b *testing.B) {
	for _, size := range []int{10, 100} {
		start := func(b *testing.B) []*zk.Client {
			s := zktest.Start(b, zktest.WithSetting("maxClientCnxns", "0"))
			s.SlowDisk(2 * time.Millisecond)
			return connectMany(s, size)
		}
		b.Run(fmt.Sprint("counter/", size), func(b *testing.B) {
			b.ReportMetric(addTogether(b, start(b), (b.N+size-1)/size), "writes/op")
		})
		b.Run(fmt.Sprint("idle/", size), func(b *testing.B) { benchmarkJobs(b, start(b), 1) })
		b.Run(fmt.Sprint("busy/", size), func(b *testing.B) { benchmarkJobs(b, start(b), b.N) })
	}
}

// benchmarkJobs keeps up to window jobs in a queue, which each client consumes.
func benchmarkJobs(b *testing.B, clients []*zk.Client, window int) {
	ctx, cancel := context.WithCancel(b.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	slots, c := make(chan struct{}, window), clients[0]
	for _, c := range clients {
		running.Go(func() {
			NewQueue(c, "/q").Consume(ctx, func(ctx context.Context, it *Item) error {
				defer func() { <-slots }()
				return it.Ack(ctx)
			}, func(err error) { b.Error(err) })
		})
	}
	for line := []string{}; len(line) < len(clients); time.Sleep(10 * time.Millisecond) {
		line, _ = c.Children(ctx, "/q-locks")
	}
	q, before := NewQueue(c, "/q"), writes(b, c)
	b.ResetTimer()
	for range b.N {
		slots <- struct{}{}
		running.Go(func() {
			if err := q.Put(context.WithoutCancel(ctx), nil); err != nil {
				b.Error(err)
				<-slots
			}
		})
	}
	for range window {
		slots <- struct{}{}
	}
	b.ReportMetric(float64(writes(b, c)-before)/float64(b.N), "writes/op")
}
