// SPDX-License-Identifier: Apache-2.0

package handover

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// paddock backs Apache's server up under load, and Apache's server starts from the restore.
func TestBackupOfReference(t *testing.T) {
	p := newPlace(t)
	program, isPaddock := strings.CutSuffix(os.Getenv("SUT"), " server")
	if !isPaddock {
		t.Skip("the server under test is not paddock")
	}
	run := func(want string, args ...string) {
		if out, err := exec.Command(program, args...).CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
			t.Errorf("%v: %v: %s", args, err, out)
		}
	}
	cfg, backup := filepath.Join(p.dir, "zoo.cfg"), filepath.Join(p.dir, "backup")
	p.start(kinds[0])
	c := newCrew(t, p.addr)
	c.load(t, 800, func() { run("backup=full", "backup", "--fast", "--from", cfg, backup) })
	c.load(t, 800, func() { run("backup=incremental", "backup", "--fast", "--from", cfg, backup) })
	before := readTree(t, p.addr)
	run("backup=incremental", "backup", "--fast", "--from", cfg, backup)
	p.end(syscall.SIGKILL)
	must(t, os.RemoveAll(filepath.Join(p.dir, "data")))
	run("restored=", "restore", "--expire-sessions=false", "--from", backup, "--to", cfg)
	p.start(kinds[0])
	sameTree(t, "after the restore", before, readTree(t, p.addr))
	c.verify(t)
	p.checkDigest(kinds[0])

	p.end(syscall.SIGKILL)
	must(t, os.RemoveAll(filepath.Join(p.dir, "data")))
	run("sessions=0", "restore", "--from", backup, "--to", cfg)
	p.start(kinds[0])
	after := readTree(t, p.addr)
	for path := range before {
		ephemeral := strings.HasSuffix(path, "/e") || strings.HasSuffix(path, "/e2")
		if _, exists := after[path]; exists == ephemeral {
			t.Errorf("after a restore, %s exists: %t", path, exists)
		}
	}
	p.checkDigest(kinds[0])
}
