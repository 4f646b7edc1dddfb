// SPDX-License-Identifier: Apache-2.0

package memlimit

import (
	"context"
	"math"
	"runtime/debug"
	"testing"
)

// What the heap may take, in MiB.
func TestHeap(t *testing.T) {
	const none = math.MaxInt64 >> 20
	for _, tc := range []struct {
		name   string
		limits [][2]int64 // and what is taken outside of the heap
		want   int64
	}{
		{"no limit", nil, none},
		{"none is set", [][2]int64{{none, 100}}, none},
		{"a tenth stays free", [][2]int64{{1000, 0}}, 900},
		{"less what is outside", [][2]int64{{1000, 300}}, 600},
		{"an eighth in any case", [][2]int64{{1000, 850}}, 125},
		{"the tighter one counts", [][2]int64{{1000, 300}, {4000, 3500}}, 500},
		{"one is set", [][2]int64{{none, 300}, {1000, 500}}, 400},
	} {
		var limits []limit
		for _, l := range tc.limits {
			bytes := l[0] << 20
			if l[0] == none {
				bytes = math.MaxInt64
			}
			limits = append(limits, limit{bytes, l[1] << 20})
		}
		if got := heap(limits) >> 20; got != tc.want {
			t.Errorf("%s: %d MiB, want %d", tc.name, got, tc.want)
		}
	}
}

// setGOMEMLIMIT acts as if the process had started with that limit.
func setGOMEMLIMIT(t *testing.T, bytes int64) {
	initial, current := initialHeapLimit, debug.SetMemoryLimit(bytes)
	initialHeapLimit = bytes
	t.Cleanup(func() {
		initialHeapLimit = initial
		debug.SetMemoryLimit(current)
	})
}

// followOnce returns the collector's limit after one step of Follow.
func followOnce(t *testing.T) int64 {
	once, cancel := context.WithCancel(t.Context())
	cancel()
	Follow(once)
	return debug.SetMemoryLimit(-1)
}

func TestGOMEMLIMITOnlyLowers(t *testing.T) {
	memory := Physical()
	if memory == 0 {
		t.Skip("the machine's memory is unknown")
	}
	setGOMEMLIMIT(t, memory/16)
	if got := followOnce(t); got != memory/16 || Bytes() != got {
		t.Errorf("the collector has %d bytes and the process %d, want %d", got, Bytes(), memory/16)
	}
	setGOMEMLIMIT(t, 2*memory)
	if got := followOnce(t); got >= memory || Bytes() > memory {
		t.Errorf("the collector has %d bytes and the process %d, of a memory of %d", got, Bytes(), memory)
	}
}
