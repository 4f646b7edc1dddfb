// SPDX-License-Identifier: Apache-2.0

package past

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"paddock/internal/data/tree"
	"paddock/internal/sys/memlimit"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
	"paddock/zktest"
)

// withoutTrees returns the same files with no memory for a tree.
func withoutTrees(f *Files) *Files {
	return &Files{DataDir: f.DataDir, Memory: memlimit.Guard{Available: func() int64 { return 0 }}}
}

func wantZnode(t *testing.T, f *Files, s *State, path string) {
	t.Helper()
	if got, at, err := f.Znode(t.Context(), AtZxid(s.Zxid), path); err != nil || at.Zxid != s.Zxid || !reflect.DeepEqual(got, s.Znode(path)) {
		t.Fatalf("%s at %s: %+v, %v; want %+v", path, s.Point, got, err, s.Znode(path))
	}
}

// After each change, the znode and its parent are those of the tree.
func TestZnodeIsThatOfTheTree(t *testing.T) {
	for name, needsTree := range map[string]bool{"alltypes-standalone": false, "alltypes-ensemble": false, "rolled-standalone": false,
		"trunc-after": false, "ensemble-5/server4": false, "fuzzy-mixed": false, "legacy-nodigest": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, checked := recorded(t, name), 0
			must(t, f.Changes(t.Context(), Query{}, func(c Change) error {
				if c.Zxid.Counter()%5 != 3 && !strings.HasPrefix(name, "alltypes") { // the others repeat themselves
					return nil
				}
				s, err := f.Tree(t.Context(), AtZxid(c.Zxid))
				if errors.Is(err, ErrNotCovered) {
					if _, _, err := f.Znode(t.Context(), AtZxid(c.Zxid), c.Path); !errors.Is(err, ErrNotCovered) {
						t.Errorf("%s at %s: %v", c.Path, c.Zxid, err)
					}
					return nil
				}
				must(t, err)
				defer s.Close()
				from := f
				if !needsTree && !tree.Contains(proto.ZookeeperPath, c.Path) {
					from = withoutTrees(f)
				}
				wantZnode(t, from, s, c.Path)
				wantZnode(t, from, s, parentOf(c.Path))
				checked++
				return nil
			}, func(Gap) error { return nil }))
			if checked == 0 {
				t.Error("no changes")
			}
		})
	}
}

// The events fill blocks, and the snapshots are written meanwhile.
func TestZnodeOfALargeTree(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		server := zktest.Start(t, zktest.WithTempDir(), zktest.WithSetting("snapCount", "100"))
		c := server.Connect()
		for i := range 120 {
			dir := fmt.Sprint("/", i)
			ops := []zk.Op{zk.CreateOp(dir, nil, zk.OpenACL, 0)}
			for k := range 600 {
				ops = append(ops, zk.CreateOp(fmt.Sprint(dir, "/", k), []byte(dir), zk.ReadACL, 0))
			}
			_, err := c.Multi(t.Context(), append(ops, zk.DeleteOp(dir+"/7", 0), zk.SetOp("/0", []byte(dir), zk.AnyVersion))...)
			must(t, err)
		}
		f := &Files{DataDir: server.DataDir()}
		s, err := f.Tree(t.Context(), Moment{})
		must(t, err)
		defer s.Close()
		for _, path := range []string{"/0", "/119/599", "/5/7"} {
			wantZnode(t, withoutTrees(f), s, path)
		}
	})
}

func TestZnodeAcrossEpochs(t *testing.T) {
	s := newStage(t, true)
	s.log(0x100000001, 10, "+/a")
	s.log(0x100000002, 20, "+/b")
	s.snapshot(0x200000000, 30)
	s.log(0x200000001, 30, "1/a")
	s.log(0x300000001, 40, "+/c")
	lean := withoutTrees(s.Files)
	lean.Warn = func(text string) { t.Error(text) }
	if z, _, err := lean.Znode(t.Context(), second(25), "/b"); z == nil {
		t.Errorf("/b: %v", err)
	}
	s.remove("log.100000002", "snapshot.200000000")
	if z, _, err := s.Znode(t.Context(), Moment{}, "/b"); err == nil {
		t.Errorf("/b without its log: %v", z)
	}
}

func TestOrdersOfAComparison(t *testing.T) {
	s := newStage(t, true)
	paths := []string{"/a", "/a/b", "/a/b/c", "/a/b!", "/a-", "/a-/x", "/a--", "/a--/y", "/a0", "/b"} // by name
	for i, path := range paths {
		s.log(proto.Zxid(i+1), 1, "+"+path)
	}
	s.log(11, 1, "-/a/b/c")
	s.log(12, 1, "-/a-/x")
	old, err := s.Tree(t.Context(), AtZxid(7))
	must(t, err)
	defer old.Close()
	now, err := s.Tree(t.Context(), Moment{})
	must(t, err)
	defer now.Close()
	for order, want := range map[Order][]string{ByName: paths, ByPath: slices.Sorted(slices.Values(paths))} {
		saved, err := old.Save(t.Context(), "/", order)
		must(t, err)
		var got []string
		must(t, saved.Pair(t.Context(), now, func(a, b *Znode) error {
			path := cmp.Or(a, b).Path
			if got = append(got, path); !reflect.DeepEqual(a, old.Znode(path)) || !reflect.DeepEqual(b, now.Znode(path)) {
				t.Errorf("%+v and %+v", a, b)
			}
			return nil
		}))
		if saved.Close(); !slices.Equal(got[1:len(got)-3], want) { // without the server's own
			t.Errorf("order %d: %q", order, got)
		}
	}
}
