// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestExportToAPipeAsDirectory(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	wantRun(t, serverWith(t, "create /a"), exitFailed, withPaths("export /a --dir @", pipe), "is not a directory")
}

func TestExportThatFailsHalfway(t *testing.T) {
	const variable = "PADDOCK_TEST_FILE_LIMIT"
	if os.Getenv(variable) == "" { // the limit would apply to all tests of this process
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), variable+"=1")
		if out, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return
	}
	content := files{"a": "1", "b": strings.Repeat("x", 9000), "c": "3"}
	addr, dir := serverAddr(t), t.TempDir()
	succeed(t, addr, "import", directoryWith(t, content), "/a")
	var usual syscall.Rlimit
	syscall.Getrlimit(syscall.RLIMIT_FSIZE, &usual)
	syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 8192, Max: usual.Max})
	wantRun(t, addr, exitFailed, withPaths("export /a --dir @", dir), "repeat the export")
	syscall.Setrlimit(syscall.RLIMIT_FSIZE, &usual)
	wantRun(t, addr, exitFailed, withPaths("import -f --prune @ /a", dir), "did not finish")
	succeed(t, addr, "export", "/a", "--dir", dir)
	wantFiles(t, dir, content)
}

// A trial would change the directory's time, and fail if it is read-only.
func TestDryExportWithoutNewNamesWritesNothing(t *testing.T) {
	dir, old := directoryWith(t, files{"f": "old"}), time.Unix(1e9, 0)
	if err := os.Chtimes(dir, old, old); err != nil {
		t.Fatal(err)
	}
	wantRun(t, serverWith(t, "create -p /a/f new"), exitOK, withPaths("export /a -n -f --dir @", dir), "set f\n")
	if info, err := os.Stat(dir); err != nil || !info.ModTime().Equal(old) {
		t.Errorf("the directory has changed: %v", err)
	}
}
