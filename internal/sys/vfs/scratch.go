// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"runtime"

	"paddock/internal/sys/userdir"
)

// Scratch returns an empty file in TMPDIR that is gone when it is closed or the process ends, however it ends.
func Scratch() (*os.File, error) {
	flag := os.O_RDWR | os.O_CREATE | os.O_EXCL
	if runtime.GOOS == "windows" {
		flag |= 0x04000000 // FILE_FLAG_DELETE_ON_CLOSE
	}
	f, err := userdir.OpenFile(filepath.Join(os.TempDir(), "paddock-"+rand.Text()), flag, 0o600)
	if err == nil {
		userdir.Remove(f.Name()) // Windows refuses
	}
	return f, err
}
