// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"paddock/internal/ops/history/past"
	"paddock/internal/test/servertest"
	"paddock/proto"
	"paddock/zk"
)

func TestRestoredTreeListsTheMembersOfItsTarget(t *testing.T) {
	t.Parallel()
	const production = "server.1=production.invalid:2888:3888"
	restore := func(from, settings string) (dataDir, members string) {
		dataDir = t.TempDir()
		to := dataDir
		if settings != "" {
			to = filepath.Join(t.TempDir(), "zoo.cfg")
			must(t, os.WriteFile(to, fmt.Appendf(nil, "dataDir=%s\n%s\n", filepath.ToSlash(dataDir), settings), 0o600))
			must(t, os.WriteFile(filepath.Join(dataDir, "myid"), []byte("1"), 0o600))
		}
		if out, err := paddock("restore", "--from", from, "--to", to).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		config, _, err := (&past.Files{DataDir: dataDir}).Znode(t.Context(), past.Moment{}, proto.ConfigPath)
		must(t, err)
		return dataDir, string(config.Data)
	}
	const ensemble = "clientPort=2181\ninitLimit=10\nsyncLimit=5\nserver.2=127.0.0.2:2888:3888\n"
	source, members := restore("../../internal/data/storage/testdata/rolled-standalone/data", ensemble+production)
	if !strings.Contains(members, production) {
		t.Fatalf("the source lists %q", members)
	}
	for name, c := range map[string]struct{ settings, want string }{
		"a directory":         {"", `^$`},
		"a standalone server": {"clientPort=2181", `^$`},
		"another ensemble": {ensemble + "server.1=127.0.0.1:2888:3888",
			`^server.1=127.0.0.1:2888:3888.*\nserver.2=127.0.0.2:2888:3888.*\nversion=0$`},
	} {
		if _, members := restore(source, c.settings); !regexp.MustCompile(c.want).MatchString(members) {
			t.Errorf("%s lists %q, want %s", name, members, c.want)
		}
	}
}

func TestVerifyDescribesTheTreeThatARestoreGives(t *testing.T) {
	t.Parallel()
	s, dir := startServer(t, paddock("server")), t.TempDir()
	_, err := servertest.Connect(t, s.Addr()).Create(t.Context(), "/lock", nil, zk.OpenACL, zk.Ephemeral)
	must(t, err)
	wantPast(t, s.DataDir, "backup "+dir, 0, "backup=full *")
	restored, err := paddock("restore", "--from", dir, "--to", t.TempDir()).Output()
	must(t, err)
	_, summary, _ := strings.Cut(strings.TrimSpace(string(restored)), " znodes=")
	wantPast(t, dir, "backup verify", 0, "first=0x0 *", "status=ok last=0x2 znodes="+summary)
}
