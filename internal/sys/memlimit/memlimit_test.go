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

// GOMEMLIMIT wins, whatever the limits around the process say.
func TestOwnLimit(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "3GiB") // which Go read before
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(3 << 30))
	Follow(context.Background()) // has nothing to do
	if b, set := Bytes(), debug.SetMemoryLimit(-1); b != 3<<30 || set != 3<<30 {
		t.Errorf("%d bytes and %d for the collector, want 3 GiB", b, set)
	}
}
