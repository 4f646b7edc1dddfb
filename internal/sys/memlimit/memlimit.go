// SPDX-License-Identifier: Apache-2.0

// Package memlimit keeps the process within the memory limits of its container, its cgroups
// and its address space (ulimit -v).
//
// Go's collector knows only its own heap, and the znodes are outside it (internal/data/tree). So
// the package keeps the heap's limit at the process's limit minus the memory used outside the
// heap. GOMEMLIMIT in the environment wins.
package memlimit

import (
	"context"
	"fmt"
	"math"
	"os"
	"runtime/debug"
	"strings"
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

// Available returns how many more bytes the machine and the process's cgroups can give, after what
// all processes use. It returns math.MaxInt64 except on Linux.
func Available() int64 { return available() }

// Machine returns the size of the machine's memory, or 0 if it is unknown.
func Machine() int64 { return readTable("/proc/meminfo")["MemTotal:"] << 10 }

// Follow adjusts the collector's memory limit periodically, until ctx is done.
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

// heap returns the limit for Go's heap. A tenth of each limit stays free, for growth until
// the next reading and for kernel memory such as socket buffers. The heap always gets an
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
