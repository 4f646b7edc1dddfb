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
