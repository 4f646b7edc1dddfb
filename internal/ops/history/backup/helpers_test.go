// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/words"
	"paddock/internal/sys/memlimit"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/wordstest"
	"paddock/proto"
	"paddock/zk"
)

var open = []zk.ACL{{Perms: proto.PermAll, Scheme: "world", ID: "anyone"}}

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // each read of a file takes a large buffer, so the small heap would be collected all the time
	os.Exit(m.Run())
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("got the error %v, want one with %q", err, text)
	}
}

// recorded returns a copy of files that Apache's server wrote, without the named ones.
func recorded(t *testing.T, name string, without ...string) string {
	t.Helper()
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(filepath.Join("../../../data/storage/testdata", name, "data", versionDir))))
	for _, name := range without {
		must(t, os.Remove(filepath.Join(dir, name)))
	}
	return dir
}

// early returns rolled-standalone as it was at 0x20.
func early(t *testing.T) string {
	return recorded(t, "rolled-standalone", "log.21", "log.31", "log.44", "log.53", "log.5e",
		"snapshot.2f", "snapshot.42", "snapshot.51", "snapshot.5c")
}

func ofDir(dir string) Options {
	return Options{FS: vfs.OS, DataDir: dir, Memory: memlimit.Guard{Available: plenty}}
}

// plenty is the memory that is available. Asking the system takes longer than a small backup.
func plenty() int64 { return 1 << 40 }

func ofServer(t *testing.T, s *servertest.Server) Options {
	opt := ofDir(s.DataDir)
	opt.Srvr = func() (words.Srvr, error) {
		return words.Client{Timeout: servertest.Patience, Dial: testnet.NetDial(t)}.Srvr(t.Context(), s.Addr())
	}
	return opt
}

func backUp(t *testing.T, opt Options, dir string) Result {
	t.Helper()
	r, err := ToDir(t.Context(), opt, dir)
	must(t, err)
	return r
}

func names(t *testing.T, dir string) string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	must(t, err)
	var all []string
	for _, e := range entries {
		if e.Name() != manifest.Name {
			all = append(all, e.Name())
		}
	}
	return strings.Join(all, " ")
}

// stateOf describes the tree that a server would load from dir if its log ended at z.
func stateOf(t *testing.T, fsys vfs.FS, dir string, z proto.Zxid) string {
	t.Helper()
	src, err := storage.OpenSource(fsys, dir, "")
	must(t, err)
	loaded := tree.New()
	defer loaded.Close()
	_, _, err = treefile.Inspect(src, z, loaded, &memlimit.Guard{Available: plenty})
	must(t, err)
	v := loaded.View(0)
	defer v.Close()
	return fmt.Sprint(v.Zxid(), v.Nodes(), v.Digest(), v.Sessions())
}

// wantState checks that the backup in dir ends in the tree that source has at z.
func wantState(t *testing.T, dir, source string, z proto.Zxid) {
	t.Helper()
	if got, want := stateOf(t, vfs.OS, dir, storage.Latest), stateOf(t, vfs.OS, source, z); got != want {
		t.Errorf("the backup (%s) has %s, want %s", names(t, dir), got, want)
	}
}

func settings() servertest.Options {
	return servertest.Options{OnDisk: true, Settings: map[string]string{
		"snapCount": "60", "preAllocSize": "64", "forceSync": "no", "autopurge.purgeInterval": "0", "extendedTypesEnabled": "true",
		"admin.serverPort": "0", "admin.rateLimiterIntervalInMS": "0",
	}}
}

func connect(t *testing.T, s *servertest.Server) *zk.Client {
	t.Helper()
	return servertest.Connect(t, s.Addr())
}

func create(t *testing.T, s *servertest.Server, path string) proto.Zxid {
	t.Helper()
	c := connect(t, s)
	defer c.Detach()
	_, stat, err := c.CreateWithStat(t.Context(), path, []byte(path), open, 0)
	must(t, err)
	return stat.Czxid
}

func restoreDir(t *testing.T, from string, at past.Moment, to string) past.Summary {
	t.Helper()
	r, err := RestoreDir(t.Context(), &past.Files{DataDir: from}, at, to, to, RestoreOptions{})
	must(t, err)
	return r.Summary
}

// answering returns an Options.Srvr for a server that says *text.
func answering(t *testing.T, text *string) func() (words.Srvr, error) {
	c := words.Client{Timeout: servertest.Patience, Dial: wordstest.Dial(func(_, _ string) string { return *text })}
	return func() (words.Srvr, error) { return c.Srvr(t.Context(), "zk1:2181") }
}
