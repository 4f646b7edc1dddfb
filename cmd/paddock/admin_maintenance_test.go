// SPDX-License-Identifier: Apache-2.0

package main

import (
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/web/adminhttp"
)

// ownerAdmin starts the admin server of s. It returns the log level, and a function that checks a command of paddock admin.
func ownerAdmin(t *testing.T, s *servertest.Server) (*slog.LevelVar, func(args string, status int, pattern string)) {
	level := new(slog.LevelVar)
	a, err := adminhttp.Start(s.Local(), s.Local().Config(), slog.New(slog.DiscardHandler), level)
	must(t, err)
	t.Cleanup(func() { a.Close() })
	return level, func(args string, status int, pattern string) {
		t.Helper()
		cmd := paddock(strings.Fields("admin " + args + " --admin " + a.URL())...)
		out, _ := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != status || !regexp.MustCompile(pattern).Match(out) {
			t.Errorf("%s: status %d, want %d and %s:\n%s", args, cmd.ProcessState.ExitCode(), status, pattern, out)
		}
	}
}

func operatorsOnly(key, value string) servertest.Options {
	return servertest.Options{Settings: map[string]string{"admin.serverPort": "0", "admin.operatorsOnly": "true", key: value}}
}

func TestAdminLogLevelWithoutQuorum(t *testing.T) {
	t.Parallel()
	e := servertest.NewEnsemble(t, "ppp", operatorsOnly("admin.commandURL", "/zk/admin"))
	e.Server(1).Start()
	level, want := ownerAdmin(t, e.Server(1))
	want("log-level debug", 0, `^\S+ +log.level=DEBUG `)
	want("log-level loud", 2, `"loud": must be ERROR`)
	if level.Level() != slog.LevelDebug {
		t.Errorf("the level is %v", level)
	}
	want("snapshot", 1, "not currently serving")
}

func TestAdminSnapshot(t *testing.T) {
	t.Parallel()
	s := servertest.Start(t, operatorsOnly("admin.rateLimiterIntervalInMS", "3600000"))
	_, want := ownerAdmin(t, s)
	snapshots := func() []string {
		files, err := filepath.Glob(filepath.Join(s.Local().Config().DataDir, "version-2", "snapshot.*"))
		must(t, err)
		return files
	}
	for _, file := range snapshots() {
		must(t, os.Remove(file))
	}
	want("snapshot --json", 0, `^{"server":"127.0.0.1:\d+"}\n$`)
	if len(snapshots()) != 1 {
		t.Errorf("the snapshots are %q, want one", snapshots())
	}
	want("snapshot", 1, "admin.rateLimiterIntervalInMS has not passed")

	_, want = ownerAdmin(t, servertest.Start(t, operatorsOnly("admin.snapshot.enabled", "false")))
	want("snapshot", 1, "admin.snapshot.enabled is false")
}
