// SPDX-License-Identifier: Apache-2.0

// Package memlimit keeps the process within the memory of its machine, and within the limits of its
// container, its cgroups and its address space (ulimit -v).
//
// Go's collector knows only its own heap, and the znodes are outside it (internal/data/tree). So
// the package keeps the heap's limit at the process's limit minus the memory used outside the
// heap. GOMEMLIMIT can only lower that limit.
package memlimit

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// window is the time between two readings of the limits and the memory in use.
const window = time.Second

// limit is a memory limit that the system imposes.
type limit struct {
	bytes int64 // math.MaxInt64: none
	// outside is how much of it the process uses outside Go's heap.
	outside int64
}

// initialHeapLimit is GOMEMLIMIT as Go has read it, or math.MaxInt64. Many charts set that variable to nine tenths
// of the container. If it replaced the limit of Follow, garbage would take the memory of the znodes.
var initialHeapLimit = debug.SetMemoryLimit(-1)

// Bytes returns how much memory the process may use, or math.MaxInt64 without a limit.
func Bytes() int64 {
	least := initialHeapLimit
	for _, l := range limits() {
		least = min(least, l.bytes)
	}
	return least
}

// Available returns how many more bytes the machine and the process's cgroups can give, after what
// all processes use. It returns math.MaxInt64 except on Linux.
func Available() int64 { return available() }

// Machine returns the size of the machine's memory, or 0 if it is unknown.
func Machine() int64 { return machineOnce() }

var machineOnce = sync.OnceValue(machine)

// Physical returns the resident memory at which the process would be killed: the limit of its cgroups, or the
// machine's memory if that is less. It returns 0 if both are unknown. GOMEMLIMIT does not count, since it
// is only about the heap.
func Physical() int64 {
	kills, _ := groupLimits()
	return known(min(kills, machineOrAny()))
}

// High returns the memory.high of the process's cgroups, or 0. Above it, the kernel slows the process.
func High() int64 {
	_, slows := groupLimits()
	return known(slows)
}

func known(bytes int64) int64 {
	if bytes == math.MaxInt64 {
		return 0
	}
	return bytes
}

func machineOrAny() int64 { return cmp.Or(Machine(), math.MaxInt64) }

// unhindered returns the lower of Physical and High, which garbage should not reach.
func unhindered() int64 {
	kills, slows := groupLimits()
	return min(kills, slows, machineOrAny())
}

// tookStep is how much the memory outside the heap may grow before Follow looks again.
const tookStep = 2 << 20

var (
	took  atomic.Int64
	grown = make(chan struct{}, 1)
)

// Took reports n more bytes outside the heap. A tree can grow by all the memory within one window, while
// the heap's limit would still leave that memory to garbage.
func Took(n int64) {
	if took.Add(n) < tookStep {
		return
	}
	took.Store(0)
	select {
	case grown <- struct{}{}:
	default:
	}
}

// Follow adjusts the collector's memory limit periodically, until ctx is done.
func Follow(ctx context.Context) {
	tick := time.NewTicker(window)
	defer tick.Stop()
	for {
		debug.SetMemoryLimit(min(heap(limits()), initialHeapLimit))
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-grown:
		}
	}
}

// heap returns the limit for Go's heap. A tenth of each limit stays free, for growth until
// the next reading and for other kernel memory. The heap always gets an
// eighth: with less the collector would run constantly and gain nothing.
func heap(limits []limit) int64 {
	least := int64(math.MaxInt64)
	for _, l := range limits {
		if l.bytes < math.MaxInt64 {
			least = min(least, max(l.bytes-l.bytes/10-l.outside, l.bytes/8))
		}
	}
	return least
}

// readTable reads lines of a name and a number. A missing file is empty.
func readTable(file string) map[string]int64 {
	text, _ := os.ReadFile(file)
	table := map[string]int64{}
	for line := range strings.Lines(string(text)) {
		var name string
		var n int64
		if _, err := fmt.Sscan(line, &name, &n); err == nil {
			table[name] = n
		}
	}
	return table
}
