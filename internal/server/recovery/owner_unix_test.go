// SPDX-License-Identifier: Apache-2.0

//go:build unix

package recovery

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
	"paddock/internal/sys/vfs"
)

func TestRecoveryByRootKeepsTheOwner(t *testing.T) {
	const server = 65534
	dir := t.TempDir()
	file := filepath.Join(dir, "zoo.cfg")
	keys := "dataDir=" + dir + "\nclientPort=2181\ninitLimit=10\nsyncLimit=5\nreconfigEnabled=true\nstandaloneEnabled=false\n"
	must(t, os.WriteFile(file, []byte(keys+"server.1=10.0.0.1:2888:3888\n"), 0o600))
	must(t, os.WriteFile(datadir.MyIDPath(dir), []byte("1"), 0o600))
	must(t, os.Mkdir(datadir.Files(dir), 0o700))
	writeData(t, dir)
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error { return os.Chown(path, server, server) })
	if err != nil {
		t.Skip("needs root, for two users:", err)
	}
	cfg, err := config.Load(config.Source{File: file})
	must(t, err)
	gone, err := ParseGone([]string{"2=10.0.0.2:2888:3888"})
	must(t, err)
	_, err = Stopped(t.Context(), cfg, gone, false, vfs.OS, nobody, func(warning string) { t.Error(warning) })
	must(t, err)

	if written, _ := filepath.Glob(file + ".dynamic.*"); len(written) != 1 {
		t.Errorf("the dynamic files are %v", written)
	}
	must(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		must(t, err)
		info, err := os.Lstat(path)
		must(t, err)
		if owner := info.Sys().(*syscall.Stat_t).Uid; owner != server {
			t.Errorf("%s belongs to user %d", path, owner)
		}
		return nil
	}))
}
