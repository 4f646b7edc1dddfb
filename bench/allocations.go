// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"zkbench/internal/load"
)

// Names of the metrics of allocations.
const (
	allocatedBytes   = "allocated bytes"
	allocatedObjects = "allocations"
)

// allocations measures what all servers together allocate for a pipelined write. These figures scatter
// much less than CPU time, so they reveal smaller regressions.
func allocations(writes int) scenario {
	spec := load.Spec{Workload: "write", InFlight: 16, Ops: writes}.WithDefaults()
	run := func(s *system, _ time.Duration) ([]metric, error) {
		if err := s.prepare(spec); err != nil {
			return nil, err
		}
		start, err := s.allocated()
		if err != nil {
			return nil, err
		}
		if _, err := runLoad(s.addrs(), s.pids(), spec); err != nil {
			return nil, err
		}
		end, err := s.allocated()
		return []metric{
			{allocatedBytes, "B/write", (end.bytes - start.bytes) / float64(writes), false},
			{allocatedObjects, "objects/write", (end.objects - start.objects) / float64(writes), false},
		}, err
	}
	return scenario{"allocations of write 50×16", zooKeeper | needsProfile, run}
}

// heapTotals is what has been allocated since the servers started.
type heapTotals struct{ bytes, objects float64 }

// memStats matches the runtime's counters at the end of a heap profile in text form.
var memStats = regexp.MustCompile(`(?s)\n# TotalAlloc = (\d+)\n.*\n# Mallocs = (\d+)\n`)

// allocated sums the counters of all servers. The result is NaN unless they are paddock servers.
func (s *system) allocated() (total heapTotals, err error) {
	for _, srv := range s.servers {
		if !strings.Contains(ask(srv.addr(false), "srvr"), "-paddock-") {
			return heapTotals{math.NaN(), math.NaN()}, nil
		}
		addr := srv.at(srv.adminPort())
		response := ask(addr, "GET /debug/pprof/heap?debug=1 HTTP/1.0\r\nHost: "+addr+"\r\n\r\n")
		match := memStats.FindStringSubmatch(response)
		if match == nil {
			return total, errors.New("the admin server returned no heap profile")
		}
		bytes, _ := strconv.ParseFloat(match[1], 64) // the pattern matches only digits
		objects, _ := strconv.ParseFloat(match[2], 64)
		total.bytes += bytes
		total.objects += objects
	}
	return total, nil
}
