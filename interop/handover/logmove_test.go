// SPDX-License-Identifier: Apache-2.0

package handover

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"paddock/internal/data/datadir"
	"paddock/internal/sys/vfs"
)

// A container moves the logs of the official image to /data. A rollback then names that as the log directory.
func TestRollbackAfterALogMove(t *testing.T) {
	p := newPlace(t)
	move := datadir.LogMove{FS: vfs.OS, From: filepath.Join(p.dir, "datalog"), DataDir: filepath.Join(p.dir, "data")}
	file := filepath.Join(p.dir, "zoo.cfg")
	cfg, err := os.ReadFile(file)
	must(t, err)
	start := func(kind, logDir string) {
		must(t, os.WriteFile(file, []byte(string(cfg)+"dataLogDir="+logDir+"\n"), 0o600))
		p.start(kind)
	}
	kill := func() { p.end(syscall.SIGKILL) }

	start("reference", move.From)
	c := newCrew(t, p.addr)
	c.load(t, 2000, kill)
	must(t, move.Copy())
	must(t, move.Commit())

	start("sut", move.DataDir)
	c.verify(t)
	c.load(t, 500, kill)

	start("reference", move.DataDir)
	c.verify(t)
	p.checkDigest("reference")
}
