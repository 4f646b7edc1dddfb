// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"os"
	"path/filepath"
	"testing"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/dirtest"
)

func TestInstallDataReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		staged, dataDir, logDir := t.TempDir(), t.TempDir(), t.TempDir()
		must(t, os.Mkdir(Files(staged), 0o700))
		fault.Install(&vfs.OS)
		return func() error { return InstallData(staged, dataDir, logDir) }
	})
}

func TestRecordReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		fault.Install(&vfs.OS)
		return func() error { return Founded.WriteIn(t.TempDir()) }
	})
}

func TestForgetMembersReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		m, dir := vfs.NewMem(), Files("/d")
		must(t, m.MkdirAll(dir, 0o755))
		must(t, vfs.WriteFileAtomic(m, filepath.Join(dir, membersName), []byte("{}")))
		return func() error { return ForgetMembers(fault.Wrap(m), "/d") }
	})
}

func TestNoteRemovalReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		m, dir := vfs.NewMem(), Files("/d")
		must(t, m.MkdirAll(dir, 0o755))
		must(t, vfs.WriteFileAtomic(m, filepath.Join(dir, DigestNote), []byte("{}")))
		return func() error { return NewNotes(fault.Wrap(m), dir, neverFull{}).WriteDigestNote(nil) }
	})
}
