// SPDX-License-Identifier: Apache-2.0

// Package memlimit keeps the process within the memory that it is given: by a
// container, by any cgroup around it, or by an address space limit (ulimit -v).
//
// Go's collector knows its own heap only. The znodes lie outside of it
// (internal/tree), so what the heap may take is the limit less what is taken
// outside, and follows that. GOMEMLIMIT in the environment wins.
package memlimit

import (
	"context"
	"math"
	"os"
	"runtime/debug"
	"time"
)

// window is how often the limits and what is taken outside of the heap are looked at.
const window = time.Second

// limit is one that is set from outside.
type limit struct {
	bytes int64 // math.MaxInt64: none
	// outside is how much of it the process takes outside of Go's heap.
	outside int64
}

// Bytes returns how much memory the process may use, or math.MaxInt64 without a limit.
func Bytes() int64 {
	if setByEnv() {
		return debug.SetMemoryLimit(-1)
	}
	least := int64(math.MaxInt64)
	for _, l := range limits() {
		least = min(least, l.bytes)
	}
	return least
}

// Follow keeps the collector's limit to what the limits around the process leave it,
// until ctx ends.
func Follow(ctx context.Context) {
	if setByEnv() {
		return
	}
	tick := time.NewTicker(window)
	defer tick.Stop()
	for {
		debug.SetMemoryLimit(heap(limits()))
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// setByEnv reports whether the collector's limit was set by the process's environment.
func setByEnv() bool { return os.Getenv("GOMEMLIMIT") != "" }

// heap is what the heap may take. A tenth of a limit stays free, for what is taken
// until the next look and for what the system needs for the process, such as the
// buffers of sockets. An eighth is the heap's in any case: with less the collector
// would run all the time and could not help either.
func heap(limits []limit) int64 {
	least := int64(math.MaxInt64)
	for _, l := range limits {
		if l.bytes < math.MaxInt64 {
			least = min(least, max(l.bytes-l.bytes/10-l.outside, l.bytes/8))
		}
	}
	return least
}
