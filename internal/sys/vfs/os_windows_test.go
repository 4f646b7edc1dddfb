// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/windows"
)

func TestFileInUse(t *testing.T) {
	name := filepath.Join(t.TempDir(), "file")
	scanner, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	time.AfterFunc(100*time.Millisecond, func() { scanner.Close() })
	if err := WriteFileAtomic(OS, name, []byte("new")); err != nil {
		t.Fatal(err)
	}
	reader, err := Open(OS, name)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	if err := errors.Join(OS.Rename(name, name+"2"), OS.Remove(name+"2")); err != nil {
		t.Error(err)
	}
	if got, err := io.ReadAll(reader); string(got) != "new" {
		t.Errorf("read %q, %v", got, err)
	}
}

func TestRoomOnWindows(t *testing.T) {
	if free, err := OS.Free(t.TempDir()); free <= 0 {
		t.Errorf("%d bytes are free, %v", free, err)
	}
	if !NoRoom(pathErr("write", "log", windows.ERROR_DISK_FULL)) || NoRoom(windows.ERROR_ACCESS_DENIED) {
		t.Error("NoRoom does not know the system's errors")
	}
}

func TestGuardedMkdirAllCreatesParents(t *testing.T) {
	var guard DirGuard
	dir := filepath.Join(t.TempDir(), "data", "version-2")
	if err := guard.FS().MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if info, err := OS.Stat(dir); err != nil || !info.Dir {
		t.Errorf("found %+v, %v", info, err)
	}
}
