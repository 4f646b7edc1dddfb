// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"io/fs"
	"testing"
	"time"

	"paddock/internal/data/lineage"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

var errOneCall = errors.New("this call to the disk fails")

// failingOnce is a file system on which one call fails. Only one goroutine may use it.
type failingOnce struct {
	vfs.FS
	left int // calls before the one that fails
}

func (f *failingOnce) call(do func() error) error {
	f.left--
	if f.left == -1 {
		return errOneCall
	}
	return do()
}

func (f *failingOnce) OpenFile(name string, flag int, perm fs.FileMode) (file vfs.File, err error) {
	err = f.call(func() error {
		file, err = f.FS.OpenFile(name, flag, perm)
		return err
	})
	if err != nil {
		return nil, err
	}
	return fileFailingOnce{file, f}, nil
}

func (f *failingOnce) ReadDir(name string) (files []vfs.Info, err error) {
	err = f.call(func() error {
		files, err = f.FS.ReadDir(name)
		return err
	})
	return files, err
}

func (f *failingOnce) Stat(name string) (info vfs.Info, err error) {
	err = f.call(func() error {
		info, err = f.FS.Stat(name)
		return err
	})
	return info, err
}

func (f *failingOnce) Rename(from, to string) error {
	return f.call(func() error { return f.FS.Rename(from, to) })
}

func (f *failingOnce) Remove(name string) error {
	return f.call(func() error { return f.FS.Remove(name) })
}

func (f *failingOnce) SyncDir(name string) error {
	return f.call(func() error { return f.FS.SyncDir(name) })
}

func (f *failingOnce) MkdirAll(name string, perm fs.FileMode) error {
	return f.call(func() error { return f.FS.MkdirAll(name, perm) })
}

type fileFailingOnce struct {
	vfs.File
	fs *failingOnce
}

func (h fileFailingOnce) Sync() error     { return h.fs.call(h.File.Sync) }
func (h fileFailingOnce) Datasync() error { return h.fs.call(h.File.Datasync) }

func (h fileFailingOnce) Size() (size int64, err error) {
	err = h.fs.call(func() error {
		size, err = h.File.Size()
		return err
	})
	return size, err
}

// A member restarts, takes a snapshot, keeps its files, truncates its log and purges. Whichever call
// to the disk fails, the next start finds every transaction that was not truncated on purpose.
func TestFailureOfAnyCallLosesNothing(t *testing.T) {
	const cut, last = proto.Zxid(12), proto.Zxid(15)
	before := vfs.NewMem()
	s := started(t, testOptions(before))
	for z := proto.Zxid(1); z < last; z += 3 {
		appendTxns(t, s, z, 3)
		s.Log().Roll()
		writeSnapshot(t, s, z+2)
	}
	s.Close()

	for calls := 0; ; calls++ {
		mem := before.CrashClone(nil)
		disk := &failingOnce{mem, calls}
		var s *Store
		var kept ReplacedData
		least := last
		steps := []func() error{
			func() (err error) { s, err = Open(testOptions(disk)); return err },
			func() error { _, err := s.Recover(newMapTree()); return err },
			func() error { _, _, err := s.LoadEpochs(last); return err },
			func() error { _, err := s.ReadLineage(); return err },
			func() error { return s.WriteLineage(lineage.Lineage{ID: "a", Served: true}) },
			func() error { return s.WriteDigestNote([]byte("{}")) },
			func() error { return s.ReadRange(3, last, func(proto.Zxid, []byte) error { return nil }) },
			func() error { _, err := s.ProbeLog(3, 1<<20); return err },
			func() error { return tryWriteSnapshot(s, last) },
			func() (err error) { kept, err = s.Keep("a test", true, cut); return err },
			func() error { return s.KeepTree(&kept, last) },
			func() error { least = cut; _, err := s.Truncate(cut); return err },
			func() error { return s.NoteReach(time.Now()) },
			func() error { _, err := s.Purge(); return err },
			func() error { return s.ExpireKept(time.Now().Add(2 * KeepFor)) },
		}
		var failure error
		for _, step := range steps {
			failure = step()
			if failure != nil {
				break
			}
		}
		if s != nil {
			s.Close()
		}
		if got := mustRecover(t, mem.CrashClone(nil), newMapTree()).LastZxid; got < least {
			t.Fatalf("after a failure of call %d (%v), the data ends at %s, before %s", calls, failure, got, least)
		}
		if disk.left < 0 {
			continue
		}
		if failure != nil {
			t.Fatalf("without a failing call: %v", failure)
		}
		return
	}
}
