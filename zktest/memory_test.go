// SPDX-License-Identifier: Apache-2.0

package zktest

import (
	"runtime"
	"testing"
)

// With the tree outside the heap, this test ends the process with a segmentation fault.
func TestLateReader(t *testing.T) {
	s := Start(t)
	_, err := s.Connect().Set(t.Context(), "/", []byte("data"), -1)
	s.must(err)
	tree := s.inner.Local().Tree()
	s.Kill()
	runtime.GC()
	v := tree.View(0)
	defer v.Close()
	if got := string(v.Data(v.Find("/"))); got != "data" {
		t.Errorf("got %q", got)
	}
}

type withoutTempDir struct{ testing.TB }

func (withoutTempDir) TempDir() string { panic("a server in memory makes a directory") }

// Fault tests start thousands of servers.
func TestStartIsCheap(t *testing.T) {
	const runs = 20
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for range runs {
		Start(withoutTempDir{t}, WithoutSockets())
	}
	runtime.ReadMemStats(&after)
	if each := (after.TotalAlloc - before.TotalAlloc) / runs; each > 1<<20 {
		t.Errorf("a start allocates %d bytes", each)
	}
}
