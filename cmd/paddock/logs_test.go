// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/config"
	"paddock/internal/observe/logging"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

// createAndLeave creates /a in a session of its own.
func createAndLeave(t *testing.T, s *servertest.Server, flags zk.CreateFlags) {
	t.Helper()
	c, err := zk.Connect(t.Context(), s.Addr())
	must(t, err)
	defer c.Close()
	_, err = c.Create(t.Context(), "/a", nil, []zk.ACL{{Perms: 31, Scheme: "world", ID: "anyone"}}, flags)
	must(t, err)
}

func awaitInFile(t *testing.T, file, text string) {
	t.Helper()
	servertest.Await(t, text+" in "+file, func() bool {
		all, _ := os.ReadFile(file)
		return strings.Contains(string(all), text)
	})
}

func TestLogAsJSON(t *testing.T) {
	t.Parallel()
	args := []string{"server", "--log-format", "json", "--log-level", "debug", "--set", "audit.enable=true"}
	s := servertest.Start(t, servertest.Options{Command: paddock(args...).Args})
	createAndLeave(t, s, 0)
	s.Log.Await(t, `"msg":"serving","address":"`+s.Addr()+`"`)
	s.Log.Await(t, `"level":"DEBUG"`)
	s.Log.Await(t, `"operation":"create","znode":"/a","znode_type":"persistent","result":"success"}`)

	second := paddock(append(args, s.ConfigFile())...)
	second.Stderr = &s.Log
	if second.Run(); second.ProcessState.ExitCode() != 1 {
		t.Errorf("a second server on the port: %v", second.ProcessState)
	}
	s.Log.Await(t, `"operation":"serverStart","result":"failure"}`)
	s.Log.Await(t, `"msg":"the server has failed"`)
	for _, line := range s.Log.Lines() {
		if !json.Valid([]byte(line)) {
			t.Errorf("not JSON: %s", line)
		}
	}
}

func TestLogsInFiles(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "new")
	s := servertest.Start(t, servertest.Options{Command: paddock("server", "--log-file", "log").Args, Settings: map[string]string{
		"log.dir": dir, "audit.enable": "true", "auditlog.file": "audit", "auditlog.maxfilesize": "1"}})
	awaitInFile(t, filepath.Join(dir, "log"), "msg=serving")
	createAndLeave(t, s, 0)
	awaitInFile(t, filepath.Join(dir, "audit.1"), "\toperation=serverStart\tresult=success\n")
	awaitInFile(t, filepath.Join(dir, "audit"), "\toperation=create\t")
	if s.Kill(); s.Log.String() != "" {
		t.Errorf("standard error: %s", &s.Log)
	}
	out, err := paddock("server", "--log-file", dir, s.ConfigFile()).CombinedOutput()
	if err == nil || !strings.HasPrefix(string(out), "paddock: log.file: ") {
		t.Errorf("a directory as the log: %v: %s", err, out)
	}
}

func TestLogDirectoryInsideDataDir(t *testing.T) {
	for removed, want := range map[string]bool{"data/logs": true, "data": false} {
		t.Run(removed, func(t *testing.T) {
			top := t.TempDir()
			cfg := config.Logs{File: logging.Rotation{Path: filepath.Join(top, "data/logs/server.log")}}
			logs, err := openLogs(cfg, logging.NewWriter(io.Discard), filepath.Join(top, "data"))
			must(t, err)
			must(t, os.RemoveAll(filepath.Join(top, removed)))
			logs.log.Info("a line")
			logs.files[0].Flush(servertest.Patience)
			_, err = os.Stat(filepath.Join(top, removed))
			if got := err == nil; got != want {
				t.Errorf("%s was recreated: %t, want %t", removed, got, want)
			}
		})
	}
}

func TestAuditIgnoresTheLevel(t *testing.T) {
	t.Parallel()
	s := servertest.Start(t, servertest.Options{Command: paddock("server", "--log-level", "error", "--set", "audit.enable=true").Args})
	createAndLeave(t, s, 0)
	s.Log.Await(t, "\toperation=create\t")
	if lines := s.Log.Lines("level=INFO"); len(lines) > 0 {
		t.Error(lines)
	}
}
