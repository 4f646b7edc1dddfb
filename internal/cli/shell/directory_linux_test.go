// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"path/filepath"
	"syscall"
	"testing"
)

func TestExportToAPipeAsDirectory(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	wantRun(t, serverWith(t, "create /a"), exitFailed, withPaths("export /a --dir @", pipe), "is not a directory")
}
