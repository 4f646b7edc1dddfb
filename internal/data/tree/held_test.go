// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"paddock/internal/data/datalimit"
	"paddock/jute"
	"paddock/proto"
)

func applyBody(t *Tree, op proto.OpCode, body jute.Record) {
	w := t.Write(nil)
	defer w.Close()
	w.Apply(&proto.Txn{Zxid: t.zxid + 1, Type: op, Body: body})
}

// A follower that catches up must count as its leader has.
func TestShortageBeginsWithinABatch(t *testing.T) {
	var grown []int64
	for _, batch := range []int{1, 90} {
		tr := New()
		defer tr.Close()
		tr.Growth().Follow(datalimit.New(datalimit.Settings{Limit: 1 << 20}), datalimit.Use{})
		for first := 0; first < 90; first += batch {
			w := tr.Write(nil)
			for n := first; n < first+batch; n++ {
				body := &proto.CreateTxn{Path: fmt.Sprint("/n", n), Data: make([]byte, 10_000), ParentCversion: -1}
				w.Apply(&proto.Txn{Zxid: tr.zxid + 1, Type: proto.OpCreate, Body: body})
			}
			w.Close()
		}
		grown = append(grown, tr.Growth().Grown())
	}
	if grown[0] == 0 || grown[1] != grown[0] {
		t.Errorf("the tree has grown by %d bytes in steps, and by %d in one batch", grown[0], grown[1])
	}
}

func TestHolders(t *testing.T) {
	tr := New()
	defer tr.Close()
	create := func(path string, n int, user string) {
		list := []proto.ACL{{Perms: proto.PermAll, Scheme: "sasl", ID: user}}
		applyBody(tr, proto.OpCreate, &proto.CreateTxn{Path: path, Data: make([]byte, n), ACL: list, ParentCversion: -1})
	}
	check := func(want ...string) {
		t.Helper()
		v := View{t: tr}
		var names []string
		sum := int64(0)
		for _, h := range v.Largest(10) {
			names, sum = append(names, h.Name), sum+h.Bytes
		}
		if !slices.Equal(names, want) || sum != v.Held().All {
			t.Errorf("the holders %q have %d of %d bytes, want %q", names, sum, v.Held().All, want)
		}
	}
	empty := View{t: tr}.Held().All
	create("/a", 0, "shared")
	create("/b", 0, "shared")
	create("/a/x", 0, "shared")
	create("/a/x/y", 5000, "shared")
	create("/b/x", 0, string(make([]byte, 5000)))
	check("b", "a", "", "zookeeper")
	applyBody(tr, proto.OpSetData, &proto.SetDataTxn{Path: "/a/x", Data: make([]byte, 100_000)})
	check("a", "b", "", "zookeeper")
	applyBody(tr, proto.OpSetACL, &proto.SetACLTxn{Path: "/b/x", ACL: ConfigACL})
	check("a", "", "zookeeper", "b")
	for _, path := range []string{"/a/x/y", "/a/x", "/a", "/b/x", "/b"} {
		applyBody(tr, proto.OpDelete, &proto.DeleteTxn{Path: path})
	}
	check("zookeeper", "")
	if znodes, acls := tr.Held(); znodes+acls != empty {
		t.Errorf("%d and %d bytes are left, want %d", znodes, acls, empty)
	}
}

// TestTrim: the memory of deleted znodes goes back, the other znodes stay whole, and the memory serves again.
func TestTrim(t *testing.T) {
	const znodes = 20 * slabNodes
	tr := New()
	defer tr.Close()
	path := func(i int) string { return fmt.Sprint("/n", i) }
	data := func(i int) []byte { return bytes.Repeat([]byte{byte(i) | 1}, 100) }
	stays := func(i int) bool { return i%(7*slabNodes) == 0 }
	taken := 0
	for round := range 2 {
		for i := range znodes {
			if round == 0 || !stays(i) {
				applyBody(tr, proto.OpCreate, &proto.CreateTxn{Path: path(i), Data: data(i), ACL: openList, ParentCversion: -1})
			}
		}
		if round == 1 && len(tr.nodes.chunks)+len(tr.arena.regions) != taken {
			t.Errorf("the same znodes take more than the %d slabs and regions of before", taken)
		}
		taken = len(tr.nodes.chunks) + len(tr.arena.regions)
		for i := range znodes {
			if got := (View{t: tr}).Data(tr.find(path(i))); !bytes.Equal(got, data(i)) {
				t.Fatalf("round %d: %s has %v", round, path(i), got)
			}
			if !stays(i) {
				applyBody(tr, proto.OpDelete, &proto.DeleteTxn{Path: path(i)})
			}
		}
		before := tr.countEmpty()
		tr.Trim()
		if after := tr.countEmpty(); before < 3*keptEmpty || after > keptEmpty || len(tr.nodes.untouched) == 0 {
			t.Errorf("round %d: of %d empty bytes, %d stay resident", round, before, after)
		}
	}
}
