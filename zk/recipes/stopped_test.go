// SPDX-License-Identifier: Apache-2.0

//go:build unix

package recipes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"testing"
	"time"

	"paddock/internal/test/servertest/process"
	"paddock/internal/test/testutil"
	"paddock/zk"
	"paddock/zktest"
)

// Virtual time cannot stop the timers of one client, so this test stops a real process. That
// process uses every recipe, and stays stopped until its session has expired.
func TestTimedStoppedProcess(t *testing.T) {
	testutil.Timed(t)
	const variable = "RECIPES_HOLDER_OF"
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	w := &world{t: t, ctx: ctx}
	if addr := os.Getenv(variable); addr != "" {
		beStopped(w, addr)
		return
	}
	server := zktest.Start(t)
	c, item := server.Connect(), []byte("item")
	w.admin = c
	w.store("/config/limit", "1")
	w.must(errors.Join(NewQueue(c, "/plain").Put(ctx, item), NewPriorityQueue(c, "/priority").Put(ctx, item, 1),
		NewDelayQueue(c, "/delay").Put(ctx, item, time.Now()), NewIDQueue(c, "/id").Put(ctx, item, "a"), NewBarrier(c, "/barrier").Set(ctx)))

	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), variable+"="+server.Addr())
	input, err := cmd.StdinPipe()
	w.must(err)
	log := t.TempDir() + "/log"
	child, err := process.StartLogged(cmd, log)
	w.must(err)
	defer func() {
		child.Kill()
		text, _ := os.ReadFile(log)
		t.Logf("the child's output:\n%s", text)
	}()
	step := NewDoubleBarrier(c, "/step", 2)
	w.must(step.Enter(ctx)) // the child enters when it holds everything

	child.Signal(syscall.SIGSTOP)
	holds, _ := holdAll(w, NewWriteLock(c, "/shared"))
	for i, h := range holds {
		if old, err := NewCounter(c, fmt.Sprint("/fence", i)).Get(ctx); old == 0 || h.Fence() <= old {
			t.Errorf("the fencing number %d follows %d (%v)", h.Fence(), old, err)
		}
	}
	w.must(step.Leave(ctx))
	w.shows(results(w.dump("/group"), w.dump("/services/web")), "[[] []]")
	w.shows(results(NewIDGenerator(c, "/ids", 10).Next(ctx)), "[11 <nil>]")
	w.store("/config/limit", "2")
	fmt.Fprintln(input)
	child.Signal(syscall.SIGCONT)
	w.shows(child.Wait(t), "0")
}

// holdAll takes one of everything that has a holder.
func holdAll(w *world, shared *Lock) (holds []*Hold, items []*Item) {
	c := w.admin
	for _, l := range []acquirer{NewLock(c, "/lock"), shared, NewMultiLock(c, []string{"/a", "/b"}), NewSemaphore(c, "/semaphore", 1)} {
		holds = append(holds, w.acquire(l))
	}
	latch := NewLeaderLatch(c, "/leader") // it runs a LeaderSelector
	w.t.Cleanup(latch.Close)
	leader, err := latch.Await(w.ctx)
	w.must(err)
	for _, q := range []*queue{NewQueue(c, "/plain").queue, NewPriorityQueue(c, "/priority").queue,
		NewDelayQueue(c, "/delay").queue, NewIDQueue(c, "/id").queue} {
		items = append(items, takeItem(w, q, "item"))
	}
	return append(holds, leader), items
}

// beStopped is the child process. A line of input means that it was stopped and continues.
func beStopped(w *world, addr string) {
	conn := NewConnector(func(ctx context.Context) (*zk.Client, error) {
		return zk.Connect(ctx, addr, zk.WithSessionTimeout(sessionTimeout))
	})
	defer conn.Close()
	c := w.current(conn)
	w.admin = c
	holds, items := holdAll(w, NewReadLock(c, "/shared"))
	for i, h := range holds {
		w.must(NewCounter(c, fmt.Sprint("/fence", i)).Set(w.ctx, h.Fence()))
	}
	view := watchAll(w, conn)
	ids := NewIDGenerator(c, "/ids", 10)
	w.shows(results(ids.Next(w.ctx)), "[1 <nil>]")
	failures, added := make(chan error, 2), int64(0)
	go func() { failures <- NewBarrier(c, "/barrier").Wait(w.ctx) }()
	go func() {
		for counter := NewCounter(c, "/counter"); ; added++ { // it updates a Value
			if _, err := counter.Add(w.ctx, 1); err != nil {
				failures <- err
				return
			}
		}
	}()
	go NewDoubleBarrier(c, "/step", 2).Enter(w.ctx) // the stop may come before it returns
	fmt.Scanln()

	// The znodes went with the session. The leases had ended before, and nobody has broken a lock.
	for _, h := range holds {
		w.failsWith(context.Cause(h.Context()), zk.ErrLeaseExpired)
	}
	for _, it := range items {
		w.failsWith(context.Cause(it.Context()), zk.ErrLeaseExpired)
		w.shows(it.Ack(w.ctx) != nil, "true")
	}
	w.failsWith(<-failures, zk.ErrSessionExpired)
	w.failsWith(<-failures, zk.ErrSessionExpired)
	w.shows(results(ids.Next(w.ctx)), "[2 <nil>]")
	w.admin = w.current(conn)
	if n, err := NewCounter(w.admin, "/counter").Get(w.ctx); err != nil || n < added || n > added+1 {
		w.t.Errorf("the counter is %d (%v) after %d confirmed additions", n, err, added)
	}
	w.converges(func() any { return len(w.dump("/group")) + len(w.dump("/services/web")) }, "2")
	w.converges(view, "[2 2 1 1]")
}

// watchAll starts the recipes that outlast a session, and returns what they show.
func watchAll(w *world, conn *Connector) (view func() any) {
	registry := NewRegistry(conn, "/services")
	_, err := registry.Register(w.ctx, Instance{Name: "web"})
	w.must(err)
	provider, err := registry.Provider(w.ctx, "web", nil)
	w.must(err)
	_, err = JoinGroup(w.ctx, conn, "/group", Member{ID: "child"})
	w.must(err)
	group, err := WatchGroup(w.ctx, conn, "/group", nil)
	w.must(err)
	tree, err := WatchTree(w.ctx, conn, "/config", nil)
	w.must(err)
	config, err := WatchConfig(w.ctx, conn, "/config/limit", func(b []byte) (int, error) { return strconv.Atoi(string(b)) }, nil)
	w.must(err)
	return func() any {
		limit, _ := tree.Get("/config/limit")
		return results(string(limit.Data), config.Get(), len(group.Members()), len(provider.Instances()))
	}
}
