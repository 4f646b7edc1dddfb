// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"errors"
	"syscall"
	"testing"
)

// procfs does not support fsync, so its error proves that the system call was made.
func TestSyncDirReachesTheKernel(t *testing.T) {
	if err := OS.SyncDir("/proc"); !errors.Is(err, syscall.EINVAL) {
		t.Errorf("got %v, want EINVAL", err)
	}
}
