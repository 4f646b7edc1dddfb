// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"io/fs"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

// snapshotCounter counts the attempts to write a snapshot, and dates the files by the virtual clock.
type snapshotCounter struct {
	vfs.FS
	attempts int
	fails    bool
}

func (d *snapshotCounter) Rename(from, to string) error {
	if strings.Contains(to, "snapshot.") {
		d.attempts++
		if d.fails {
			return fs.ErrPermission
		}
	}
	if err := os.Chtimes(from, time.Time{}, time.Now()); err != nil {
		return err
	}
	return d.FS.Rename(from, to)
}

func TestSnapshotsAreDueByAge(t *testing.T) {
	const snapCount, young, old, year = 20, 15 * time.Hour, 33 * time.Hour, 365 * 24 * time.Hour
	for name, tc := range map[string]struct {
		age      time.Duration // of the snapshot at the first start
		restarts int
		idle     time.Duration // after each start
		writes   int           // after each start
		unsynced bool
		fails    bool
		want     int
	}{
		"age alone":                       {age: year, writes: 5},
		"restarts alone":                  {age: young, restarts: 3, writes: 1},
		"snapCount alone":                 {age: young, writes: 3 * snapCount},
		"age and a restart":               {age: old, restarts: 1, writes: 1},
		"age and snapCount":               {age: old, writes: 3 * snapCount, want: 1},
		"ageing while the server runs":    {idle: old, writes: 3 * snapCount, want: 1},
		"a crash loop":                    {age: old, restarts: 10, writes: 5, want: 1},
		"before the sync":                 {age: old, restarts: 1, writes: snapCount, unsynced: true},
		"a future file time":              {age: -year, writes: snapCount},
		"a future file time, a day later": {age: -year, idle: old, writes: snapCount, want: 1},
		"a failure is not retried":        {age: old, writes: 3 * snapCount, fails: true, want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				check := func(err error) {
					t.Helper()
					if err != nil {
						t.Fatal(err)
					}
				}
				dir, disk, log := t.TempDir(), &snapshotCounter{FS: vfs.OS}, slog.New(slog.DiscardHandler)
				for range tc.restarts + 1 {
					store, err := storage.Open(storage.Options{DataDir: dir, FS: disk, AutocreateDir: true, AutocreateDB: true, SnapCount: snapCount})
					check(err)
					tr := tree.New()
					recovered, err := treefile.Recover(store, tr, log)
					check(err)
					if recovered.Empty {
						_, path, _ := store.LastSnapshot()
						check(os.Chtimes(path, time.Time{}, time.Now().Add(-tc.age)))
						disk.attempts, disk.fails = 0, tc.fails
					}
					s := NewSnapshotter(store, tr, SnapshotterOptions{Logger: log, CheckInterval: time.Hour,
						QuickReplay: storage.Backlog{Steps: 1 << 30, Bytes: 1 << 30}})
					s.EnableRepair(RepairOptions{Guard: new(vfs.DirGuard), WarnOnly: true}) // or it would check every second
					testutil.SkipTime(t, tc.idle)
					for range tc.writes {
						txn := &proto.Txn{Zxid: store.Log().LastZxid() + 1, Type: proto.OpSetData, Body: &proto.SetDataTxn{Path: "/"}}
						var b storage.Batch
						b.Add(txn)
						check(store.Log().AppendSync(&b))
						w := tr.Write(nil)
						w.Apply(txn)
						w.Close()
						s.Logged(!tc.unsynced)
						time.Sleep(2 * time.Second)
					}
					s.Close()
					tr.Close()
					check(store.Close())
				}
				if disk.attempts != tc.want {
					t.Errorf("%d snapshots, want %d", disk.attempts, tc.want)
				}
			})
		})
	}
}
