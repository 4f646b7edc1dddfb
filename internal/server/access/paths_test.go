// SPDX-License-Identifier: Apache-2.0

package access

import (
	"strings"
	"testing"

	"paddock/internal/data/tree"
	"paddock/internal/security/acl"
	"paddock/proto"
)

func treeOf(t testing.TB, paths ...string) *tree.Tree {
	tr := tree.NewOnHeap()
	l := tr.Load()
	defer l.Close()
	for _, path := range paths {
		if err := l.LoadNode([]byte(path), nil, -1, new(proto.StatPersisted)); err != nil {
			t.Fatal(err)
		}
	}
	return tr
}

func FuzzNearestAncestor(f *testing.F) {
	for _, path := range []string{"", "/", "a/b", "/a", "/a/b/c", "/a/b/x/y/z", "/a/bb/c/d", "//a/b", "/a//b/c", "/a/b/"} {
		f.Add(path)
	}
	v := treeOf(f, "", "/a", "/a/b", "/a/b/c").View(0)
	f.Fuzz(func(t *testing.T, path string) {
		want, _ := tree.Split(path)
		for v.Find(want) == 0 {
			want, _ = tree.Split(want)
		}
		if got := nearestAncestor(v, path); got != v.Find(want) {
			t.Errorf("%q: %s, want %q", path, v.Path(got), want)
		}
	})
}

// A search from the end would hash terabytes.
func TestNearestAncestorOfALongPath(t *testing.T) {
	v := treeOf(t, "", "/a").View(0)
	if got := v.Path(nearestAncestor(v, strings.Repeat("/a", 4<<20))); got != "/a" {
		t.Error(got)
	}
}

func TestTreeThatFailedToLoadAllowsNothing(t *testing.T) {
	authority, _ := acl.New(acl.Options{})
	r, c := Rule{Authority: authority, Tree: tree.NewOnHeap()}, Caller{Connects: true}
	if err := r.Check(c, ChangeAll); err != nil {
		t.Fatal(err)
	}
	l := r.Tree.Load()
	l.Reset()
	l.Writer.Close()
	if err := r.Check(c, ChangeAll); err == nil || r.Shows(c, false)("/a") {
		t.Error("allowed")
	}
	if err := r.Check(c, Root); err == nil {
		t.Error("a missing root counts as an open one")
	}
	// The tree can also become empty after Check has read the root's ACL.
	if lists := r.inUse(ReadAll); len(lists) == 0 || r.suffices(lists[0], ReadAll, nil) {
		t.Errorf("the ACLs of an empty tree allow a snapshot: %v", lists)
	}
}
