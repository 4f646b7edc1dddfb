// SPDX-License-Identifier: Apache-2.0

//go:build unix

package server_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

func TestOthersReadDataFilesOnlyIfTheyCouldBefore(t *testing.T) {
	probe := filepath.Join(t.TempDir(), "probe")
	s := servertest.Start(t, servertest.Options{DataDir: t.TempDir(), Settings: map[string]string{"preAllocSize": "64"}})
	must(t, os.WriteFile(probe, nil, 0o644))
	info, err := os.Stat(probe)
	must(t, err)
	allowed := info.Mode().Perm() // by the umask

	files := func() []string {
		all, err := filepath.Glob(filepath.Join(s.DataDir, "version-2", "[ls][on][ga]*.*"))
		must(t, err)
		return all
	}
	check := func(mode fs.FileMode, atLeast int) {
		c := servertest.Connect(t, s.Addr())
		_, err := c.Create(t.Context(), "/a", nil, zk.OpenACL, zk.Sequential)
		must(t, err)
		c.Close()
		must(t, s.Local().Snapshot())
		must(t, s.Stop())
		if len(files()) < atLeast {
			t.Fatalf("too few files: %q", files())
		}
		for _, file := range files() {
			info, err := os.Stat(file)
			must(t, err)
			if got := info.Mode().Perm(); got != mode&allowed {
				t.Errorf("%s has mode %v, want %v", file, got, mode&allowed)
			}
		}
	}
	check(0o640, 3)
	for i, mode := range []fs.FileMode{0o644, 0o640} {
		for _, file := range files() {
			must(t, os.Chmod(file, mode&allowed))
		}
		must(t, s.Start())
		check(mode, 5+i)
	}
}
