// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"slices"
	"testing"

	"paddock/proto"
)

func childNames(t *Tree, path string) (names []string) {
	v := t.View(0)
	defer v.Close()
	v.Children(v.Find(path), func(r Ref) { names = append(names, string(v.Name(r))) })
	return names
}

func TestChildrenAreOldestFirst(t *testing.T) {
	tr := New()
	defer tr.Close()
	l := tr.Load()
	for _, n := range []struct {
		path  string
		czxid proto.Zxid
	}{{"", 0}, {"/p", 1}, {"/p/a", 4}, {"/p/d", 2}, {"/p/c", 3}, {"/p/b", 3}} {
		if err := l.LoadNode([]byte(n.path), nil, -1, &proto.StatPersisted{Czxid: n.czxid}); err != nil {
			t.Fatal(err)
		}
	}
	if err := l.LoadDone(4); err != nil {
		t.Fatal(err)
	}
	l.Close()
	want := []string{"d", "b", "c", "a"}
	for i, name := range []string{"z", "d", "z", "c", "y", "b", "a", "y", "x", "w"} {
		if got := childNames(tr, "/p"); !slices.Equal(got, want) {
			t.Fatalf("before step %d: %v, want %v", i, got, want)
		}
		txn := makes("/p/"+name, nil)
		if at := slices.Index(want, name); at >= 0 {
			txn, want = proto.Txn{Type: proto.OpDelete, Body: &proto.DeleteTxn{Path: "/p/" + name}}, slices.Delete(want, at, at+1)
		} else {
			want = append(want, name)
		}
		txn.Zxid = proto.Zxid(5 + i)
		applyAll(tr, &txn)
	}
}
