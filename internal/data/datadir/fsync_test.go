// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"os"
	"path/filepath"
	"testing"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/dirtest"
)

func TestInstallDataSyncsBothDirectories(t *testing.T) {
	staged, root := t.TempDir(), t.TempDir()
	dataDir, logDir := filepath.Join(root, "data"), filepath.Join(root, "logs")
	for _, dir := range []string{Files(staged), dataDir, logDir} {
		must(t, os.Mkdir(dir, 0o700))
	}
	disk := dirtest.Install(t, &vfs.OS, root)
	must(t, InstallData(staged, dataDir, logDir))
	disk.CheckSynced()
}

// Only the existence of a record matters, so its content need not be synced.
func TestRecordIsDurable(t *testing.T) {
	dir := t.TempDir()
	disk := dirtest.Install(t, &vfs.OS, dir)
	must(t, Founded.WriteIn(dir))
	disk.CheckSynced()
}

func TestMarkerRemovalIsDurable(t *testing.T) {
	dir := Files("/d")
	for name, remove := range map[string]func(vfs.FS) error{
		membersName: func(f vfs.FS) error { return ForgetMembers(f, "/d") },
		DigestNote:  func(f vfs.FS) error { return NewNotes(f, dir, neverFull{}).WriteDigestNote(nil) },
	} {
		t.Run(name, func(t *testing.T) {
			m, path := vfs.NewMem(), filepath.Join(dir, name)
			must(t, m.MkdirAll(dir, 0o755))
			must(t, vfs.WriteFileAtomic(m, path, []byte("{}")))
			must(t, remove(m))
			if exists, _ := vfs.Exists(m.CrashClone(nil), path); exists {
				t.Error("a power failure brings back the file")
			}
		})
	}
}

// neverFull is a Store that never has to free disk space.
type neverFull struct{ Store }

func (neverFull) WithRoom(write func() error) error { return write() }
