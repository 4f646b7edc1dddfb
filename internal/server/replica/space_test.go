// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"cmp"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

const (
	mib          = 1 << 20
	valueBytes   = 100 << 10
	testLogDelay = 500 * time.Millisecond
)

// smallDisk is a standalone server's storage, in virtual time. Its snapshots are otherwise due as by default.
type smallDisk struct {
	t           *testing.T
	fs          *vfs.Faulty
	store       *storage.Store
	tree        *tree.Tree
	snapshotter *Snapshotter
	log         testutil.Log

	synced    bool
	zxid      proto.Zxid
	snapshots int // that were due
}

// slowSnapshots is a file system on which each snapshot takes some time.
type slowSnapshots struct {
	vfs.FS
	takes time.Duration
}

func (f slowSnapshots) OpenFile(name string, flag int, perm os.FileMode) (vfs.File, error) {
	if flag&os.O_CREATE != 0 && strings.Contains(name, "snapshot") {
		time.Sleep(f.takes)
	}
	return f.FS.OpenFile(name, flag, perm)
}

type diskOptions struct {
	freeMiB, treeMiB int
	retain           int
	snapCount        int // 0 is the default
	snapshotTakes    time.Duration
}

func onSmallDisk(t *testing.T, opt diskOptions, test func(*testing.T, *smallDisk)) {
	testutil.VirtualTime(t, func(t *testing.T) {
		d := &smallDisk{t: t, fs: vfs.NewFaulty(vfs.NewMem()), tree: tree.New(), synced: true}
		defer d.tree.Close()
		logger := slog.New(slog.NewTextHandler(&d.log, nil))
		var err error
		d.store, err = storage.Open(storage.Options{DataDir: "/d", FS: slowSnapshots{d.fs, opt.snapshotTakes},
			AutocreateDir: true, AutocreateDB: true, SnapCount: cmp.Or(opt.snapCount, 100_000),
			SnapRetain: opt.retain, Logger: logger})
		d.must(err)
		defer d.store.Close()
		_, err = treefile.Recover(d.store, d.tree, logger)
		d.must(err)
		w := d.tree.Write(nil)
		for i := range 1 + opt.treeMiB*mib/valueBytes {
			create := &proto.CreateTxn{Path: fmt.Sprint("/", i), Data: make([]byte, valueBytes)}
			w.Apply(&proto.Txn{Type: proto.OpCreate, Body: create})
		}
		w.Close()
		d.fs.SetDisk(int64(opt.freeMiB) * mib)
		d.snapshotter = NewSnapshotter(d.store, d.tree, SnapshotterOptions{Logger: logger, MaxLogDelay: testLogDelay,
			SnapExact: opt.snapCount > 0, QuickReplay: storage.Backlog{Steps: 400_000, Bytes: 96 * mib}})
		defer d.snapshotter.Close()
		d.snapshotter.EnableRepair(RepairOptions{Guard: new(vfs.DirGuard), WarnOnly: true})
		test(t, d)
	})
}

func (d *smallDisk) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

// rewrite changes one value until it has logged so many bytes. It returns the longest delay of a write.
func (d *smallDisk) rewrite(bytes int) (longest time.Duration) {
	d.t.Helper()
	value := make([]byte, valueBytes)
	for range bytes / valueBytes {
		began := time.Now()
		d.zxid++
		txn := &proto.Txn{Zxid: d.zxid, Type: proto.OpSetData, Body: &proto.SetDataTxn{Path: "/0", Data: value}}
		var b storage.Batch
		b.Add(txn)
		d.must(d.store.Log().AppendSync(&b))
		w := d.tree.Write(nil)
		w.Apply(txn)
		w.Close()
		d.snapshotter.Logged(d.synced)
		if d.store.Log().SinceSnapshot().Txns == 0 {
			d.snapshots++
		}
		synctest.Wait()
		longest = max(longest, time.Since(began))
	}
	return longest
}

func (d *smallDisk) expectSnapshots(lo, hi int) {
	d.t.Helper()
	if d.snapshots < lo || d.snapshots > hi {
		d.t.Errorf("%d snapshots were due, want %d to %d", d.snapshots, lo, hi)
	}
}

func TestFewLargeWritesTriggerASnapshot(t *testing.T) {
	onSmallDisk(t, diskOptions{freeMiB: 48}, func(t *testing.T, d *smallDisk) {
		d.rewrite(1900 << 10) // below two thirds of a sixteenth
		d.expectSnapshots(0, 0)
		d.synced = false
		d.rewrite(3 * mib)
		d.expectSnapshots(0, 0)
		d.synced = true
		d.rewrite(valueBytes)
		d.expectSnapshots(1, 1)
	})
}

func TestSnapshotOnlyWhereItMakesRoom(t *testing.T) {
	for _, tc := range []struct {
		name      string
		opt       diskOptions
		writeMiB  int
		snapshots int
	}{
		{"the log is smaller than the tree", diskOptions{freeMiB: 64, treeMiB: 6}, 6, 0},
		{"the log is larger than the tree", diskOptions{freeMiB: 64, treeMiB: 6}, 7, 1},
		{"three snapshots exceed a third of the space", diskOptions{freeMiB: 64, treeMiB: 7}, 30, 0},
		{"ten snapshots exceed a third of the space", diskOptions{freeMiB: 64, treeMiB: 2, retain: 10}, 30, 0},
		{"the last 8 MiB are for the log", diskOptions{freeMiB: 8}, 7, 0},
		{"ample space", diskOptions{freeMiB: 1 << 20}, 100, 0},
	} {
		t.Run(tc.name, func(t *testing.T) {
			onSmallDisk(t, tc.opt, func(t *testing.T, d *smallDisk) {
				d.rewrite(tc.writeMiB * mib)
				d.expectSnapshots(tc.snapshots, tc.snapshots)
			})
		})
	}
}

// Purging is off, so the disk fills with files that only a full disk removes. If they did not count as free,
// snapshots would come ever more often, and then stop.
func TestRewritesNeverFillTheDisk(t *testing.T) {
	for _, tc := range []struct {
		name   string
		opt    diskOptions
		lo, hi int
	}{
		{"a small tree", diskOptions{freeMiB: 48}, 35, 70},
		{"a tree of almost a tenth", diskOptions{freeMiB: 48, treeMiB: 4}, 28, 36},
		{"snapRetainCount=30", diskOptions{freeMiB: 48, retain: 30}, 250, 500},
	} {
		t.Run(tc.name, func(t *testing.T) {
			onSmallDisk(t, tc.opt, func(t *testing.T, d *smallDisk) {
				d.rewrite(120 * mib)
				d.expectSnapshots(tc.lo, tc.hi)
			})
		})
	}
}

func TestFreeSpaceIsMeasuredWithTheFileCheck(t *testing.T) {
	onSmallDisk(t, diskOptions{freeMiB: 10_000}, func(t *testing.T, d *smallDisk) {
		for _, step := range []struct{ freeMiB, lo, hi int }{{16, 20, 200}, {10_000, 0, 0}} {
			time.Sleep(time.Minute)
			d.fs.SetDisk(int64(step.freeMiB) * mib) // another program takes the space, or frees it
			time.Sleep(defaultCheckInterval + time.Millisecond)
			d.snapshots = 0
			d.rewrite(32 * mib)
			d.expectSnapshots(step.lo, step.hi)
		}
	})
}

// Writes take no time, so they would fill the disk during the first snapshot.
func TestLogWaitsForASlowSnapshot(t *testing.T) {
	for name, snapCount := range map[string]int{"by default": 0, "with a low snapCount": 10} {
		t.Run(name, func(t *testing.T) {
			opt := diskOptions{freeMiB: 48, snapCount: snapCount, snapshotTakes: 3 * time.Second}
			onSmallDisk(t, opt, func(t *testing.T, d *smallDisk) {
				if longest := d.rewrite(100 * mib); longest != testLogDelay {
					t.Errorf("the longest delay of a write was %v, want %v", longest, testLogDelay)
				}
				if n := len(d.log.Lines("delaying writes")); n == 0 || n > d.snapshots {
					t.Errorf("%d warnings for %d snapshots", n, d.snapshots)
				}
			})
		})
	}
}

// The logs that were rolled during one slow snapshot must not count against the next.
func TestLaterSlowSnapshotDelaysNoSmallWrite(t *testing.T) {
	opt := diskOptions{freeMiB: 48, snapCount: 10, snapshotTakes: 3 * time.Second}
	onSmallDisk(t, opt, func(t *testing.T, d *smallDisk) {
		if longest := d.rewrite(20 * mib); longest != testLogDelay {
			t.Fatalf("the longest delay of a write in the burst was %v, want %v", longest, testLogDelay)
		}
		for range 3 {
			time.Sleep(time.Minute) // the running snapshot ends
			d.snapshots = 0
			longest := d.rewrite(12 * valueBytes)
			d.expectSnapshots(1, 2)
			if longest != 0 {
				t.Errorf("a write was delayed by %v", longest)
			}
		}
	})
}

// In an ensemble, the tree can be ahead of the log. Its snapshot then waits for the log, which must not wait too.
func TestLogDoesNotWaitForASnapshotThatNeedsIt(t *testing.T) {
	onSmallDisk(t, diskOptions{freeMiB: 48}, func(t *testing.T, d *smallDisk) {
		d.rewrite(valueBytes)
		d.snapshotter.owed.Add(1)
		done, ahead := make(chan error), d.zxid+50
		go func() { done <- d.snapshotter.covered(ahead) }()
		if longest := d.rewrite(50 * valueBytes); longest != 0 {
			t.Errorf("a write was delayed by %v", longest)
		}
		d.must(<-done)
		d.snapshotter.owed.Add(-1)
	})
}
