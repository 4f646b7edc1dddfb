// SPDX-License-Identifier: Apache-2.0

package space

import (
	"fmt"
	"strings"
	"testing"

	"paddock/internal/ops/znodes/subtree"
	"paddock/zk"
)

func TestMap(t *testing.T) {
	m := NewMap(2, 1)
	add := func(path string, bytes int32) {
		m.Add(&subtree.Node{Path: path, Depth: strings.Count(strings.TrimSuffix(path, "/"), "/"), Stat: zk.Stat{DataLength: bytes}})
	}
	want := func(text string) {
		t.Helper()
		if got := fmt.Sprint(m.Area()); got != text {
			t.Errorf("got %s, want %s", got, text)
		}
	}
	add("/", 1)
	want("{{/ 1 1 0} [] 0}")
	add("/crowd", 0)
	add("/crowd/a", 0)
	want("{{/ 1 3 0} [{{/crowd 0 2 0} [] 0}] 0}")
	add("/crowd/a/b", 0)
	for i := range 100 {
		add(fmt.Sprint("/n", i), int32(i%50+i/99*100))
		m.Area() // must not change the result
	}
	want("{{/ 2551 104 0} [{{/n99 149 1 0} [] 0} {{/crowd 0 3 0} [] 0}] 99}")
	if kept := len(m.areas[1].Children); kept > 9 {
		t.Errorf("it keeps %d children", kept)
	}
}
