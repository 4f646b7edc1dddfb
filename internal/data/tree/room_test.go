// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"bytes"
	"fmt"
	"testing"

	"paddock/proto"
)

func (t *Tree) room() Room {
	v := t.View(0)
	defer v.Close()
	return v.Room()
}

func (t *Tree) do(txns ...proto.Txn) {
	w := t.Write(nil)
	for i := range txns {
		w.Apply(&txns[i])
	}
	w.Close()
}

func makes(path string, data []byte) proto.Txn {
	return proto.Txn{Type: proto.OpCreate, Body: &proto.CreateTxn{Path: path, Data: data, ACL: []proto.ACL{{Perms: proto.PermAll, Scheme: "world", ID: "anyone"}}, ParentCversion: -1}}
}

// TestPastTheLimit: a tree takes what is committed, however much that is and whatever it
// held before, and all of it is there.
func TestPastTheLimit(t *testing.T) {
	const limit = 2 * regionBytes
	tr := NewLimited(limit)
	defer tr.Close()
	content := func(i, n int) []byte { return bytes.Repeat([]byte{byte(i)}, n) }
	size := func(i int) int { return 1 + i*37%9000 }
	// Small ones first, of which a few stay and hold on to nearly all regions.
	for i := range 25_000 {
		tr.do(makes(fmt.Sprintf("/small%d", i), content(i, 40)))
	}
	for i := range 25_000 {
		if i%1000 != 0 {
			tr.do(proto.Txn{Type: proto.OpDelete, Body: &proto.DeleteTxn{Path: fmt.Sprintf("/small%d", i)}})
		}
	}
	const count = 1000
	for i := range count {
		tr.do(makes(fmt.Sprintf("/n%d", i), content(i, size(i))))
	}
	for i := 0; i < count; i += 2 { // half of them change
		tr.do(proto.Txn{Type: proto.OpSetData, Body: &proto.SetDataTxn{Path: fmt.Sprintf("/n%d", i), Data: content(i+1, size(i+1))}})
	}
	if r := tr.room(); r.Limit != limit || r.Used <= limit || r.Short {
		t.Fatalf("the test is to go past the limit: %+v", r)
	}
	if got := len(tr.arena.regions); got != limit/regionBytes {
		t.Errorf("%d regions, want %d", got, limit/regionBytes)
	}
	v := tr.View(0)
	for i := range count {
		was := i + 1 - i%2
		if i%2 == 1 {
			was = i
		}
		if got := v.Data(v.Find(fmt.Sprintf("/n%d", i))); !bytes.Equal(got, content(was, size(was))) {
			t.Fatalf("/n%d has %d bytes of %d, want %d bytes of %d", i, len(got), got[0], size(was), was)
		}
	}
	v.Close()
	for i := range count {
		tr.do(proto.Txn{Type: proto.OpDelete, Body: &proto.DeleteTxn{Path: fmt.Sprintf("/n%d", i)}})
	}
	if tr.arena.heap != 0 {
		t.Errorf("%d bytes are in the heap for znodes that are gone", tr.arena.heap)
	}
	tr.do(makes("/later1234", content(1, 40)))
	if r := tr.nodes.node(tr.find("/later1234")).block; r&largeBit != 0 {
		t.Error("a znode is in the heap though there is room in the regions")
	}
}

// TestRoomIsOfTheContent: two trees with the same znodes have the same room, whatever was
// there before.
func TestRoomIsOfTheContent(t *testing.T) {
	one, other := New(), New()
	defer one.Close()
	defer other.Close()
	for i := range 2000 {
		other.do(makes(fmt.Sprintf("/n%d", i), make([]byte, 3000)))
	}
	for i := range 2000 {
		other.do(proto.Txn{Type: proto.OpSetData, Body: &proto.SetDataTxn{Path: fmt.Sprintf("/n%d", i), Data: make([]byte, i*50)}})
		one.do(makes(fmt.Sprintf("/n%d", i), make([]byte, i*50)))
	}
	if a, b := one.room(), other.room(); a != b {
		t.Errorf("%+v and %+v", a, b)
	}
	want := int64(0)
	v := one.View(0)
	one.walk(rootRef, func(r Ref) { want += Takes(one.nodes.node(r).bytes()) })
	v.Close()
	if got := one.room().Used; got != want {
		t.Errorf("%d bytes are used, the znodes take %d", got, want)
	}
}

// TestNoMemory: when the system gives no more memory it shows early, and what is committed
// by then is applied.
func TestNoMemory(t *testing.T) {
	tr := New()
	defer tr.Close()
	n := 0
	more := func(count int) {
		for range count {
			tr.do(makes(fmt.Sprintf("/n%d", n), make([]byte, 60_000)))
			n++
		}
	}
	more(200)
	if r := tr.room(); r.Short {
		t.Fatalf("after %d MiB the system gives no memory", r.Used>>20)
	}
	tr.mem.refused = true
	before := n
	for !tr.room().Short {
		more(1)
		if n-before > 2*extentBytes/60_000 {
			t.Fatal("it does not show that the system refuses memory")
		}
	}
	if left := len(tr.mem.rest); left < extentBytes-regionBytes {
		t.Errorf("it shows when %d KiB are left for what is in flight", left>>10)
	}
	more(2 * extentBytes / 60_000) // more than is left
	v := tr.View(0)
	if got := v.Nodes(); got != n+4 {
		t.Errorf("%d znodes, want %d", got, n+4)
	}
	v.Close()
	full := tr.room()
	if full.Used <= full.Limit {
		t.Errorf("nothing more is to be proposed, but %+v", full)
	}
	for i := range n - 100 {
		tr.do(proto.Txn{Type: proto.OpDelete, Body: &proto.DeleteTxn{Path: fmt.Sprintf("/n%d", i)}})
	}
	if r := tr.room(); r.Used >= r.Limit || !r.Short || r.Limit != full.Limit {
		t.Errorf("nearly all znodes are gone, but %+v", r)
	}
	tr.mem.refused = false
	more(1)
	if r := tr.room(); r.Short || r.Limit < 32<<30 {
		t.Errorf("there is memory again, but %+v", r)
	}
}
