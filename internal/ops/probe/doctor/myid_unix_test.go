// SPDX-License-Identifier: Apache-2.0

//go:build unix

package doctor

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// This test must not be parallel: it changes the user of the process.
func TestUnreadableMyIDIsNotMissing(t *testing.T) {
	dir := t.TempDir()
	data, file := filepath.Join(dir, "data"), filepath.Join(dir, "zoo.cfg")
	must(t, os.Rename(writeConfig(t, data, three), file))
	write(t, filepath.Join(data, "myid"), "1")
	for path, mode := range map[string]os.FileMode{filepath.Dir(dir): 0o755, dir: 0o755, file: 0o644, data: 0} {
		must(t, os.Chmod(path, mode))
	}
	defer os.Chmod(data, 0o755)
	if os.Geteuid() == 0 { // root may read any directory
		const nobody = 65534
		must(t, syscall.Seteuid(nobody))
		defer func() { must(t, syscall.Seteuid(0)) }()
	}
	has(t, offline(t).finds(file, "error config .*myid: .*permission denied"), "sudo paddock doctor "+file)
}

// This test must not be parallel either.
func TestUnwritableDataDirectory(t *testing.T) {
	dir := t.TempDir()
	file, files := writeConfig(t, dir, ""), filepath.Join(dir, "version-2")
	must(t, os.Mkdir(files, 0o555))
	c := offline(t)
	c.Skip = nil
	if os.Geteuid() == 0 {
		const nobody = 65534
		must(t, os.Chown(dir, nobody, nobody))
		must(t, os.Chmod(filepath.Dir(dir), 0o755))
		has(t, c.finds(file, `error disk .* the server's user \(uid 65534\) cannot write`), "chown -hR 65534 "+files)
		must(t, os.Chown(files, nobody, nobody))
		must(t, syscall.Seteuid(nobody))
		defer func() { must(t, syscall.Seteuid(0)) }()
	}
	c.finds(file, "error disk .* this user cannot write")
}
