// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"bytes"
	"errors"
	"log/slog"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

var closed = []proto.ACL{{Perms: proto.PermAll, Scheme: "digest", ID: "a:b"}}

// uploadOf passes a snapshot with these paths, in this order, to a snapshotter that has free memory.
// Every znode has size bytes and the ACL closed. It also returns what a tree makes of the snapshot.
func uploadOf(t *testing.T, paths string, size int, free int64) (b Backup, err, loadErr error) {
	m, log := vfs.NewMem(), slog.New(slog.DiscardHandler)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	store, err := storage.Open(storage.Options{DataDir: "/d", FS: m, AutocreateDir: true, AutocreateDB: true})
	must(err)
	own, other := tree.New(), tree.New()
	t.Cleanup(own.Close)
	defer other.Close()
	_, err = treefile.Recover(store, own, log)
	must(err)
	w, err := store.CreateSnapshot(9)
	must(err)
	w.Sessions(0, maps.All(map[int64]int32{}))
	w.ACLs(1, maps.All(map[int64][]proto.ACL{1: closed}))
	for _, path := range append([]string{""}, strings.Fields(paths)...) {
		must(w.Node([]byte(path), make([]byte, size), 1, new(proto.StatPersisted)))
	}
	name, _, err := w.Finish(9, nil)
	must(err)
	file, err := vfs.ReadFile(m, name)
	must(err)

	l := other.Load()
	_, loadErr = store.ReadBackup(bytes.NewReader(file), l)
	l.Writer.Close()
	k := NewSnapshotter(store, own, SnapshotterOptions{Logger: log})
	defer k.Close()
	b, err = k.ReadBackup(bytes.NewReader(file), free)
	if files, _ := m.ReadDir("/d/version-2"); err != nil && len(files) != 2 {
		t.Errorf("a refused upload leaves %v", files)
	}
	return b, err, loadErr
}

// The upload is loaded only after it has replaced the data, so the check must not be more lenient than the tree.
func TestUploadRefusesWhatTheTreeRefuses(t *testing.T) {
	for paths, good := range map[string]bool{
		"/a /b /a/c /a/c/d":               true,
		"/a /a/b /a /a/b /a/b/c":          true,
		"/a/b /a":                         false,
		"a":                               false,
		"/a /a/":                          false,
		"/a /a//b":                        false,
		"/a /a/b /a /a/b/c":               false,
		"/a /a/b /a/b/c /a /a/b/c/d":      false,
		"/a /a/b /a/b/c /a /a/b /a/b/c/d": false,
	} {
		if _, err, loadErr := uploadOf(t, paths, 0, math.MaxInt64); (err == nil) != good || (loadErr == nil) != good {
			t.Errorf("%s: the upload says %v, and the tree %v", paths, err, loadErr)
		}
	}
}

func TestUploadNamesTheACLOfTheMembers(t *testing.T) {
	for paths, want := range map[string][]proto.ACL{
		"/zookeeper /zookeeper/config":            closed,
		"/zookeeper":                              tree.ConfigACL,
		"/zookeeper /zookeeper/config /zookeeper": tree.ConfigACL,
	} {
		if b, err, _ := uploadOf(t, paths, 0, math.MaxInt64); err != nil || !slices.Equal(b.ConfigACL, want) {
			t.Errorf("%s: %v, %v", paths, b.ConfigACL, err)
		}
	}
}

func TestUploadThatCannotFit(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "")
	if _, err, _ := uploadOf(t, "/a /b /c", 1<<20, memoryReserve+5<<20); err != nil {
		t.Error(err)
	}
	if _, err, _ := uploadOf(t, "/a /b /c", 1<<20, memoryReserve+3<<20); !errors.Is(err, ErrNoMemory) {
		t.Errorf("4 MiB in 3: %v", err)
	}
}
