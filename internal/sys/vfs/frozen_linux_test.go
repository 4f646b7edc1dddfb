// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"paddock/internal/test/testutil"
)

// TestTimedFrozen: nothing else waits for a write to a file system that is frozen, as one
// is for a backup, not even on the only processor.
func TestTimedFrozen(t *testing.T) {
	testutil.Timed(t)
	dir := t.TempDir()
	image, at := filepath.Join(dir, "image"), filepath.Join(dir, "mounted")
	run := func(command string, args ...string) {
		t.Helper()
		if out, err := exec.Command(command, args...).CombinedOutput(); err != nil {
			t.Skipf("%s: %v: %s", command, err, out)
		}
	}
	if err := os.WriteFile(image, make([]byte, 16<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(at, 0o700); err != nil {
		t.Fatal(err)
	}
	run("mkfs.ext4", "-q", "-F", image)
	run("mount", "-o", "loop", image, at)
	defer exec.Command("umount", "-l", at).Run()
	f, err := os.Create(filepath.Join(at, "x"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))

	const frozen = time.Second
	thaw := exec.Command("sh", "-c", `sleep 1; fsfreeze -u "$0"`, at)
	run("fsfreeze", "-f", at)
	if err := thaw.Start(); err != nil {
		exec.Command("fsfreeze", "-u", at).Run()
		t.Fatal(err)
	}
	begun, done := time.Now(), make(chan error)
	go func() {
		_, err := osFile{f}.WriteAt([]byte("x"), 0)
		done <- errors.Join(err, osFile{f}.Datasync())
	}()
	longest, last, waits := time.Duration(0), begun, true
	for waits {
		select {
		case err := <-done:
			if took := time.Since(begun); err != nil || took < frozen/2 {
				t.Errorf("written after %v, %v: it did not wait", took, err)
			}
			waits = false
		case <-time.After(time.Millisecond):
		}
		longest, last = max(longest, time.Since(last)), time.Now()
	}
	if longest > frozen/2 {
		t.Errorf("nothing else ran for %v", longest)
	}
	thaw.Wait()
}
