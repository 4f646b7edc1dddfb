// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"zkbench/internal/load"
	"zkbench/internal/meter"
)

const mib = 1 << 20

// startup measures a server that starts on an empty directory.
var startup = scenario{"empty directory", zooKeeper | etcd, func(s *system, _ time.Duration) ([]metric, error) {
	defer s.stop()
	if err := s.start(1); err != nil {
		return nil, err
	}
	return []metric{
		{"start to first read", "ms", milliseconds(s.servers[0].startup), true},
		{"memory", "MiB", meter.RSS(s.pids()...) / mib, true},
	}, nil
}}

// recovery fills a server with n znodes, kills it and starts it again.
func recovery(n int) scenario {
	spec := load.Spec{Workload: "read", Keys: n}.WithDefaults()
	return scenario{grouped(n) + " znodes", zooKeeper | etcd, func(s *system, d time.Duration) ([]metric, error) {
		defer s.stop()
		if err := s.start(1); err != nil {
			return nil, err
		}
		began := clock()
		if err := s.prepare(spec); err != nil {
			return nil, err
		}
		took := clock() - began
		time.Sleep(3 * d) // a snapshot in progress may finish
		srv, memory := s.servers[0], meter.RSS(s.pids()...)
		srv.kill()
		disk, err := srv.diskUsage()
		if err != nil {
			return nil, err
		}
		err = srv.restart(spec.Key(n - 1))
		return []metric{
			{"fill", "znodes/s", float64(n) / took.Seconds(), false},
			{"memory", "MiB", memory / mib, true},
			{"disk", "MiB", disk / mib, true},
			{"restart after kill -9", "ms", milliseconds(srv.startup), true},
			{"memory after the restart", "MiB", meter.RSS(s.pids()...) / mib, false},
		}, err
	}}
}

// failover kills the leader while six clients write among n znodes, and starts it again.
func failover(n int) scenario {
	const writers = 6
	spec := load.Spec{Workload: "write", Keys: n}.WithDefaults()
	return scenario{"leader killed, " + grouped(n) + " znodes", zooKeeper, func(s *system, d time.Duration) ([]metric, error) {
		if err := s.prepare(spec); err != nil {
			return nil, err
		}
		i, err := s.leader()
		if err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(s.ctx, d+patience)
		defer cancel()
		var dead atomic.Bool
		var wg sync.WaitGroup
		back := make([]time.Duration, writers)
		for w := range writers {
			write := buffer{}.set(1, []byte(spec.Key(w)), load.Value(spec.Size))
			wg.Go(func() { back[w] = writeAcross(ctx, s.addrs(), w, write, &dead) })
		}
		time.Sleep(d)
		leader, killed := s.servers[i], clock()
		leader.kill()
		dead.Store(true)
		wg.Wait()
		if slices.Contains(back, 0) {
			return nil, errors.New("a client could not write after the leader was killed")
		}
		err = leader.restart(spec.Key(0))
		return []metric{
			{"first write", "ms", milliseconds(slices.Min(back) - killed), true},
			{"all clients write", "ms", milliseconds(slices.Max(back) - killed), false},
			{"its restart", "ms", milliseconds(leader.startup), true},
		}, err
	}}
}

// writeAcross repeats a write, and resumes its session on the next server after each
// failure. It returns the time at which a write succeeded that was sent after dead was
// set, or 0 if ctx ends first.
func writeAcross(ctx context.Context, addrs []string, next int, write buffer, dead *atomic.Bool) time.Duration {
	var s session
	for ; ctx.Err() == nil; time.Sleep(2 * time.Millisecond) {
		c, err := dial(addrs[next%len(addrs)], s, 2*time.Second)
		next++
		if err == errRefused {
			s = session{}
		}
		if err != nil {
			continue
		}
		s = c.session
		for counts := dead.Load(); c.call(write) == nil; counts = dead.Load() {
			if counts {
				at := clock()
				c.close()
				return at
			}
		}
		c.conn.Close()
	}
	return 0
}
