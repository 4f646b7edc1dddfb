// SPDX-License-Identifier: Apache-2.0

package main

import (
	"log/slog"
	"regexp"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/web/adminhttp"
	"paddock/zk"
)

func TestAdminCommands(t *testing.T) {
	t.Parallel()
	e := servertest.NewEnsemble(t, "pp", servertest.Options{Settings: steady(map[string]string{"admin.serverPort": "0", "maxClientCnxns": "70"})})
	e.Start()
	e.Leader()
	var admins []*adminhttp.Server
	for _, s := range e.Servers {
		a, err := adminhttp.Start(s.Local(), s.Local().Config(), slog.New(slog.DiscardHandler), new(slog.LevelVar))
		must(t, err)
		defer a.Close()
		admins = append(admins, a)
	}
	c, err := zk.Connect(t.Context(), e.Addr(2))
	must(t, err)
	defer c.Close()
	must(t, c.AddAuth(t.Context(), "digest", []byte("ann:a:b")))
	_, err = c.Create(t.Context(), "/closed", nil, zk.CreatorAllACL, 0)
	must(t, err)
	for range 102 {
		_, err = c.Create(t.Context(), "/lock-", nil, zk.OpenACL, zk.Ephemeral|zk.Sequential)
		must(t, err)
	}
	servertest.Await(t, "the znodes at both", func() bool {
		v := e.Server(1).Local().Tree().View(0)
		defer v.Close()
		return v.EphemeralCount() == 102
	})

	list := admins[0].URL() + "," + admins[1].URL()
	want := func(args string, status int, pattern string) {
		t.Helper()
		args = strings.NewReplacer("SESSION", c.SessionID().String(), "ANN", "--auth digest:ann:a:b").Replace(args)
		cmd := paddock(strings.Fields("admin " + args + " --admin " + list)...)
		out, _ := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != status || !regexp.MustCompile(pattern).Match(out) {
			t.Errorf("%s: status %d, want %d and %s:\n%s", args, cmd.ProcessState.ExitCode(), status, pattern, out)
		}
	}
	want("followers", 0, `^server \d leads at 0x\w+\nID .*\n\d +follower +synced +127\.0\.0\.1:\d+ +0x\w+ +0 `)
	want("followers --json", 0, `^{"server":.*"followers":\[{"sid":\d,"role":"follower".*"lag":0,`)
	want("settings maxClientCnxns server.1", 0, `^(\S+ +maxClientCnxns=70 .*zoo\d.cfg:\d+\n\S+ +server.1=127.* .*\n){2}$`)
	want("settings maxClientCnxn", 1, `setting "maxClientCnxn" is unknown`)
	want("set maxClientCnxns=5", 0, `^(\S+ +maxClientCnxns=5 .*\n){2}$`) // as the owner of the files
	want("set limit.typo=path:/closed;writes=10", 0, "not a semicolon")
	want("reset limit.typo", 0, "limit.typo")
	want("set maxClientCnxns 5 ANN", 2, "KEY=VALUE")
	want("set maxClientCnxns=5 --json ANN", 0, `^({"server":.*"key":"maxClientCnxns","value":"5","origin":"change_settings at .*\n){2}$`)
	want("set limit.app=path:/app writes=5 ANN", 1, "nothing is changed: writes: unknown key; a limit must be one value")
	want("set limit.app=path:/app,write=5 ANN", 1, `limit.app=path:/app,write=5: "write" is not one of .*; a limit looks like "path:/billing`)
	want("set limit.app=sasl:app,connections=0 ANN", 0,
		`^(\S+ +limit.app=sasl:app,connections=0 .*\n){2}.*loses its session and its locks.\n$`)
	want("set limit.app=path:/*/jobs,writes=5 ANN", 0, `\nwarning: limit.app limits nothing yet: there is no znode /\*/jobs`)
	want("set limit.app=sasl:*,writes=5 ANN", 0,
		`\nwarning: limit.app limits nothing yet: no client .* matches sasl:\*`)
	want("set limit.app=path:/zookeeper/** ANN", 0, `^(\S+ +limit.app=.*\n){2}$`)
	want("reset limit.ap ANN", 1, "none of the specified servers has the setting limit.ap\n")
	want("reset limit.app ANN", 0, `^(\S+ +limit.app= +removed\n){2}$`)
	want("set acl.subtrees=/a,/b ANN", 0, `\n(\S+ the previous value was acl.subtrees=\n.* refuses to restart.\n){2}$`)
	want("set acl.subtrees=/b ANN", 0, `was acl.subtrees=/a,/b\nwarning: acl.subtrees no longer lists /a, so`)
	want("set acl.subtrees=/b ANN", 0, `^(\S+ +acl.subtrees=/b .*\n){2}$`)
	want("set acl.subtrees=/* ANN", 0, `\n(\S+ the previous value was acl.subtrees=/b\n){2}$`)
	want("reset acl.subtrees ANN", 0, `no longer lists /\*, so`)
	want("close-connection 127.0.0.1 ANN", 2, "neither")
	want("close-connection /127.0.0.1:1 ANN", 1, "no such connection\n.*no such connection")
	want("close-connection SESSION ANN", 0, `^closed the connection from 127.0.0.1:\d+; session 0x\w+ stays\n$`)
	want("end-session 1f ANN", 2, "not a session ID")
	want("end-session SESSION --dry-run", 0, "^would end")
	want("end-session SESSION ANN --dry-run", 0, `^would end session 0x\w+ at 127.*; ephemeral znodes to delete: 102\n  /lock-0000000001\n(  /lock-\d+\n){98}  /lock-0000000100\n  and 2 more\n$`)
	want("end-session SESSION ANN", 0, `^ended session 0x\w+; ephemeral znodes deleted: 102\n$`)
	want("end-session 0x1f ANN", 1, "no such session")
	admins[0].Close()
	want("reset maxClientCnxns ANN", 1, `(?s)maxClientCnxns=70 .*only 1 of 2 servers`)
}
