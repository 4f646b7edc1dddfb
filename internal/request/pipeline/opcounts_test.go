// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paddock/proto"
)

// wantOpCounts sends one request on a tree with /a and /b, and expects it in the named counter, or in none.
func wantOpCounts(t *testing.T, s step, name string) {
	t.Helper()
	w := newRig(t, func(o *Options) { o.Keeper = true }).connect()
	w.ask(proto.OpMulti, steps{mk("/a", 0), mk("/b", 0)})
	w.send(s.op, s.rec)
	w.end()
	w.commitAll()
	want := map[string]int64{"create_session": 1, "multi": 1}
	if name != "" {
		want[name]++
	}
	for _, state := range []string{"open", "closed", "closed twice"} {
		got := map[string]int64{}
		for i, n := range w.p.OpCounts() {
			if n != 0 {
				got[OpCounters[i].Name] = n
			}
		}
		if !maps.Equal(got, want) {
			t.Errorf("%v, connection %s: counts %v, want %v", s.op, state, got, want)
		}
		w.p.Detach(w.c)
	}
}

func TestOpCounts(t *testing.T) {
	// Every other operation has a counter of its own name.
	irregular := map[string][]proto.OpCode{
		"":             {proto.OpAuth, proto.OpSASL, proto.OpCheck},
		"create":       {proto.OpCreate2, proto.OpCreateContainer, proto.OpCreateTTL, proto.OpCreateIfNotExists},
		"delete":       {proto.OpDeleteContainer, proto.OpTryRemove, proto.OpRemoveRecursive},
		"get_children": {proto.OpGetChildren2, proto.OpFilteredList, proto.OpListWithStats, proto.OpListRecursive},
		"set_watches":  {proto.OpSetWatches2},
		"check":        {proto.OpCheckNotExists, proto.OpCheckStat},
	}
	for op, e := range examples {
		want := strings.ToLower(regexp.MustCompile(`[A-Z]+`).ReplaceAllString(op.String(), "_$0"))
		for name, ops := range irregular {
			if slices.Contains(ops, op) {
				want = name
			}
		}
		if operations[op].kind == kindWrite && e.code != proto.OK {
			want = ""
		}
		wantOpCounts(t, step{op, e.rec}, want)
	}
}

// The expected values were recorded from Apache ZooKeeper 3.10.0.
func TestOpCountsOfFailures(t *testing.T) {
	wantOpCounts(t, get("/missing", false), "get_data")
	wantOpCounts(t, all(check("/missing", -1)), "multi")
	wantOpCounts(t, mk("/a", 0), "")
	wantOpCounts(t, rm("/missing", -1), "")
	wantOpCounts(t, set("/a", "", 77), "")
}
