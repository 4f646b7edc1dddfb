// SPDX-License-Identifier: Apache-2.0

package past

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"

	"paddock/internal/data/change"
	"paddock/internal/data/tree"
	"paddock/proto"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // each read of a file takes a large buffer, so the small heap would be collected all the time
	os.Exit(m.Run())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// recorded opens a copy of a directory that Apache's server wrote, without some files.
func recorded(t *testing.T, name string, without ...string) *Files {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS("../../../data/storage/testdata/"+name+"/data/version-2")))
	for _, file := range without {
		must(t, os.Remove(filepath.Join(dir, file)))
	}
	f, err := Open(dir)
	must(t, err)
	return f
}

// contents returns the data of the znodes outside /zookeeper.
func contents(t *testing.T, f *Files, m Moment) (map[string]string, error) {
	s, err := f.Tree(t.Context(), m)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	v := s.Tree.View(0)
	defer v.Close()
	all := map[string]string{}
	var visit func(tree.Ref)
	visit = func(r tree.Ref) {
		if path := v.Path(r); path != proto.ZookeeperPath {
			all[path] = string(v.Data(r))
			v.Children(r, visit)
		}
	}
	v.Children(v.Find("/"), visit)
	return all, nil
}

// The tree before each transaction is the sum of the changes so far.
func TestChangesAddUpToEachTree(t *testing.T) {
	for _, name := range []string{"alltypes-standalone", "alltypes-ensemble", "rolled-standalone", "legacy-nodigest",
		"trunc-after", "ensemble-5/server1", "ensemble-5/server4"} {
		t.Run(name, func(t *testing.T) {
			f, want, last := recorded(t, name), map[string]string{}, proto.Zxid(0)
			f.Warn = func(text string) { t.Error(text) }
			compare := func(m Moment) {
				if got, err := contents(t, f, m); err != nil || !maps.Equal(got, want) {
					t.Fatalf("at %s: %v, %v; want %v", m, got, err, want)
				}
			}
			must(t, f.Changes(t.Context(), Query{}, func(c Change) error {
				if c.Zxid != last {
					compare(AtZxid(c.Zxid).Before())
				}
				if last = c.Zxid; c.Op == change.Delete {
					delete(want, c.Path)
				} else if c.Op != change.SetACL && !strings.HasPrefix(c.Path, proto.ZookeeperPath) {
					want[c.Path] = string(c.Data)
				}
				return nil
			}, func(g Gap) error { return errors.New("a gap before " + g.Before.String()) }))
			compare(Moment{})
		})
	}
}

func TestPartialFilesGiveTheSameTreeOrNone(t *testing.T) {
	for _, c := range []struct {
		name, whole     string
		without         []string
		covered, beyond proto.Zxid
		says            string
	}{
		{"snapshot-gz", "alltypes-standalone", nil, 0x36, 0x35, "they have 0x36 ("},
		{"snapshot-snappy", "alltypes-standalone", nil, 0x36, 0x37, "they have 0x36 ("},
		{"fuzzy-end-state", "alltypes-standalone", nil, 0x36, 0x21, "shows later transactions"},
		{"fuzzy-mixed", "rolled-standalone", nil, 0x60, 0x10, "they have 0x51 ("},
		{"ensemble-5/server5", "ensemble-5/server2", nil, 0x10000000c, 0x100000005, "they have 0x0, and 0x10000000c"},
		{"rolled-standalone", "rolled-standalone", []string{"log.21"}, 0x50, 0x25, "they have 0x0 to 0x20 ("},
	} {
		f := recorded(t, c.name, c.without...)
		want, err := contents(t, recorded(t, c.whole), AtZxid(c.covered))
		must(t, err)
		if got, err := contents(t, f, AtZxid(c.covered)); err != nil || !maps.Equal(got, want) {
			t.Errorf("%s: %v, %v; want %v", c.name, got, err, want)
		}
		if _, err := contents(t, f, AtZxid(c.beyond)); !errors.Is(err, ErrNotCovered) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s at %s: %v", c.name, c.beyond, err)
		}
	}
}

func TestDamageAffectsOnlyWhatNeedsTheLog(t *testing.T) {
	f := recorded(t, "rolled-standalone")
	for _, name := range []string{"log.1", "log.5e"} {
		must(t, os.WriteFile(filepath.Join(f.DataDir, name), []byte("this is no log of transactions"), 0o644))
	}
	for m, ok := range map[Moment]bool{AtZxid(5): false, AtZxid(0x50): true, AtZxid(0x5d): true, {}: false} {
		if _, err := contents(t, f, m); (err == nil) != ok {
			t.Errorf("at %q: %v", m, err)
		}
	}
}

func TestAnEndedContextEndsTheReading(t *testing.T) {
	f := recorded(t, "rolled-standalone")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var last proto.Zxid
	err := f.Changes(ctx, Query{}, func(c Change) error { cancel(); last = c.Zxid; return nil }, nil)
	if !errors.Is(err, context.Canceled) || last >= 0xf {
		t.Errorf("Changes: %v at %s", err, last)
	}
	if _, err := f.Tree(ctx, Moment{}); !errors.Is(err, context.Canceled) {
		t.Errorf("Tree: %v", err)
	}
}
