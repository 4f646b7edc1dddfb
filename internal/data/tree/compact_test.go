// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"

	"paddock/proto"
)

// shuffle moves a few znodes and the blocks of one span, as compaction does in a larger tree.
func shuffle(t *Tree, seed uint64) {
	w := t.Write(nil)
	defer w.Close()
	rng := rand.New(rand.NewPCG(seed, 0))
	t.moves++
	for range 4 {
		if r := Ref(rng.IntN(int(t.nodes.next))); r > rootRef && t.nodes.node(r).flags&flagLive != 0 {
			t.move(r, t.nodes.alloc())
		}
	}
	const smallClasses = 16
	if c := rng.IntN(smallClasses); t.arena.partial[c] != 0 && t.arena.draining < 64 {
		t.drain(c, t.arena.partial[c])
	}
}

// A filling is znodes of one size below /a. The first half are the parents of the others, if nested is set.
type filling struct {
	count, name, data int
	nested            bool
}

func (f filling) path(i int) string {
	if f.nested && i >= f.count/2 {
		return f.path(i-f.count/2) + "/c"
	}
	return fmt.Sprintf("/a/%d-%d-%0*d", f.name, f.data, f.name, i)
}

func (f filling) value(i int) []byte { return bytes.Repeat([]byte{byte(i)}, f.data) }

// TestSparseMemoryComesBack: whatever is deleted and whatever takes its place, the tree stays near the memory
// that the data limit has allowed. Neither a snapshot nor overlapping long views prevent that.
func TestSparseMemoryComesBack(t *testing.T) {
	const (
		keepEach = 16
		slack    = keptEmpty + 2<<20
	)
	values, tiny := filling{count: 10_000, data: 1500}, filling{count: 16 * slabNodes}
	large := filling{count: 110, data: 100_000}
	for _, tc := range []struct {
		name          string
		first, second filling
		longViews     bool
	}{
		{name: "larger values", first: values, second: filling{count: 4000, data: 4000}},
		{name: "long names, then values on the heap", first: filling{count: 8000, name: 1500}, second: large},
		{name: "children, then values", first: filling{count: tiny.count, nested: true}, second: large},
		{name: "values, then children", first: values, second: tiny},
		{name: "values that leave a third of their span", first: filling{count: 400, data: 45_000}, second: values},
		{name: "beside long views", first: values, second: large, longViews: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			tr := New()
			defer tr.Close()
			v := View{t: tr}
			applyBody(tr, proto.OpCreate, &proto.CreateTxn{Path: "/a", ACL: openList, ParentCversion: -1})
			longView, allowed := v.LongView(), int64(0)
			longView.Close()
			fill := func(f filling) {
				for i := range f.count {
					if tc.longViews {
						previous := longView
						longView = v.LongView()
						previous.Close()
					}
					applyBody(tr, proto.OpCreate, &proto.CreateTxn{Path: f.path(i), Data: f.value(i), ACL: openList, ParentCversion: -1})
					allowed = max(allowed, v.Held().All)
					if tr.resident() > allowed+slack {
						t.Fatalf("%d bytes are resident, though the tree has never held more than %d", tr.resident(), allowed)
					}
				}
			}
			thin := func(f filling) {
				for i := f.count - 1; i >= 0; i-- {
					if i%keepEach != 0 {
						applyBody(tr, proto.OpDelete, &proto.DeleteTxn{Path: f.path(i)})
					}
				}
			}
			fill(tc.first)
			thin(tc.first)
			defer tr.Snapshot().Close()
			fill(tc.second)
			longView.Close()
			thin(tc.second)
			tr.Trim()
			if tr.resident() > v.Held().All+slack || tr.mayShrink.Load() {
				t.Errorf("after Trim, %d bytes are resident for %d", tr.resident(), v.Held().All)
			}
			for _, f := range []filling{tc.first, tc.second} {
				for i := 0; i < f.count; i += keepEach {
					if r := v.Find(f.path(i)); r == 0 || !bytes.Equal(v.Data(r), f.value(i)) {
						t.Fatalf("%s is lost or has changed", f.path(i))
					}
				}
			}
		})
	}
}

// TestLargeParentsStay: compaction neither moves a znode with very many children, nor stops at its slab.
func TestLargeParentsStay(t *testing.T) {
	tr := New()
	defer tr.Close()
	create := func(path string) {
		applyBody(tr, proto.OpCreate, &proto.CreateTxn{Path: path, ACL: openList, ParentCversion: -1})
	}
	const others = 4 * slabNodes
	for i := range others {
		create(fmt.Sprint("/n", i))
	}
	parent := fmt.Sprint("/n", 2*slabNodes)
	for i := range mostChildren + 1 {
		create(fmt.Sprint(parent, "/", i))
	}
	for i := range others {
		if i%slabNodes != 0 {
			applyBody(tr, proto.OpDelete, &proto.DeleteTxn{Path: fmt.Sprint("/n", i)})
		}
	}
	before, last := tr.find(parent), (View{t: tr}).Found(tr.find(fmt.Sprint("/n", 3*slabNodes)))
	tr.Trim()
	if tr.find(parent) != before {
		t.Error("the parent has moved")
	}
	if tr.valid(last) {
		t.Error("a lookup from before the compaction is still used")
	}
	if free := len(tr.nodes.empty) + len(tr.nodes.untouched); free < 2 {
		t.Errorf("%d slabs are free", free)
	}
}

// TestSparseACLsArePacked: the lists that stay leave the pages of the deleted ones, and remain the same.
func TestSparseACLsArePacked(t *testing.T) {
	const lists, keepEach = 4000, 16
	tr := New()
	defer tr.Close()
	v := View{t: tr}
	list := func(i int) []proto.ACL {
		return append([]proto.ACL{{Perms: proto.PermAll, Scheme: "digest", ID: fmt.Sprintf("%02000d", i)}}, openList...)
	}
	for i := range lists {
		applyBody(tr, proto.OpCreate, &proto.CreateTxn{Path: fmt.Sprint("/", i), ACL: list(i), ParentCversion: -1})
	}
	old := map[int][]proto.ACL{}
	for i := range lists {
		if path := fmt.Sprint("/", i); i%keepEach == 0 {
			old[i] = v.ACL(v.Find(path))
		} else {
			applyBody(tr, proto.OpDelete, &proto.DeleteTxn{Path: path})
		}
	}
	held := v.Held().All
	tr.Trim()
	moved := 0
	for i, was := range old {
		now := v.ACL(v.Find(fmt.Sprint("/", i)))
		if !slices.Equal(now, list(i)) || !slices.Equal(was, list(i)) || v.ACLAdds(list(i)) != 0 {
			t.Fatalf("list %d has changed, or is unknown", i)
		}
		if &now[0] != &was[0] && unsafe.StringData(now[0].ID) != unsafe.StringData(was[0].ID) {
			moved++
		}
	}
	if moved < len(old)*2/3 || v.Held().All != held {
		t.Errorf("%d of %d lists have moved, and the tree holds %d bytes, not %d", moved, len(old), v.Held().All, held)
	}
}
