// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/target"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

// twoServers returns a server that has deleted /config, and a later one that has another /config.
func twoServers(t *testing.T) (first, second *servertest.Server) {
	first = startServer(t, paddock("server"))
	deleteConfig(t, first)
	second = startServer(t, paddock("server"))
	_, err := servertest.Connect(t, second.Addr()).Create(t.Context(), "/config", nil, zk.OpenACL, 0)
	must(t, err)
	return first, second
}

// The default server is not the test's, so the checks get an address.
func TestDefaultSourceMustBeTheServers(t *testing.T) {
	t.Parallel()
	first, second := twoServers(t)
	r := newResolver()
	r.Open = func(string) (*past.Files, error) { return &past.Files{DataDir: first.DataDir}, nil }
	r.Servers, r.Timeout = second.Addr(), patience
	openDefault := func(addr string) error {
		_, err := r.BackupFiles(t.Context(), &target.BackupSource{Server: addr})
		return err
	}
	must(t, openDefault(first.Addr()))
	must(t, openDefault(slowRelay(t, first.Addr()))) // a forwarded port
	_, _, writeErr := r.OpenForWrite(t.Context(), first.DataDir, false, "/config")
	for _, err := range []error{openDefault(second.Addr()), writeErr} {
		if err == nil || !strings.Contains(err.Error(), "does not use "+first.DataDir) {
			t.Errorf("got %v", err)
		}
	}

	home := t.TempDir()
	must(t, os.Symlink(first.DataDir, filepath.Join(home, "paddock")))
	cmd := paddock("backup", t.TempDir(), "--server", second.Addr())
	cmd.Env = append(os.Environ(), "XDG_DATA_HOME="+home)
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), "the default of --from") {
		t.Errorf("backup ends with %v, and prints %s", err, out)
	}
	addr := first.Addr()
	must(t, first.Stop())
	must(t, openDefault(addr))
}

func TestNamedSourceOfAnotherServerGetsAWarning(t *testing.T) {
	t.Parallel()
	first, second := twoServers(t)
	const warning = "paddock: warning: * has the files of another ensemble, not the one at *"
	server := " --server " + second.Addr()
	wantPast(t, first.DataDir, "backup "+t.TempDir()+server, 0, warning, "backup=full first=0x0 last=0x6 *")
	wantPast(t, first.DataDir, "restore --path /config --at 0x2"+server, 0, warning, "1 created, *", takeBack)
}

func TestHistoryOfATargetIsNamed(t *testing.T) {
	t.Parallel()
	first, second := twoServers(t)
	to := t.TempDir()
	wantPast(t, first.DataDir, "backup --keep-for 1h "+to, 0, "backup=full *")
	s := startSchedule(t, second.DataDir, to, "--every", "1h", "--metrics", "127.0.0.1:0")
	s.output.Await(t, "also holds the backups of another ensemble")
	if n := s.metric("other_series"); n != 1 {
		t.Errorf("the metric is %v", n)
	}
	s.stop()
	wantPast(t, to, "restore --to "+t.TempDir(), 1, "paddock: * holds 2 backup series of different ensembles:",
		"  series=000001-* begun=* last_run=* last=0x6 chains=1 bytes=*", "  series=000002-*", "name one, as in --from "+to+"@SERIES")
	wantPast(t, to+"@1", "restore --to "+t.TempDir(), 0, "restored=0x6 *")
	wantPast(t, to+"@2", "backup verify", 0, "chain=*/000002-*", "first=*", "status=ok *")
}
