// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

// twoDisks has what lies under /l on a disk of its own.
type twoDisks struct {
	vfs.FS
	logs vfs.FS
}

func (f twoDisks) on(name string) vfs.FS {
	if strings.HasPrefix(name, "/l/") {
		return f.logs
	}
	return f.FS
}

func (f twoDisks) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	return f.on(name).OpenFile(name, flag, perm)
}
func (f twoDisks) Remove(name string) error        { return f.on(name).Remove(name) }
func (f twoDisks) Free(name string) (int64, error) { return f.on(name).Free(name) }

// TestFullDiskIsCleared: a log that is many times as large as the disk is written, since
// old files go when there is no room for it. Nothing that is promised is lost, and a
// crash at any time leaves a directory that recovers.
func TestFullDiskIsCleared(t *testing.T) {
	const size, every = 40_000, 40 // bytes of the disk; transactions between snapshots
	for _, logDir := range []string{"", "/l"} {
		for _, prealloc := range []int64{0, 4096, 64 << 10} {
			t.Run(fmt.Sprintf("%s, %d zeros ahead", logDir, prealloc), func(t *testing.T) {
				m := vfs.NewMem()
				snaps, logs := vfs.NewFaulty(m), vfs.NewFaulty(m)
				o := testOptions(twoDisks{snaps, snaps})
				if o.LogDir = logDir; logDir != "" {
					o.FS = twoDisks{snaps, logs}
				}
				var said testutil.Log
				o.PreAlloc, o.Logger = prealloc, slog.New(slog.NewTextHandler(&said, nil))
				s := started(t, o)
				snaps.SetDisk(size)
				logs.SetDisk(size)
				for z := proto.Zxid(1); z < 3000; z += 3 {
					var b Batch
					for i := range proto.Zxid(3) {
						b.Add(testTxn(z + i))
					}
					if err := s.Log().AppendSync(&b); err != nil {
						t.Fatalf("at %s: %v", z, err)
					}
					if z%every < 3 {
						s.Log().Roll()
						if err := s.WithRoom(func() error { return tryWriteSnapshot(s, b.Last) }); err != nil {
							t.Fatalf("at %s: %v", z, err)
						}
					}
					if z%7 == 0 {
						after := testOptions(m.CrashClone(nil))
						after.LogDir = logDir
						if r, err := mustOpen(t, after).Recover(newMapTree()); err != nil || r.LastZxid < b.Last {
							t.Fatalf("%s was promised, %+v, %v", b.Last, r, err)
						}
					}
				}
				if !strings.Contains(said.String(), "removed old snapshots and logs") || !strings.Contains(said.String(), "snapshot.0") {
					t.Errorf("the log does not say what was removed:\n%s", said.String())
				}
				s.Close()
			})
		}
	}
}

// tryWriteSnapshot is writeSnapshot where that may fail.
func tryWriteSnapshot(s *Store, z proto.Zxid) error {
	w, err := s.CreateSnapshot(z)
	if err != nil {
		return err
	}
	newInitialTree().writeTo(w)
	if _, _, err = w.Finish(z, nil); err != nil {
		w.Abort()
	}
	return err
}

// TestFailedFlushOfAFullDisk: what a flush that found no room has left on the disk is not
// known. There is no second try, though old files could go.
func TestFailedFlushOfAFullDisk(t *testing.T) {
	for _, size := range []int{1, 3 * flushBytes} { // the second has flushes in between
		f := vfs.NewFaulty(vfs.NewMem())
		s := started(t, testOptions(f))
		z := proto.Zxid(1)
		for ; z < 6; z++ {
			appendTxns(t, s, z, 1)
			s.Log().Roll()
			writeSnapshot(t, s, z)
		}
		appendTxns(t, s, z, 1)
		before := logNames(t, f)
		f.FailSyncs("log.", syscall.ENOSPC)
		var b Batch
		b.Add(&proto.Txn{Zxid: z + 1, Type: proto.OpSetData, Body: &proto.SetDataTxn{Path: "/n1", Data: make([]byte, size)}})
		first := s.Log().AppendSync(&b)
		f.FailSyncs("", nil)
		if again := s.Log().AppendSync(&b); !errors.Is(first, syscall.ENOSPC) || !strings.Contains(first.Error(), "sync of the transaction log") || again != first {
			t.Errorf("%d bytes: %v, then %v", size, first, again)
		}
		if after := logNames(t, f); !slices.Equal(after, before) {
			t.Errorf("%d bytes: logs %q, before %q", size, after, before)
		}
		s.Close()
	}
}

// copiesOnWrite is a full disk that takes no write at all, not even over what is there,
// until a log or snapshot is removed.
type copiesOnWrite struct{ *vfs.Faulty }

func (f copiesOnWrite) Remove(name string) error {
	err := f.Faulty.Remove(name)
	if base := filepath.Base(name); err == nil && (strings.HasPrefix(base, logPrefix) || strings.HasPrefix(base, snapPrefix)) {
		f.FailWrites("", nil)
	}
	return err
}

// TestStartOnAFullDisk: the start writes the end of the log anew, and epochs. Room is made
// for that, whether the file system says how much it has or not.
func TestStartOnAFullDisk(t *testing.T) {
	for _, c := range []struct {
		name      string
		snapshots proto.Zxid
		says      bool
		starts    bool
	}{
		{"says that it is full", 6, true, true},
		{"says nothing", 6, false, true},
		{"nothing may be removed", 2, true, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := copiesOnWrite{vfs.NewFaulty(vfs.NewMem())}
			s := started(t, testOptions(f))
			z := proto.Zxid(1)
			for ; z <= c.snapshots; z++ {
				appendTxns(t, s, z, 1)
				s.Log().Roll()
				writeSnapshot(t, s, z)
			}
			appendTxns(t, s, z, 1)
			s.Close()
			before := fingerprint(t, f)
			f.FailWrites("", syscall.ENOSPC)
			if c.says {
				f.SetDisk(0)
			}
			s = mustOpen(t, testOptions(f))
			r, err := s.Recover(newMapTree())
			if !c.starts {
				if !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), "free up disk space and restart the server") || fingerprint(t, f) != before {
					t.Errorf("%v, and the directory is\n%s", err, fingerprint(t, f))
				}
				return
			}
			if err != nil || r.LastZxid != z {
				t.Fatalf("%+v, %v", r, err)
			}
			f.SetRoom(-1)
			f.FailWrites("", syscall.ENOSPC)
			if err := s.WriteEpoch(CurrentEpoch, 1); err == nil || !errors.Is(err, syscall.ENOSPC) {
				t.Errorf("with nothing left to remove an epoch is written: %v", err)
			}
			f.FailWrites("", nil)
			appendTxns(t, s, z+1, 1)
		})
	}
}

// cannotRemove is a disk that has failed for removals.
type cannotRemove struct{ vfs.FS }

func (cannotRemove) Remove(string) error { return syscall.EIO }

// The advice to make room is not enough for an operator whose disk has failed.
func TestFullDiskSaysWhyNoRoomWasMade(t *testing.T) {
	disk := vfs.NewFaulty(vfs.NewMem())
	s := started(t, testOptions(disk))
	write := func(z proto.Zxid) error {
		var b Batch
		b.Add(testTxn(z))
		return s.Log().AppendSync(&b)
	}
	for z := proto.Zxid(1); z <= 5; z++ {
		err := write(z)
		if err == nil {
			s.Log().Roll()
			err = tryWriteSnapshot(s, z)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	disk.FS = cannotRemove{disk.FS}
	disk.SetDisk(0)
	snapshotErr := s.WithRoom(func() error { return tryWriteSnapshot(s, 5) })
	for _, err := range []error{snapshotErr, write(6)} {
		if !errors.Is(err, syscall.ENOSPC) || !errors.Is(err, syscall.EIO) {
			t.Errorf("the error is %v", err)
		}
	}
}
