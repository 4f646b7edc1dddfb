// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"bytes"
	"runtime"
	"testing"

	"paddock/proto"
)

// sharedList reads the children of r until they are shared.
func sharedList(v View, r Ref) (*ChildList, *LongView) {
	v.SharedChildren(r)
	return v.SharedChildren(r), v.LongView()
}

// Each list is encoded after the next transaction, and must still show the tree of its own view.
func TestSharedChildrenAreNeverStale(t *testing.T) {
	type read struct {
		path string
		list *ChildList
		view *LongView
		want []byte
	}
	tr, h := New(), newHistory(11, 4, 3)
	defer tr.Close()
	var kept []*ChildList // or a collection could hide a stale one
	for range 500 {
		var reads []read
		v := tr.View(0)
		tr.walk(rootRef, func(r Ref) {
			list, view := sharedList(v, r)
			reads, kept = append(reads, read{v.Path(r), list, view, v.AppendChildren(nil, r)}), append(kept, list)
		})
		v.Close()
		txn := h.settled(20) // creates, deletes, multis and ends of sessions, among few names
		applyAll(tr, txn)
		shuffle(tr, uint64(txn.Zxid))
		for _, r := range reads {
			if got, _ := r.list.Encoded(r.view); !bytes.Equal(got, r.want) {
				t.Fatalf("%s at %s: %q, want %q", r.path, r.view.Zxid, got, r.want)
			}
			r.view.Close()
		}
		for r := range tr.lists.byParent {
			if tr.nodes.node(r).flags&flagLive == 0 {
				t.Fatalf("after %s, a freed znode has an entry", txn.Zxid)
			}
		}
	}
	runtime.KeepAlive(kept)
}

func TestSharedChildrenLastWhileInUse(t *testing.T) {
	tr := New()
	defer tr.Close()
	tr.do(makes("/p", nil), makes("/p/a", nil), makes("/other", nil))
	v := View{t: tr}
	p := v.Find("/p")
	if v.SharedChildren(p) != nil {
		t.Error("the first read is shared")
	}
	list := v.SharedChildren(p)
	tr.do(makes("/other/a", nil))
	applyBody(tr, proto.OpSetData, &proto.SetDataTxn{Path: "/p/a", Data: []byte("new"), Version: 1})
	runtime.GC()
	if list == nil || v.SharedChildren(p) != list {
		t.Error("unrelated writes end the sharing")
	}
	runtime.GC()
	if tr.lists.byParent[p].Value() != nil {
		t.Error("the tree keeps a list that no read uses")
	}
}

func TestSharedChildrenEndWithALoad(t *testing.T) {
	tr := New()
	defer tr.Close()
	View{t: tr}.SharedChildren(rootRef)
	l := tr.Load()
	defer l.Close()
	l.Reset()
	if len(tr.lists.byParent) > 0 {
		t.Error("an entry of the old tree is left")
	}
}

func TestSharedChildrenOfAClosedTree(t *testing.T) {
	tr := New()
	list, view := sharedList(View{t: tr}, rootRef)
	tr.Close()
	for range 2 {
		if got, _ := list.Encoded(view); got != nil {
			t.Errorf("got %q", got)
		}
	}
}
