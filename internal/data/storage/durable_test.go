// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

// TestCrashLosesNothingSynced crashes at random moments, in every way that the
// memory file system knows, and looks for what was promised.
func TestCrashLosesNothingSynced(t *testing.T) {
	for seed := range uint64(testutil.Sample(10, 40)) {
		rng := rand.New(rand.NewPCG(seed, 7))
		m := vfs.NewMem()
		promised := proto.Zxid(0)
		for life := range 6 {
			o := testOptions(m)
			o.SnapCount = 40
			o.PreAlloc = int64(rng.IntN(3)) * 8192
			o.Compression = []string{"", "gz", "snappy"}[rng.IntN(3)]
			s := mustOpen(t, o)
			tree := newInitialTree()
			r, err := s.Recover(tree)
			if err != nil {
				t.Fatalf("seed %d, life %d: %v", seed, life, err)
			}
			if r.LastZxid < promised {
				t.Fatalf("seed %d, life %d: %s was promised, %+v", seed, life, promised, r)
			}
			if r.NeedsSnapshot {
				writeSnapshot(t, s, 0)
			}
			z := r.LastZxid + 1
			for range rng.IntN(60) {
				var b Batch
				for range 1 + rng.IntN(4) {
					x := testTxn(z)
					b.Add(x)
					tree.Replay(x)
					z++
				}
				if err := s.Log().Append(&b); err != nil {
					t.Fatal(err)
				}
				if rng.IntN(3) > 0 {
					if err := s.Log().Sync(); err != nil {
						t.Fatal(err)
					}
					promised = z - 1
				}
				if s.Log().WantsSnapshot() {
					s.Log().Roll()
					promised = z - 1
					w, err := s.CreateSnapshot(promised)
					if err != nil {
						t.Fatal(err)
					}
					tree.loaded.nodes = nil
					for _, n := range tree.nodes {
						n.aclKey = -1
					}
					if err := tree.writeTo(w); err != nil {
						t.Fatal(err)
					}
					if rng.IntN(4) > 0 { // or it is still being written
						if _, _, err := w.Finish(promised, &SnapDigest{promised, 2, tree.digest}); err != nil {
							t.Fatal(err)
						}
						if _, err := s.Purge(); err != nil {
							t.Fatal(err)
						}
					}
				}
			}
			var how *rand.Rand
			if rng.IntN(2) > 0 {
				how = rng
			}
			crashed := m.CrashClone(how)
			s.Close() // of the server that is no more
			m = crashed
		}
	}
}

func TestFailedSyncIsFinal(t *testing.T) {
	f := vfs.NewFaulty(vfs.NewMem())
	s := started(t, testOptions(f))
	appendTxns(t, s, 1, 1)
	var b Batch
	b.Add(testTxn(2))
	if err := s.Log().Append(&b); err != nil {
		t.Fatal(err)
	}
	f.FailSyncs("log.", syscall.EIO)
	first := s.Log().Sync()
	if !errors.Is(first, syscall.EIO) || !strings.Contains(first.Error(), filepath.FromSlash("/d/version-2/log.1")) {
		t.Errorf("Sync: %v", first)
	}
	f.FailSyncs("", nil)
	b.Reset()
	b.Add(testTxn(3))
	for what, err := range map[string]error{"Sync": s.Log().Sync(), "Append": s.Log().Append(&b), "Close": s.Close()} {
		if err != first {
			t.Errorf("%s after a failed sync: %v", what, err)
		}
	}
}

// TestFailedSyncIsNotBuiltOn: what the disk did not take is still in the system's
// memory when the server is started again. Then the power fails: what was
// acknowledged meanwhile must be there.
func TestFailedSyncIsNotBuiltOn(t *testing.T) {
	for synced := range proto.Zxid(3) {
		m := vfs.NewMem()
		f := vfs.NewFaulty(m)
		s := started(t, testOptions(f))
		for z := range synced {
			appendTxns(t, s, z+1, 1)
		}
		var b Batch
		b.Add(testTxn(synced + 1))
		if err := s.Log().Append(&b); err != nil {
			t.Fatal(err)
		}
		f.FailSyncs("log.", syscall.EIO)
		if err := s.Log().Sync(); !errors.Is(err, syscall.EIO) {
			t.Fatalf("Sync: %v", err)
		}
		m.Launder()
		f.FailSyncs("", nil)
		s.Close()

		s = mustOpen(t, testOptions(f))
		r, err := s.Recover(newMapTree())
		if err != nil || r.LastZxid < synced {
			t.Fatalf("after %s: %+v, %v", synced, r, err)
		}
		appendTxns(t, s, r.LastZxid+1, 2)
		if r := mustRecover(t, m.CrashClone(nil), newMapTree()); r.LastZxid != s.Log().LastZxid() {
			t.Errorf("after %s: %+v, acknowledged was %s", synced, r, s.Log().LastZxid())
		}
	}
}

// TestFailedSyncAtTheStart: a killed server left writes in the page cache, and they fail
// when the next server starts. The kernel reports that once and marks the pages clean. A
// third server must rewrite them before it builds on them.
func TestFailedSyncAtTheStart(t *testing.T) {
	m := vfs.NewMem()
	f := vfs.NewFaulty(m)
	s := started(t, testOptions(f))
	appendTxns(t, s, 1, 1)
	var b Batch
	b.Add(testTxn(2))
	if err := s.Log().Append(&b); err != nil {
		t.Fatal(err)
	}

	f.FailSyncs("log.", syscall.EIO)
	if _, err := mustOpen(t, testOptions(f)).Recover(newMapTree()); !errors.Is(err, syscall.EIO) {
		t.Fatalf("Recover: %v", err)
	}
	m.Launder()
	f.FailSyncs("", nil)

	s = mustOpen(t, testOptions(f))
	r, err := s.Recover(newMapTree())
	if err != nil {
		t.Fatal(err)
	}
	appendTxns(t, s, r.LastZxid+1, 2)
	if r := mustRecover(t, m.CrashClone(nil), newMapTree()); r.LastZxid != s.Log().LastZxid() {
		t.Errorf("%+v, acknowledged was %s", r, s.Log().LastZxid())
	}
}

// TestFailedSyncOfName: a log whose name is not durable is not durable.
func TestFailedSyncOfName(t *testing.T) {
	f := vfs.NewFaulty(vfs.NewMem())
	s := started(t, testOptions(f))
	f.FailSyncs(filepath.FromSlash("/d/version-2"), syscall.EIO)
	var b Batch
	b.Add(testTxn(1))
	if err := s.Log().Append(&b); err != nil {
		t.Fatal(err)
	}
	if err := s.Log().Sync(); !errors.Is(err, syscall.EIO) {
		t.Errorf("Sync: %v", err)
	}
}

// TestFailedSyncOfZeros: an error that preallocation receives may be the only
// report of a lost write.
func TestFailedSyncOfZeros(t *testing.T) {
	f := vfs.NewFaulty(vfs.NewMem())
	o := testOptions(f)
	o.PreAlloc = 1 << 20
	s := started(t, o)
	f.FailSyncs("log.", syscall.EIO)
	var b Batch
	b.Add(testTxn(1))
	err := s.Log().Append(&b) // may already return the error
	pad := s.Log().file.pad
	testutil.Await(t, "the padder to meet the error", func() bool { return pad.failure() != nil })
	f.FailSyncs("", nil)
	if err == nil {
		err = s.Log().Sync()
	}
	if !errors.Is(err, syscall.EIO) {
		t.Errorf("the appender did not get the error: %v", err)
	}
}

// TestFullDisk: nothing is promised that is not on the disk, the message names
// file and room, and the server starts again when there is room.
func TestFullDisk(t *testing.T) {
	for _, prealloc := range []int64{0, 64 << 10} {
		for room := int64(0); room < 400; room += 7 {
			m := vfs.NewMem()
			f := vfs.NewFaulty(m)
			o := testOptions(f)
			o.PreAlloc = prealloc
			s := started(t, o)
			f.SetRoom(room)
			promised := proto.Zxid(0)
			var err error
			for z := proto.Zxid(1); z < 1000 && err == nil; z++ {
				var b Batch
				b.Add(testTxn(z))
				if err = s.Log().Append(&b); err == nil {
					if err = s.Log().Sync(); err == nil {
						promised = z
					}
				}
			}
			if !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), filepath.FromSlash("/d/version-2/log.1")) || !strings.Contains(err.Error(), "are free") {
				t.Fatalf("room %d: %v", room, err)
			}
			var b Batch
			b.Add(testTxn(1000))
			f.SetRoom(-1)
			if again := s.Log().Append(&b); again != err {
				t.Fatalf("room %d: the log lives on: %v", room, again)
			}
			s.Close()
			for _, disk := range []vfs.FS{m.CrashClone(nil), m} { // the machine fell too, or only the server
				r := mustRecover(t, disk, newMapTree())
				if r.LastZxid < promised {
					t.Fatalf("room %d: %s was promised, %+v", room, promised, r)
				}
				s := started(t, testOptions(disk))
				appendTxns(t, s, r.LastZxid+1, 5)
				s.Close()
				if r := mustRecover(t, disk, newMapTree()); r.LastZxid < promised+5 {
					t.Fatalf("room %d: after going on %+v", room, r)
				}
			}
		}
	}
}

func TestFullDiskDuringSnapshot(t *testing.T) {
	for _, compression := range []string{"", "gz", "snappy"} {
		f := vfs.NewFaulty(vfs.NewMem())
		o := testOptions(f)
		o.Compression = compression
		s := started(t, o)
		before := fingerprint(t, f)
		f.SetRoom(100)
		w, err := s.CreateSnapshot(9)
		if err != nil {
			t.Fatal(err)
		}
		newInitialTree().writeTo(w)
		if _, _, err := w.Finish(9, nil); !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), "snapshot.9") {
			t.Errorf("Finish: %v", err)
		}
		w.Abort()
		if after := fingerprint(t, f); after != before {
			t.Errorf("left behind:\n%s", after)
		}
	}
}

// TestCrashAfterKill kills a server between a write and its sync, so that the
// next one recovers it from the system's memory and goes on. Then the power
// fails: what the second server built on must be there.
func TestCrashAfterKill(t *testing.T) {
	for _, c := range []struct {
		name  string
		named bool // the first log's name was durable
	}{{"unsynced entries", true}, {"an unsynced log", false}} {
		t.Run(c.name, func(t *testing.T) {
			m := vfs.NewMem()
			s := started(t, testOptions(m))
			if c.named {
				appendTxns(t, s, 1, 1)
			}
			first := s.Log().LastZxid() + 1
			var b Batch
			b.Add(testTxn(first))
			if err := s.Log().Append(&b); err != nil {
				t.Fatal(err)
			}

			tree := newMapTree()
			killed := mustOpen(t, testOptions(m))
			if _, err := killed.Recover(tree); err != nil {
				t.Fatal(err)
			}
			appendTxns(t, killed, first+1, 1)

			tree = newMapTree()
			if r := mustRecover(t, m.CrashClone(nil), tree); r.LastZxid != first+1 {
				t.Errorf("after the power failure: %+v, want zxid %s", r, first+1)
			}
		})
	}
}

// TestSnapshotsAreNotWrittenAgain: only the end of a log is.
func TestSnapshotsAreNotWrittenAgain(t *testing.T) {
	f := vfs.NewFaulty(vfs.NewMem())
	started(t, testOptions(f)).Close()
	f.FailWrites("snapshot.", syscall.EIO)
	if _, err := mustOpen(t, testOptions(f)).Recover(newMapTree()); err != nil {
		t.Error(err)
	}
}
