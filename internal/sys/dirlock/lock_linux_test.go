// SPDX-License-Identifier: Apache-2.0

package dirlock

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
)

// asNobody runs do with the rights that a user without any has to files.
func asNobody(t *testing.T, do func()) {
	if os.Geteuid() != 0 {
		do()
		return
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // for good: the thread ends with the goroutine
		if err := syscall.Setfsuid(65534); err != nil {
			t.Error(err)
			return
		}
		do()
	}()
	<-done
}

// A data directory that only its owner may write to, with a version-2 that the server
// may write to, is one that Apache's server takes. Two servers refuse each other there
// too, whichever has more permissions.
func TestLockWhereOnlyVersion2IsWritable(t *testing.T) {
	lock := func(t *testing.T, dir string, nobody bool) (unlock func(), err error) {
		t.Helper()
		if do := func() { unlock, err = Lock(dir) }; nobody {
			asNobody(t, do)
		} else {
			do()
		}
		return unlock, err
	}
	for _, c := range []struct {
		name          string
		used          bool // by the owner, before
		first, second bool // runs as the user nobody
	}{
		{"two without rights", false, true, true},
		{"two without rights, after the owner", true, true, true},
		{"the owner after one without", false, true, false},
		{"the owner after one without, and before", true, true, false},
		{"one without after the owner", true, false, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			if os.Geteuid() != 0 && !(c.first && c.second) {
				t.Skip("needs root, for two users")
			}
			dir := t.TempDir()
			for path, mode := range map[string]os.FileMode{filepath.Dir(dir): 0o755, dir: 0o755, filepath.Join(dir, "version-2"): 0o777} {
				os.Mkdir(path, mode)
				if err := os.Chmod(path, mode); err != nil {
					t.Fatal(err)
				}
			}
			if c.used {
				unlock, err := lock(t, dir, false)
				if err != nil {
					t.Fatal(err)
				}
				unlock()
			}
			if err := os.Chmod(dir, 0o555); err != nil {
				t.Fatal(err)
			}
			defer os.Chmod(dir, 0o755)
			unlock, err := lock(t, dir, c.first)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := lock(t, dir, c.second); err == nil || !strings.Contains(err.Error(), "in use by another paddock server") {
				t.Errorf("the second: %v", err)
			}
			unlock()
			if unlock, err = lock(t, dir, c.second); err != nil {
				t.Fatalf("after the first has ended: %v", err)
			}
			unlock()
		})
	}
}
