// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"bytes"
	"path/filepath"
	"testing"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/dirtest"
	"paddock/proto"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// withLogDir puts the logs in their own directory, so that syncing the snapshots' directory does not cover them.
func withLogDir(f vfs.FS) Options {
	o := testOptions(f)
	o.LogDir = "/l"
	return o
}

// wantDurable checks that a power failure leaves the file as it is now.
func wantDurable(t *testing.T, m *vfs.Mem, path string) {
	t.Helper()
	want, err := vfs.ReadFile(m, path)
	must(t, err)
	got, err := vfs.ReadFile(m.CrashClone(nil), path)
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("after a power failure, %s has %d of %d bytes: %v", path, len(got), len(want), err)
	}
}

func fileSize(t *testing.T, f vfs.FS, path string) int64 {
	t.Helper()
	info, err := f.Stat(path)
	must(t, err)
	return info.Size
}

func TestOpenSyncsNewDirectories(t *testing.T) {
	m := vfs.NewMem()
	must(t, m.MkdirAll("/", 0o755))
	disk := dirtest.Wrap(t, m, "/")
	o := withLogDir(disk)
	o.DataDir = "/var/lib/data"
	s := mustOpen(t, o)
	defer s.Close()
	disk.CheckSynced()
}

func TestKeptFilesAreDurable(t *testing.T) {
	m := vfs.NewMem()
	must(t, m.MkdirAll("/", 0o755))
	disk := dirtest.Wrap(t, m, "/")
	s := started(t, withLogDir(disk))
	defer s.Close()
	appendTxns(t, s, 1, 3)

	k := keep(t, s, true, Latest)
	disk.CheckSynced()
	if end := endOf(t, m.CrashClone(nil), k); end != 3 {
		t.Errorf("after a power failure, the kept files end at %s, want 0x3", end)
	}

	writeSnapshot(t, s, 3)
	must(t, s.KeepTree(&k, 3))
	disk.CheckSynced()
	wantDurable(t, m, filepath.Join(k.Dirs[0], keptTree, "snapshot.3"))
}

// A server can be killed before it syncs a directory. The next one serves those files, so it must sync their names.
func TestRecoverSyncsFileNames(t *testing.T) {
	m := vfs.NewMem()
	killed := started(t, withLogDir(skipsDirSync{m}))
	appendTxns(t, killed, 1, 3)
	must(t, killed.Close())

	s := started(t, withLogDir(m))
	defer s.Close()
	wantDurable(t, m, "/d/version-2/snapshot.0")
	wantDurable(t, m, "/l/version-2/log.1")
}

type skipsDirSync struct{ vfs.FS }

func (skipsDirSync) SyncDir(string) error { return nil }

// A snapshot that came back without its logs would look like a usable fallback.
func TestPurgeSyncsSnapshotRemovalsFirst(t *testing.T) {
	m := vfs.NewMem()
	disk := &stepFS{m, func() {}}
	s := started(t, withLogDir(disk))
	defer s.Close()
	for z := proto.Zxid(1); z <= 6; z++ {
		appendTxns(t, s, z, 1)
		must(t, s.Log().closeFiles())
		writeSnapshot(t, s, z)
	}

	var crashed *vfs.Mem // at the removal of the first log
	disk.step = func() {
		if exists, _ := vfs.Exists(m, "/l/version-2/log.1"); !exists && crashed == nil {
			crashed = m.CrashClone(nil)
		}
	}
	_, err := s.Purge()
	must(t, err)
	if crashed == nil {
		t.Fatal("log.1 was not purged")
	}
	if exists, _ := vfs.Exists(crashed, "/d/version-2/snapshot.0"); exists {
		t.Error("a power failure brings back snapshot.0, whose log was removed")
	}
}

// The disk fills up after the first piece of a large batch is synced. A power failure during the retry
// must not mix the two attempts.
func TestRetriedAppendSyncsItsTruncation(t *testing.T) {
	const path = "/d/version-2/log.1"
	m := vfs.NewMem()
	faulty := vfs.NewFaulty(m)
	disk := &stepFS{faulty, func() {}}
	s := started(t, testOptions(disk))
	defer s.Close()
	appendTxns(t, s, 1, 1)
	want := fileSize(t, m, path)

	var crashed *vfs.Mem // at the last step before the retry extends the file
	s.Log().full = func() bool {
		faulty.SetRoom(-1)
		disk.step = func() {
			if fileSize(t, m, path) == want {
				crashed = m.CrashClone(nil)
			}
		}
		return true
	}
	faulty.SetRoom(flushBytes)
	logTxns(t, s, setData(2, flushBytes+pageSize))
	if crashed == nil {
		t.Fatal("the log was not truncated for a retry")
	}
	if got := fileSize(t, crashed, path); got != want {
		t.Errorf("after a power failure, the log has %d bytes, want %d", got, want)
	}
}

func TestCopiedLogIsDurable(t *testing.T) {
	m := vfs.NewMem()
	must(t, m.MkdirAll("/d", 0o755))
	must(t, putFile(m, "/d/log.1", logOf(1, 3)))
	must(t, CopyLog(m, "/d/log.1", "/d/copy", func(c *LogCopy) error {
		_, err := ReadLog(m, "/d/log.1", AnyLength, c.Add)
		return err
	}))
	wantDurable(t, m, "/d/copy")
}

// A repair renames an unreadable log, which would block a restart if it came back.
func TestRepairSyncsTheLogDirectory(t *testing.T) {
	const path = "/l/version-2/log.1"
	m := vfs.NewMem()
	s := started(t, withLogDir(m))
	defer s.Close()
	appendTxns(t, s, 1, 3)
	must(t, putFile(m, path, []byte("this file is no longer a transaction log")))
	writeSnapshot(t, s, 3)
	must(t, s.FinishRepair(3, 3))
	if exists, _ := vfs.Exists(m.CrashClone(nil), path); exists {
		t.Error("a power failure brings back the unreadable log")
	}
}

// A sync of the log may have to wait for all unsynced data on the disk, so a snapshot must not accumulate it.
func TestLargeSnapshotIsSyncedInSteps(t *testing.T) {
	m := vfs.NewMem()
	s := started(t, testOptions(m))
	defer s.Close()
	w, err := s.CreateSnapshot(1)
	must(t, err)
	defer w.Abort()
	must(t, m.SyncDir(s.snapDir)) // keeps the temporary file in a crash clone
	writeZnodes(t, w, snapSyncStep, snapSyncStep, snapSyncStep)

	written := fileSize(t, m, w.tmp)
	synced := fileSize(t, m.CrashClone(nil), w.tmp)
	if synced == 0 || written-synced >= snapSyncStep {
		t.Errorf("%d of %d bytes are synced, want fewer than %d unsynced", synced, written, snapSyncStep)
	}
}
