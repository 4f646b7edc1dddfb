// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"strconv"
	"testing"

	"paddock/jute"
	"paddock/proto"
)

// What was found before is heeded only for as long as it is true: each of these
// asks for a change of /a with something that is not so any more, or never was.
func TestFoundInVain(t *testing.T) {
	set := func(w Writer, z proto.Zxid, path, data string, f Found) Ref {
		return w.ApplyFound(&proto.Txn{Zxid: z}, proto.SubTxn{Type: proto.OpSetData, Body: &proto.SetDataTxn{Path: path, Data: []byte(data)}}, f)
	}
	add := func(w Writer, z proto.Zxid, path string) Ref {
		return w.ApplyOp(&proto.Txn{Zxid: z}, proto.SubTxn{Type: proto.OpCreate, Body: &proto.CreateTxn{Path: path}})
	}
	remove := func(w Writer, z proto.Zxid, path string) {
		w.ApplyOp(&proto.Txn{Zxid: z}, proto.SubTxn{Type: proto.OpDelete, Body: &proto.DeleteTxn{Path: path}})
	}
	for _, c := range []struct {
		name string
		then func(tr *Tree, w Writer) // after /a was found
	}{
		{"removed", func(_ *Tree, w Writer) { remove(w, 5, "/a") }},
		{"another has its place", func(_ *Tree, w Writer) { remove(w, 5, "/a"); add(w, 6, "/c"); add(w, 7, "/a") }},
		{"the tree was loaded anew", func(tr *Tree, w Writer) {
			tr.clear(0)
			tr.put("", nil, openACL, &proto.StatPersisted{})
			add(w, 1, "/a")
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			tr := New()
			defer tr.Close()
			w := tr.Write(nil)
			defer w.Close()
			for i := range slabNodes { // so that a tree that is loaded anew has no room where /a was
				add(w, 1, "/"+strconv.Itoa(i))
			}
			add(w, 1, "/a")
			add(w, 2, "/b")
			f := w.View().Found(tr.find("/a"))
			c.then(tr, w)
			want := tr.find("/a")
			if got := set(w, 9, "/a", "x", f); got != want {
				t.Errorf("znode %d was changed, want %d", got, want)
			}
		})
	}
}

// A znode that is made although it is there, in a tree that was loaded anew since
// its parent was found: the parent has its old place by chance, and yet nothing is
// known of the child.
func TestFoundParentInVain(t *testing.T) {
	tr := New()
	defer tr.Close()
	w := tr.Write(nil)
	defer w.Close()
	f := w.View().Found(tr.find("/"))
	tr.clear(0)
	tr.put("", nil, openACL, &proto.StatPersisted{})
	create := func(z proto.Zxid, f Found) Ref {
		return w.ApplyFound(&proto.Txn{Zxid: z}, proto.SubTxn{Type: proto.OpCreate, Body: &proto.CreateTxn{Path: "/a"}}, f)
	}
	want := create(1, Found{})
	if got := create(2, f); got != want || w.View().NumChildren(tr.find("/")) != 1 {
		t.Errorf("znode %d was made beside %d", got, want)
	}
}

// A change with all that can be found before leaves the tree that it leaves
// without.
func TestFound(t *testing.T) {
	var d Digester
	trees := [2]*Tree{New(), New()}
	for known, tr := range trees {
		defer tr.Close()
		w := tr.Write(nil)
		z := proto.Zxid(0)
		do := func(op proto.OpCode, about, path string, data []byte, body jute.Record) {
			z++
			var f Found
			if known == 1 {
				f = w.View().Found(tr.find(about))
				if data != nil {
					f = f.Summed(d.Path(path, data))
				}
			}
			w.ApplyFound(&proto.Txn{Zxid: z, Time: 7}, proto.SubTxn{Type: op, Body: body}, f)
			w.Done(z)
		}
		create := func(parent, path, data string) {
			do(proto.OpCreate, parent, path, []byte(data), &proto.CreateTxn{Path: path, Data: []byte(data), ParentCversion: int32(z) + 1})
		}
		create("/", "/a", "one")
		create("/a", "/a/b", "two")
		create("/a/b", "/a/b/c", "three")
		do(proto.OpSetData, "/a/b", "/a/b", []byte("and more than there was"), &proto.SetDataTxn{Path: "/a/b", Data: []byte("and more than there was"), Version: 1})
		do(proto.OpSetData, "/", "", []byte("root"), &proto.SetDataTxn{Path: "/", Data: []byte("root"), Version: 1})
		do(proto.OpSetACL, "/a", "", nil, &proto.SetACLTxn{Path: "/a", ACL: []proto.ACL{{Perms: proto.PermRead, Scheme: "world", ID: "anyone"}}, Version: 1})
		do(proto.OpDelete, "/a/b/c", "", nil, &proto.DeleteTxn{Path: "/a/b/c"})
		w.Close()
	}
	a, b := trees[0].View(0), trees[1].View(0)
	defer a.Close()
	defer b.Close()
	if a.Digest() != b.Digest() || a.Nodes() != b.Nodes() || a.DataSize() != b.DataSize() {
		t.Errorf("digest %#x, %d znodes, %d bytes; without what was found %#x, %d, %d", b.Digest(), b.Nodes(), b.DataSize(), a.Digest(), a.Nodes(), a.DataSize())
	}
	for _, p := range []string{"/", "/a", "/a/b"} {
		if x, y := a.Stat(a.Find(p)), b.Stat(b.Find(p)); x != y {
			t.Errorf("%s is %+v, without what was found %+v", p, y, x)
		}
	}
	if b.Find("/a/b/c") != 0 {
		t.Error("what was deleted is there")
	}
}
