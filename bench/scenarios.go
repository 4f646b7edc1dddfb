// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"zkbench/internal/load"
	"zkbench/internal/meter"
)

// A scenario is one thing to measure. Its loads last for d.
type scenario struct {
	name  string
	kinds kind // of the systems that can run it
	run   func(s *system, d time.Duration) ([]metric, error)
}

// A metric is one figure of one run of a scenario.
type metric struct {
	name, unit string
	value      float64
	headline   bool // it has a row in the tables of FIGURES.md
}

// Names of metrics that the reports treat specially.
const (
	throughput = "throughput"
	serverCPU  = "server CPU"
	toolCPU    = "CPU time of " // a prefix
	p99        = "p99"
	otherCores = "other programs"
)

func milliseconds(d time.Duration) float64 { return d.Seconds() * 1e3 }

// loadMetrics returns the figures of a load. Its headline is the throughput, or at a
// fixed rate the median latency.
func loadMetrics(r meter.Result, fixedRate bool) []metric {
	metrics := []metric{
		{throughput, "ops/s", r.PerSecond, !fixedRate},
		{serverCPU, "µs/op", r.CPU, false},
		{"median", "ms", r.Latency.P50 / 1e3, fixedRate},
		{p99, "ms", r.Latency.P99 / 1e3, false},
		{otherCores, "cores", r.Window.Other + r.Window.Steal, false},
	}
	if fixedRate {
		metrics = append(metrics, metric{"p99.9", "ms", r.Latency.P999 / 1e3, false}, metric{"max", "ms", r.Latency.Max / 1e3, false})
	}
	if r.Lateness > 0 {
		metrics = append(metrics, metric{"generator lateness p99", "ms", r.Lateness / 1e3, false})
	}
	return metrics
}

func measureLoad(s *system, addrs []string, spec load.Spec, d time.Duration) ([]metric, error) {
	spec.Warmup, spec.Duration = d/5, d
	if spec.Rate > 0 {
		spec.Duration *= 2 // the tail needs samples
	}
	r, err := s.load(addrs, spec)
	return loadMetrics(r, spec.Rate > 0), err
}

// onAll spreads the connections of a load over all servers.
func onAll(name string, spec load.Spec) scenario {
	kinds := zooKeeper | echo | echoC
	switch spec.Workload {
	case "clickhouse", "raftkeeper", "clickhouse-keeper":
		kinds &^= echoC // its replies have fixed forms
	}
	if workloads[spec.Workload].etcd {
		kinds |= etcd
	}
	return scenario{name, kinds, func(s *system, d time.Duration) ([]metric, error) {
		return measureLoad(s, s.addrs(), spec, d)
	}}
}

// onSome spreads them over the servers that pick returns.
func onSome(name string, pick func(addrs []string, leader int) []string, spec load.Spec) scenario {
	return scenario{name, zooKeeper | echo | etcd, func(s *system, d time.Duration) ([]metric, error) {
		leader, err := s.leader()
		if err != nil {
			return nil, err
		}
		return measureLoad(s, pick(s.addrs(), leader), spec, d)
	}}
}

func theLeader(addrs []string, leader int) []string { return addrs[leader : leader+1] }
func followers(addrs []string, leader int) []string { return slices.Delete(addrs, leader, leader+1) }

// amongSiblings creates and deletes below a znode that has n other children.
func amongSiblings(n int) scenario {
	spec := load.Spec{Workload: "createdelete", InFlight: 4, Dir: fmt.Sprint("/zkb/dir", n)}.WithDefaults()
	return scenario{"create+delete among " + grouped(n) + " siblings", zooKeeper, func(s *system, d time.Duration) ([]metric, error) {
		if err := s.prepare(spec); err != nil {
			return nil, err
		}
		if err := fill(s.addrs()[0], fillSiblings, spec, n); err != nil {
			return nil, err
		}
		return measureLoad(s, s.addrs(), spec, d)
	}}
}

// besideWatches measures the memory of n watches, and writes to other znodes meanwhile.
func besideWatches(n int) scenario {
	// Another size selects other keys. There are twice as many as a connection's share,
	// so that a fast connection watches none of them twice.
	spec := load.Spec{Workload: "watch", Conns: 50, InFlight: 10, Size: 101, Keys: max(1000, n/25), Ops: n}.WithDefaults()
	return scenario{"write beside " + grouped(n) + " watches", zooKeeper, func(s *system, d time.Duration) ([]metric, error) {
		if err := s.prepare(spec); err != nil {
			return nil, err
		}
		before := meter.RSS(s.pids()...)
		watchers := newGenerator(workloads[spec.Workload], spec)
		defer watchers.close()
		if _, err := watchers.run(s.addrs(), nil); err != nil {
			return nil, err
		}
		memory := metric{"memory growth", "B/watch", (meter.RSS(s.pids()...) - before) / float64(n), false}
		// The watchers send no pings meanwhile.
		metrics, err := measureLoad(s, s.addrs(), load.Spec{Workload: "write", InFlight: 4}, min(d, sessionTimeout/2))
		return append(metrics, memory), err
	}}
}

// fanOut measures the time from sending a write until each of n watchers has its event.
func fanOut(n int) scenario {
	const writes = 10
	spec := load.Spec{Workload: "write", Keys: 1}.WithDefaults()
	return scenario{grouped(n) + " watchers of one znode", zooKeeper, func(s *system, _ time.Duration) ([]metric, error) {
		if err := s.prepare(spec); err != nil {
			return nil, err
		}
		l := newLoop()
		defer l.close()
		if err := l.connect(s.addrs(), n+1); err != nil {
			return nil, err
		}
		expected := 0 // replies and events
		l.onEvent = func(*conn) { expected-- }
		l.onReply = func(*conn, request, code, []byte) { expected-- }
		complete := func() bool { return expected == 0 }
		path, writer, pids := []byte(spec.Key(0)), l.conns[n], s.pids()
		took, cpu := meter.NewHistogram(), 0.0
		for i := range writes + 1 {
			for _, c := range l.conns[:n] {
				c.out = c.out.read(c.track(opGetData, l.now), opGetData, path, true)
				c.flush()
			}
			expected = n
			l.await(complete)
			writer.out = writer.out.set(writer.track(opSetData, l.now), path, load.Value(spec.Size))
			sample, sent := meter.Start(pids), clock()
			writer.flush()
			expected = n + 1
			if err := l.await(complete); err != nil {
				return nil, err
			}
			if i > 0 { // the first write warms up
				took.Add(l.now - sent)
				cpu += sample.Stop().Server
			}
		}
		return []metric{
			{"all notified", "ms", took.Quantiles().P50 / 1e3, true},
			{serverCPU, "µs/event", cpu * 1e6 / float64(n*writes), false},
		}, nil
	}}
}

// churn has 32 clients open and close sessions. The latency is that of opening one.
var churn = scenario{"open+close a session 32×1", zooKeeper | echo, func(s *system, d time.Duration) ([]metric, error) {
	return measureSessions(s, d, func(*conn) {})
}}

// writeOnce is like churn, but each session writes once, so each needs a line in the client logs.
var writeOnce = scenario{"one write per session", zooKeeper, func(s *system, d time.Duration) ([]metric, error) {
	if err := prepare(s.addrs()[0], load.Spec{Workload: "createdelete", Dir: "/zkb/once"}); err != nil {
		return nil, err
	}
	path, value := []byte("/zkb/once"), make([]byte, 100)
	return measureSessions(s, d, func(c *conn) { c.out = c.out.set(c.track(opSetData, c.loop.now), path, value) })
}}

// measureSessions opens and closes sessions. use queues the requests of each. An operation is a whole session.
func measureSessions(s *system, d time.Duration, use func(*conn)) ([]metric, error) {
	l := newLoop()
	defer l.close()
	latency, closed, clients := meter.NewHistogram(), 0, 32
	l.onSession = func(c *conn) {
		latency.Add(l.now - c.dialed)
		use(c)
		c.closeSession()
	}
	onClose := func(c *conn) {
		closed++
		c.dial()
	}
	l.onReply = func(c *conn, r request, err code, _ []byte) {
		if r.op == opClose {
			onClose(c)
		} else if err != 0 {
			c.fail(err)
		}
	}
	pids := s.pids()
	for i := range clients {
		l.add(s.addrs()[i%len(s.servers)])
	}
	l.runUntil(clock() + d/3)
	latency, closed = meter.NewHistogram(), 0
	sample := meter.Start(pids)
	l.runUntil(clock() + d)
	l.await(func() bool { return closed > clients }) // a stall may outlast a short window
	r, err := sample.Stop().Result(closed, latency)
	l.fail(err)
	onClose = func(*conn) { clients-- }
	return loadMetrics(r, false), l.await(func() bool { return clients == 0 })
}

// idleSessions measures n sessions that send a ping every three seconds.
func idleSessions(n int) scenario {
	return scenario{grouped(n) + " idle sessions", zooKeeper | needsProfile, func(s *system, d time.Duration) ([]metric, error) {
		l := newLoop()
		defer l.close()
		l.timeout = 9 * time.Second
		pids := s.pids()
		before, err := s.liveMemory()
		if err != nil {
			return nil, err
		}
		l.connect(s.addrs(), n)
		for i, c := range l.conns { // spread the pings evenly
			c.lastSent = l.now - l.timeout/3*time.Duration(i)/time.Duration(n)
		}
		l.runUntil(clock() + d/2)
		sample := meter.Start(pids)
		l.runUntil(clock() + 2*d)
		w := sample.Stop()
		var after float64
		var measured atomic.Bool
		go func() { // the loop goes on, because the sessions must not expire during a slow collection
			after, err = s.liveMemory()
			measured.Store(true)
		}()
		if err := l.await(measured.Load); err != nil {
			return nil, err
		}
		return []metric{
			{"live memory", "KiB/session", (after - before) / 1024 / float64(n), true},
			{"idle CPU", "ms/s", w.Server * 1e3 / w.Seconds, false},
		}, err
	}}
}
