// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"slices"
	"sync"
	"time"

	"zkbench/internal/load"
)

const (
	writeInterval = 50 * time.Millisecond
	shortTimeout  = 4 * time.Second // the least that a tickTime of 2000 allows
	idlePerServer = 2
)

// witnesses are the clients of some servers during a fault. Each server has a writer, and
// idle sessions with a short timeout that may move among these servers. etcd has only writers.
type witnesses struct {
	ctx     context.Context
	writers []*writer
	idle    []*keeper
}

// A testimony is what witnesses have seen.
type testimony struct {
	latencies []float64 // of the writes that succeeded, in seconds
	failed    int       // writes
	sessions  int
	troubles  // of these sessions
}

// summon returns when writes flow through each of servers.
func summon(s *system, servers []*server) (_ *witnesses, err error) {
	w := &witnesses{ctx: s.ctx}
	defer func() {
		if err != nil {
			w.dismiss()
		}
	}()
	var addrs []string
	for _, srv := range servers {
		addrs = append(addrs, srv.addr(false))
	}
	for i, addr := range addrs {
		writer, err := startWriter(s, addr)
		if err != nil {
			return nil, err
		}
		w.writers = append(w.writers, writer)
		if s.kind == etcd {
			continue
		}
		for range idlePerServer {
			k, err := keep(s.ctx, slices.Concat(addrs[i:], addrs[:i]), shortTimeout, time.Second)
			if err != nil {
				return nil, err
			}
			w.idle = append(w.idle, k)
		}
	}
	return w, w.awaitService()
}

// awaitService waits until a new write has succeeded through each server, and each session has a server.
func (w *witnesses) awaitService() error {
	now := clock()
	return await(w.ctx, "writes and sessions", func() bool {
		return !slices.ContainsFunc(w.writers, func(w *writer) bool { return !w.wroteAfter(now) }) &&
			!slices.ContainsFunc(w.idle, func(k *keeper) bool { return !k.connected() })
	})
}

// pause returns the longest time without a successful write through one server, from since to now.
func (w *witnesses) pause(since time.Duration) (longest time.Duration) {
	for _, writer := range w.writers {
		longest = max(longest, writer.pause(since))
	}
	return longest
}

// dismiss waits for the writes that are under way, and ends the sessions.
func (w *witnesses) dismiss() (t testimony) {
	for _, writer := range w.writers {
		writer.cancel()
	}
	for _, k := range w.idle {
		t.add(testimony{sessions: 1, troubles: k.close()})
	}
	for _, writer := range w.writers {
		writer.running.Wait()
		t.failed += writer.failed
		for _, write := range writer.succeeded {
			t.latencies = append(t.latencies, (write.answered - write.sent).Seconds())
		}
	}
	return t
}

func (t *testimony) add(more testimony) {
	t.latencies = append(t.latencies, more.latencies...)
	t.failed += more.failed
	t.sessions += more.sessions
	t.lost += more.lost
	t.disconnected += more.disconnected
}

// A writer begins a small write through one server at each writeInterval, whatever has
// become of the earlier ones. A write that is due without a connection fails.
type writer struct {
	cancel  context.CancelFunc
	running sync.WaitGroup // the writer and its writes

	mu        sync.Mutex
	succeeded []success // in the order of the answers
	failed    int
}

type success struct{ sent, answered time.Duration }

func startWriter(s *system, addr string) (*writer, error) {
	send := func(done func(error)) { go func() { done(etcdPut(s.ctx, addr)) }() }
	finish := func() {}
	if s.kind != etcd {
		spec := load.Spec{Workload: "write", Keys: 1, Size: 1}.WithDefaults()
		if err := prepare(addr, spec); err != nil {
			return nil, err
		}
		k, err := keep(s.ctx, []string{addr}, sessionTimeout, writeInterval)
		if err != nil {
			return nil, err
		}
		set := func(xid int32) buffer { return buffer{}.set(xid, []byte(spec.Key(0)), []byte("x")) }
		send, finish = func(done func(error)) { k.submit(set, done) }, func() { k.close() }
	}
	ctx, cancel := context.WithCancel(s.ctx)
	w := &writer{cancel: cancel}
	w.running.Go(func() {
		defer finish()
		for sleep(ctx, writeInterval) {
			sent := clock()
			w.running.Add(1)
			send(func(err error) { w.record(sent, err) })
		}
	})
	return w, nil
}

func (w *writer) record(sent time.Duration, err error) {
	defer w.running.Done()
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil {
		w.failed++
		return
	}
	w.succeeded = append(w.succeeded, success{sent, clock()})
}

func (w *writer) wroteAfter(t time.Duration) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.succeeded, func(write success) bool { return write.sent > t })
}

func (w *writer) pause(since time.Duration) (longest time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, write := range w.succeeded {
		longest, since = max(longest, write.answered-since), max(since, write.answered)
	}
	return max(longest, clock()-since)
}
