// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"

	"paddock/internal/ops/progress"
	"paddock/internal/sys/memlimit"
)

// followMemory would stop virtual time, so a test replaces it.
var followMemory = memlimit.Follow

// A plan may have as many znodes as a server, so Go's default of as much garbage again would double the memory.
const (
	planGCPercent = 25
	minGarbage    = 16 << 20 // bytes; spares a small plan constant collections
)

// A garbageLimit bounds the heap while a plan is written. Writes produce garbage faster than Go collects it
// concurrently beside a large plan, and the runtime then exceeds its own limits. So the writes wait for a collection.
type garbageLimit struct {
	progress.Reporter // it is told of each transaction

	mu    sync.Mutex
	limit uint64 // 0 until beforeWrites
}

// limitGarbage also tunes the collector for the planning, unless GOGC is set.
func limitGarbage(ctx context.Context, line progress.Reporter) *garbageLimit {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(planGCPercent)
	}
	go followMemory(ctx)
	return &garbageLimit{Reporter: progress.Or(line)}
}

// beforeWrites measures the plan, and sets the limit.
func (g *garbageLimit) beforeWrites() {
	if os.Getenv("GOGC") != "" {
		return
	}
	runtime.GC()
	debug.SetGCPercent(100) // Add collects long before that
	g.mu.Lock()
	defer g.mu.Unlock()
	plan := heapBytes()
	g.limit = plan + max(plan*planGCPercent/100, minGarbage)
}

func (g *garbageLimit) Add(n int64) {
	g.Reporter.Add(n)
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.limit > 0 && heapBytes() > g.limit {
		runtime.GC()
	}
}

func heapBytes() uint64 {
	sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
