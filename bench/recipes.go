// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"path"
	"time"

	"zkbench/internal/load"
	"zkbench/internal/meter"
)

// lockHandOff has n sessions compete for a lock, which each releases at once. The latency runs from
// the holder's release request until the next session knows that it holds the lock.
func lockHandOff(n int) scenario {
	spec := load.Spec{Workload: "lock", Conns: n, Dir: "/zkb/lock"}
	return recipe(fmt.Sprintf("lock hand-off among %d", n), spec, runLock)
}

// sharedState rewrites a znode as soon as all n watchers have read its previous value. An operation
// is one watcher's read, and its latency counts from the write request.
func sharedState(size, n int) scenario {
	spec := load.Spec{Workload: "state", Conns: n, Keys: 1, Size: size}
	return recipe(fmt.Sprintf("%d kB znode, %s watchers", size/1000, grouped(n)), spec, runState)
}

// recipe returns a scenario whose clients react to watch events. The generator for etcd has its own version of run.
func recipe(name string, spec load.Spec, run func(addrs []string, pids []int, spec load.Spec) (meter.Result, error)) scenario {
	return scenario{name, zooKeeper | etcd, func(s *system, d time.Duration) ([]metric, error) {
		spec := spec.WithDefaults()
		spec.Warmup, spec.Duration = d/5, d
		if s.kind == etcd {
			r, err := s.etcdLoad(s.addrs(), spec)
			return loadMetrics(r, false), err
		}
		r, err := run(s.addrs(), s.pids(), spec)
		return loadMetrics(r, false), err
	}}
}

// runLock follows the usual recipe: create a sequential znode, and watch its predecessor until there is none.
func runLock(addrs []string, pids []int, spec load.Spec) (meter.Result, error) {
	err := prepare(addrs[0], spec)
	if err != nil {
		return meter.Result{}, err
	}
	l := newLoop()
	defer l.close()
	err = l.connect(addrs, spec.Conns)
	if err != nil {
		return meter.Result{}, err
	}
	var (
		names    = make([]string, spec.Conns) // of each session's znode
		holder   string
		released = clock()
		latency  meter.Histogram
	)
	child := func(name string) []byte { return []byte(spec.Dir + "/" + name) }
	enqueue := func(c *conn) {
		c.out = c.out.create(c.track(opCreate, l.now), child("lock-"), nil, ephemeralSequential)
	}
	list := func(c *conn) {
		c.out = c.out.read(c.track(opGetChildren, l.now), opGetChildren, []byte(spec.Dir), false)
	}
	tryLock := func(c *conn, children []byte) {
		name := names[c.index]
		if ahead := predecessor(children, name); ahead != "" {
			c.out = c.out.read(c.track(opGetData, l.now), opGetData, child(ahead), true)
			return
		}
		if name <= holder {
			l.fail(fmt.Errorf("%s acquired the lock after %s", name, holder))
		}
		latency.Add(l.now - released)
		holder, released = name, l.now
		c.out = c.out.delete(c.track(opDelete, l.now), child(name))
	}
	l.onEvent = list
	l.onReply = func(c *conn, r request, err code, body []byte) {
		switch {
		case r.op == opGetData && err == errNoNode:
			list(c)
		case err != 0:
			l.fail(fmt.Errorf("operation %d: %w", r.op, err))
		case r.op == opCreate:
			names[c.index] = path.Base(string(getBytes(body)))
			list(c)
		case r.op == opGetChildren:
			tryLock(c, body)
		case r.op == opDelete:
			enqueue(c)
		}
	}
	for _, c := range l.conns {
		enqueue(c)
		c.flush()
	}
	return meter.Repeat(pids, spec.Warmup, spec.Duration, func(h meter.Histogram) error {
		latency = h
		previous := holder
		return l.await(func() bool { return holder != previous })
	})
}

// predecessor returns the greatest name below name in a getChildren response, or "".
func predecessor(children []byte, name string) (ahead string) {
	rest := children[4:]
	for range getInt(children) {
		child := string(getBytes(rest))
		rest = rest[4+len(child):]
		if child < name {
			ahead = max(ahead, child)
		}
	}
	return ahead
}

// runState fails unless every watcher reads every value.
func runState(addrs []string, pids []int, spec load.Spec) (meter.Result, error) {
	spec.Workload = "read" // so that prepare creates the key
	err := prepare(addrs[0], spec)
	if err != nil {
		return meter.Result{}, err
	}
	l := newLoop()
	defer l.close()
	err = l.connect(addrs, spec.Conns+1)
	if err != nil {
		return meter.Result{}, err
	}
	key, value := []byte(spec.Key(0)), load.Value(spec.Size)
	watchers, writer := l.conns[:spec.Conns], l.conns[spec.Conns]
	watch := func(c *conn) { c.out = c.out.read(c.track(opGetData, l.now), opGetData, key, true) }
	for _, c := range watchers {
		watch(c)
		c.flush()
	}
	pending := len(watchers) // responses
	complete := func() bool { return pending == 0 }
	l.onEvent = watch
	l.onReply = func(*conn, request, code, []byte) { pending-- }
	l.await(complete)
	return meter.Repeat(pids, spec.Warmup, spec.Duration, func(latency meter.Histogram) error {
		value[0]++
		sent := clock()
		l.onReply = func(c *conn, r request, err code, body []byte) {
			pending--
			switch {
			case err != 0:
				l.fail(fmt.Errorf("operation %d: %w", r.op, err))
			case c == writer:
			case len(getBytes(body)) != len(value) || getBytes(body)[0] != value[0]:
				l.fail(fmt.Errorf("watcher %d did not read the new value", c.index))
			default:
				latency.Add(l.now - sent)
			}
		}
		pending = len(watchers) + 1
		writer.out = writer.out.set(writer.track(opSetData, l.now), key, value)
		writer.flush()
		return l.await(complete)
	})
}
