// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

func TestBackupFindsTheServerByItsDirectory(t *testing.T) {
	t.Parallel()
	logDir, dir, copied := t.TempDir(), t.TempDir(), t.TempDir()
	s := servertest.Start(t, servertest.Options{Command: paddock("server").Args, Settings: map[string]string{"dataLogDir": logDir}})
	write := func(path string) {
		c, err := zk.Connect(t.Context(), s.Addr())
		must(t, err)
		defer c.Close()
		_, err = c.Create(t.Context(), path, []byte("x"), zk.OpenACL, 0)
		must(t, err)
	}
	write("/a")
	wantPast(t, s.DataDir, "backup "+dir, 0, "backup=full first=0x0 last=0x3 *")
	must(t, os.CopyFS(copied, os.DirFS(s.DataDir)))
	wantPast(t, copied, "backup "+t.TempDir(), 1, "*its server writes them to "+logDir+"*")

	must(t, errors.Join(s.Stop(), s.Start()))
	write("/b")
	s.LosesFiles = true
	must(t, os.Mkdir(filepath.Join(logDir, "version-2", ".writable"), 0o755)) // makes the server's repair fail
	must(t, os.Remove(filepath.Join(logDir, "version-2", "log.4")))
	for _, from := range []string{s.DataDir, s.ConfigFile()} {
		wantPast(t, from, "backup "+dir, 1, "*lack the server's last transaction, 0x6*")
	}

	// The port of a stopped server may be another's.
	must(t, s.Stop())
	wantPast(t, s.DataDir, "backup "+dir, 0, "backup=incremental first=0x3 last=0x3 *")
	wantPast(t, s.ConfigFile(), "backup "+dir, 0, "*warning: cannot get the server's last zxid*",
		"backup=incremental *")
}

func TestCommandsOnACutBackup(t *testing.T) {
	t.Parallel()
	s, dir, to := startServer(t, paddock("server")), t.TempDir(), t.TempDir()
	deleteConfig(t, s)
	wantPast(t, s.DataDir, "backup "+dir, 0, "backup=full *")
	wantPast(t, dir, "backup verify", 0, "first=0x0 last=0x* until=*", "status=ok last=0x*")
	archive, err := paddock("backup", "--from", dir, "-").Output()
	name := filepath.Join(t.TempDir(), "backup.tar")
	must(t, errors.Join(err, os.WriteFile(name, archive, 0o600)))
	wantPast(t, name, "log verify", 0, "status=ok file=*log.1 *")
	wantPast(t, name, "snapshot verify", 0, "status=ok file=*snapshot.0 *", "status=ok directory=*")

	log := filepath.Join(dir, "log.1")
	info, err := os.Stat(log)
	must(t, errors.Join(err, os.Truncate(log, info.Size()-10)))
	const cut, rest = "*log.1 is cut short: it has *", "the intact parts have 0x0 to 0x*"
	for command, status := range map[string]int{"restore --to " + to: 1, "restore -n --to " + to: 1, "get /": 2} {
		wantPast(t, dir, command, status, cut, rest)
	}
	wantPast(t, dir, "diff 0x1 now", 2, cut, cut, rest)
	wantPast(t, dir, "undo /config --since 0x1 --server "+s.Addr(), 1, "*no znode in common", cut, cut, rest)
	wantPast(t, dir, "backup verify", 1, "first=0x0 *", cut)
	wantPast(t, dir, "restore -n --at 0x2 --to "+to, 0, cut, "would_restore=0x2 * target="+to+" transactions_given_up=3")
	wantPast(t, dir, "restore --at 0x2 --to "+to, 0, cut, "restored=0x2 *")
}
