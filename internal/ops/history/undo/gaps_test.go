// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/data/treefile"
	"paddock/internal/ops/history/past"
	"paddock/internal/sys/memlimit"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
	"paddock/zktest"
)

// gapped returns a site whose files cover 0x4 to 0x8 and 0xc to 0x10. /a was deleted before these
// ranges, /b in the first, /c between them and /d in the second.
func gapped(t *testing.T) *site {
	server := zktest.Start(t, zktest.WithTempDir())
	s := &site{T: t, ctx: t.Context(), addr: server.Addr(), dir: t.TempDir()}
	for _, path := range []string{"/a", "/b", "/c", "/d"} { // each is in a log of four transactions
		s.c = s.connect("")
		s.do(create(path, path), remove(path))
		s.c.Close()
		server.Stop()
		server.Restart()
	}
	s.c = s.connect("")
	whole := &past.Files{DataDir: server.DataDir()}
	store, err := storage.Open(storage.Options{DataDir: s.dir, AutocreateDir: true})
	s.must(err)
	defer store.Close()
	for z, log := range map[proto.Zxid]string{4: "log.5", 0xc: "log.d"} {
		state, err := whole.Tree(s.ctx, past.AtZxid(z))
		s.must(err)
		s.must(treefile.Snapshot(store, state.Tree))
		state.Close()
		content, err := os.ReadFile(filepath.Join(server.DataDir(), "version-2", log))
		s.must(err)
		s.must(os.WriteFile(filepath.Join(s.dir, "version-2", log), content, 0o644))
	}
	return s
}

func TestDoesWhatTheFilesAllow(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := gapped(t)
		const begin, between = "the files begin at 0x4 (", "the transaction logs lack the changes between 0x8 ("
		hourAgo := past.AtTime(time.Now().Add(-time.Hour))
		for _, tc := range []struct {
			name         string
			since, until past.Moment
			paths        string
			warnings     []string
		}{
			{"before the files", hourAgo, past.Moment{}, "/b /d", []string{begin, between}},
			{"their first zxid", past.AtZxid(4), past.Moment{}, "/b /d", []string{begin, between}},
			{"before the gap", past.AtZxid(5), past.Moment{}, "/b /d", []string{between}},
			{"up to the gap", past.AtZxid(5), past.AtZxid(8), "/b", nil},
			{"into the gap", past.AtZxid(5), past.AtZxid(0xb), "/b",
				[]string{"the transaction logs lack the changes after 0x8 ("}},
			{"in the gap", past.AtZxid(0xa), past.Moment{}, "/d", []string{"the files begin at 0xc ("}},
			{"after the gap", past.AtZxid(0xd), past.Moment{}, "/d", nil},
		} {
			target, err := Find(s.ctx, s.files(), past.Query{Path: "/", Since: tc.since, Until: tc.until}, Kinds{})
			s.must(err)
			p := s.plan(target, Options{NoCounters: true})
			var paths []string
			for _, ch := range p.Changes() {
				paths = append(paths, ch.Path)
			}
			if strings.Join(paths, " ") != tc.paths || !slices.EqualFunc(p.Warnings(), tc.warnings, strings.HasPrefix) {
				t.Errorf("%s: %q, warnings %q", tc.name, paths, p.Warnings())
			}
		}
		_, err := Find(s.ctx, s.files(), past.Query{Path: "/a", Since: hourAgo}, Kinds{})
		s.expectError(err, "lists the changes); "+begin)
		_, err = Find(s.ctx, s.files(), past.Query{Path: "/", Since: past.AtZxid(0x99)}, Kinds{})
		s.expectError(err, "do not cover 0x99")
		s.apply(s.deleted("/", hourAgo), Options{NoCounters: true}, begin, between)
		s.expect("/b", "/b", 0)
		s.expectChildren("/", "b", "d", "zookeeper")
	})
}

func TestPlanStopsBeforeMemoryEnds(t *testing.T) {
	onAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		since := s.now()
		s.do(zk.DeleteOp(s.root, 0))
		target := s.deleted(s.root, since)
		*target.memory = memlimit.Guard{Available: func() int64 { return 0 }}
		_, err := NewPlan(s.ctx, s.session(s.c), target, Options{})
		s.expectError(err, "too little memory")
	})
}

// The logs after the gap have no snapshot, and yet they show that a client has retired the znode.
func TestDeletionAfterAGapIsALaterChange(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		server := zktest.Start(t, zktest.WithTempDir())
		s := &site{T: t, ctx: t.Context(), addr: server.Addr(), dir: t.TempDir()}
		for _, path := range []string{"/a", "/b", "/a"} { // each is in a log of four transactions
			s.c = s.connect("")
			s.do(create(path, ""), remove(path))
			s.c.Close()
			server.Stop()
			server.Restart()
		}
		s.c = s.connect("")
		synctest.Wait() // the last start replaces a snapshot in the background
		s.must(os.CopyFS(s.dir, os.DirFS(filepath.Join(server.DataDir(), "version-2"))))
		s.must(os.Remove(filepath.Join(s.dir, "log.5")))
		q := past.Query{Path: "/a", Since: past.AtZxid(3), Until: past.AtZxid(3)}
		target, err := Find(s.ctx, s.files(), q, Kinds{})
		s.must(err)
		s.apply(target, Options{}, left(DeletedLater, "/a"))
		s.expectChildren("/", "zookeeper")
	})
}
