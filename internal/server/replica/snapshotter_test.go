// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

// TestSnapshotHurries: it gives way to the log, but not while a caller waits for
// the snapshot to end.
func TestSnapshotHurries(t *testing.T) {
	k := &Snapshotter{busy: make(chan struct{}, 1)}
	wants := func(asked, want time.Duration) {
		t.Helper()
		if got := k.patience(asked); got != want {
			t.Errorf("gives way for %s of %s, want %s", got, asked, want)
		}
	}
	wants(time.Millisecond, time.Millisecond)
	wants(time.Minute, 20*time.Millisecond)

	finish := k.Hold() // a snapshot is being written
	held := make(chan func())
	go func() { held <- k.Hold() }()
	for k.hurry.Load() == 0 {
		runtime.Gosched()
	}
	wants(time.Minute, 0)
	finish()
	release := <-held
	wants(time.Minute, 20*time.Millisecond)
	release()
}

// TestSnapshotWaitsForTheLog: what a snapshot shows is in the log before it counts;
// while a caller waits for the snapshotter it is given up instead.
func TestSnapshotWaitsForTheLog(t *testing.T) {
	store, err := storage.Open(storage.Options{DataDir: t.TempDir(), AutocreateDir: true})
	if err != nil {
		t.Fatal(err)
	}
	log := store.Log()
	defer log.Close()
	k := &Snapshotter{store: store}
	k.resetAge()
	write := func(z proto.Zxid) {
		t.Helper()
		var b storage.Batch
		b.Add(&proto.Txn{Zxid: z, Type: proto.OpError, Body: &proto.ErrorTxn{}})
		if err := errors.Join(log.Append(&b), log.Sync()); err != nil {
			t.Fatal(err)
		}
	}
	k.hurry.Add(1)
	if err := k.covered(1); !errors.Is(err, errAhead) {
		t.Errorf("with an empty log: %v", err)
	}
	write(1)
	if err := k.covered(1); err != nil {
		t.Errorf("with all of it in the log: %v", err)
	}
	k.hurry.Add(-1)
	done := make(chan error)
	go func() { done <- k.covered(2) }()
	write(2)
	if err := <-done; err != nil {
		t.Errorf("when the log has all of it: %v", err)
	}
}

// TestNoRoomForASnapshot: old files are removed when a snapshot fails, and not when it is
// time for that: by then the log would have no room either.
func TestNoRoomForASnapshot(t *testing.T) {
	disk, log := vfs.NewFaulty(vfs.NewMem()), slog.New(slog.DiscardHandler)
	store, err := storage.Open(storage.Options{DataDir: "/d", LogDir: "/l", FS: disk, AutocreateDir: true, AutocreateDB: true})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	tr := tree.New()
	defer tr.Close()
	if _, err := treefile.Recover(store, tr, log); err != nil {
		t.Fatal(err)
	}
	snapshots := func(n int) {
		for range n {
			txn := &proto.Txn{Zxid: store.Log().LastZxid() + 1, Type: proto.OpError, Body: &proto.ErrorTxn{}}
			var b storage.Batch
			b.Add(txn)
			err := errors.Join(store.Log().Append(&b), store.Log().Sync())
			w := tr.Write(nil)
			w.Apply(txn)
			w.Close()
			if err := errors.Join(err, treefile.Snapshot(store, tr)); err != nil {
				t.Fatal(err)
			}
		}
	}
	purged := func() {
		t.Helper()
		left := 0
		for end := time.Now().Add(testutil.Patience); left != storage.MinRetain; time.Sleep(time.Millisecond) {
			files, err := disk.ReadDir(filepath.Join("/d", "version-2"))
			if left = len(files); err != nil || time.Now().After(end) {
				t.Fatalf("%d snapshots are left, %v", left, err)
			}
		}
	}
	snapshots(5)
	k := NewSnapshotter(store, tr, SnapshotterOptions{Logger: log, PurgeInterval: time.Hour})
	defer k.Close()
	purged() // as at every start
	snapshots(5)
	disk.SetRoom(10)
	k.due <- struct{}{}
	purged()
}

// TestSnapshotOfALargeTree: it waits for as much in the log as it costs to write, which
// is a matter of transactions or of their bytes.
func TestSnapshotOfALargeTree(t *testing.T) {
	const znodes = 1000
	tr := tree.New()
	defer tr.Close()
	w := tr.Write(nil)
	for i := range znodes {
		w.Apply(&proto.Txn{Zxid: 1, Type: proto.OpCreate, Body: &proto.CreateTxn{Path: fmt.Sprintf("/n%d", i), ACL: []proto.ACL{{Perms: proto.PermAll, Scheme: "world", ID: "anyone"}}}})
	}
	w.Close()
	for _, c := range []struct {
		name        string
		data        int
		least, most int // transactions until a snapshot is due
	}{
		{"small", 0, znodes / 2, znodes/2 + 5},
		{"large", 10_000, 5, 50},
	} {
		t.Run(c.name, func(t *testing.T) {
			store, err := storage.Open(storage.Options{DataDir: "/d", FS: vfs.NewMem(), AutocreateDir: true, SnapCount: 2})
			if err != nil {
				t.Fatal(err)
			}
			defer store.Close()
			k := &Snapshotter{store: store, tree: tr, stagger: 1, due: make(chan struct{}, 1)}
			k.measureDisks()
			k.resetAge()
			n := 0
			for ; len(k.due) == 0 && n < 2*znodes; n++ {
				var b storage.Batch
				b.Add(&proto.Txn{Zxid: proto.Zxid(n + 1), Type: proto.OpSetData, Body: &proto.SetDataTxn{Path: "/n1", Data: make([]byte, c.data)}})
				if err := errors.Join(store.Log().Append(&b), store.Log().Sync()); err != nil {
					t.Fatal(err)
				}
				k.Logged(true)
			}
			if n < c.least || n > c.most {
				t.Errorf("a snapshot is due after %d transactions, want %d to %d", n, c.least, c.most)
			}
		})
	}
}

// onDisks has what lies under /l on a disk of its own, and calls before when a file is to
// be opened on the other one.
type onDisks struct {
	vfs.FS
	logs   vfs.FS
	before func(name string)
}

func (f onDisks) on(name string) vfs.FS {
	if strings.HasPrefix(filepath.ToSlash(name), "/l/") {
		return f.logs
	}
	return f.FS
}

func (f onDisks) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f.before(name)
	return f.on(name).OpenFile(name, flag, perm)
}
func (f onDisks) Remove(name string) error        { return f.on(name).Remove(name) }
func (f onDisks) Free(name string) (int64, error) { return f.on(name).Free(name) }

// TestLogWaitsForRoom: the log's disk is full, and nothing may be removed from it before
// the snapshot is there that is being written on another disk.
func TestLogWaitsForRoom(t *testing.T) {
	t.Run("the snapshot is in progress", func(t *testing.T) { testLogWaitsForRoom(t, false) })
	t.Run("the snapshot ends just before the log asks", func(t *testing.T) { testLogWaitsForRoom(t, true) })
}

func testLogWaitsForRoom(t *testing.T, endsFirst bool) {
	m, log := vfs.NewMem(), slog.New(slog.DiscardHandler)
	logs := vfs.NewFaulty(m)
	var k *Snapshotter
	disks := onDisks{m, logs, func(name string) {
		for k != nil && strings.Contains(name, "tmp-snapshot") && k.hurry.Load() == 0 {
			runtime.Gosched() // until the log waits
		}
	}}
	store, err := storage.Open(storage.Options{DataDir: "/d", LogDir: "/l", FS: disks, AutocreateDir: true, AutocreateDB: true, ForceSync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	tr := tree.New()
	defer tr.Close()
	if _, err := treefile.Recover(store, tr, log); err != nil {
		t.Fatal(err)
	}
	write := func() error {
		txn := &proto.Txn{Zxid: store.Log().LastZxid() + 1, Type: proto.OpError, Body: &proto.ErrorTxn{}}
		var b storage.Batch
		b.Add(txn)
		err := store.Log().AppendSync(&b)
		if err == nil {
			w := tr.Write(nil)
			w.Apply(txn)
			w.Close()
		}
		return err
	}
	for range 4 {
		if err := write(); err != nil {
			t.Fatal(err)
		}
		store.Log().Roll()
		if err := treefile.Snapshot(store, tr); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := store.Purge(); err != nil {
		t.Fatal(err)
	}
	if err := write(); err != nil {
		t.Fatal(err)
	}
	store.Log().Roll()

	k = NewSnapshotter(store, tr, SnapshotterOptions{Logger: log})
	defer k.Close()
	if endsFirst {
		store.Log().OnFull(func() bool {
			k.hurry.Add(1)
			defer k.hurry.Add(-1)
			for k.owed.Load() > 0 {
				runtime.Gosched()
			}
			return k.awaitOwed()
		})
	}
	logs.SetDisk(0)
	k.owed.Add(1)
	k.due <- struct{}{}
	if err := write(); err != nil {
		t.Errorf("a snapshot was in progress: %v", err)
	}
	if err := write(); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("nothing can be removed any more: %v", err)
	}
}

// The log does not wait for a tree that is locked: it asks again whether a snapshot is
// worth it.
func TestTheLogDoesNotWaitForTheTree(t *testing.T) {
	tr := tree.New()
	defer tr.Close()
	store, err := storage.Open(storage.Options{DataDir: "/d", FS: vfs.NewMem(), AutocreateDir: true, SnapCount: 2})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	k := &Snapshotter{store: store, tree: tr, stagger: 1, due: make(chan struct{}, 1)}
	k.measureDisks()
	k.resetAge()
	logged := func(zxid proto.Zxid) {
		var b storage.Batch
		b.Add(&proto.Txn{Zxid: zxid, Type: proto.OpError, Body: &proto.ErrorTxn{}})
		if err := errors.Join(store.Log().Append(&b), store.Log().Sync()); err != nil {
			t.Fatal(err)
		}
		k.Logged(true)
	}
	w := tr.Write(nil)
	for z := range proto.Zxid(10) {
		logged(z + 1)
	}
	if len(k.due) > 0 {
		t.Error("a snapshot of a locked tree is due")
	}
	w.Close()
	if logged(11); len(k.due) == 0 {
		t.Error("no snapshot is due when the tree is free")
	}
}
