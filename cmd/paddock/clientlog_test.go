// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/observe/audit"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

// createAs creates a znode in a new session with a digest credential.
func createAs(t *testing.T, s *servertest.Server, credential, path string) {
	t.Helper()
	c, err := zk.Connect(t.Context(), s.Addr())
	must(t, err)
	defer c.Close()
	must(t, c.AddAuth(t.Context(), "digest", []byte(credential)))
	_, err = c.Create(t.Context(), path, nil, zk.OpenACL, 0)
	must(t, err)
}

func TestClientLogNamesAndRotation(t *testing.T) {
	t.Parallel()
	s := servertest.Start(t, servertest.Options{Command: paddock("server").Args, Settings: map[string]string{"forceSync": "no"}})
	main, busy := audit.ClientFiles(s.DataDir)
	const roomForOneLine = 250
	must(t, os.WriteFile(main.Path, append(bytes.Repeat([]byte(" "), int(main.MaxSize)-roomForOneLine), '\n'), 0o600))
	createAs(t, s, "ann:secret", "/a")
	createAs(t, s, "only-a-password", "/a/bare")
	createAs(t, s, "x,root:secret", "/a/comma")
	for i := range 100 {
		createAs(t, s, strings.Repeat("x", 600)+":secret", fmt.Sprint("/", i))
	}
	createAs(t, s, "bob:secret", "/a/busy")
	must(t, s.Stop())
	for path, want := range map[string]string{main.Path + ".1": "digest:ann", busy.Path: "digest:bob"} {
		if text, err := os.ReadFile(path); !bytes.Contains(text, []byte(want)) {
			t.Errorf("%s lacks %s: %v", path, want, err)
		}
	}
	must(t, os.Rename(main.Path+".1", main.Path+".2")) // the first step of the next rotation
	wantPast(t, s.DataDir, "history /a", 0, "* user=digest:ann *", "* user=digest: *", "* user=digest:x%2Croot *", "* user=digest:bob *")
}

func TestServerDoesWithoutItsClientLog(t *testing.T) {
	t.Parallel()
	for name, spoil := range map[string]func(string) error{
		"blocks": func(path string) error { return syscall.Mkfifo(path, 0o600) },
		"fails":  func(path string) error { return os.Mkdir(path, 0o700) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			auditFile := filepath.Join(t.TempDir(), "audit.log")
			s := servertest.Start(t, servertest.Options{Command: impatient(paddock("server")).Args,
				Settings: map[string]string{"audit.enable": "true", "auditlog.file": auditFile}})
			main, _ := audit.ClientFiles(s.DataDir)
			must(t, spoil(main.Path))
			createAs(t, s, "ann:secret", "/a")
			createAs(t, s, "bob:secret", "/b")
			if name == "fails" {
				s.Log.Await(t, "the client log cannot be written")
			}
			awaitInFile(t, auditFile, "znode=/b\t") // the stop waits only a second for it
			must(t, s.Stop())
			wantPast(t, s.ConfigFile(), "history /b", 0, "* user=bob,127.0.0.1 address=127.0.0.1 *")
		})
	}
}
