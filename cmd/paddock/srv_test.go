// SPDX-License-Identifier: Apache-2.0

package main

import (
	"net"
	"os"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testdns"
)

// srvVariable holds the SRV records that a child process sees, with commas between them.
const srvVariable = "PADDOCK_TEST_SRV"

func useTestSRV() {
	if targets := os.Getenv(srvVariable); targets != "" {
		net.DefaultResolver = testdns.SRV(strings.Split(targets, ",")...)
	}
}

func TestCommandsTakeSRVRecords(t *testing.T) {
	t.Parallel()
	e := servertest.NewEnsemble(t, "ppp", servertest.Options{Settings: steady(map[string]string{"4lw.commands.whitelist": "*,hand"})})
	e.Start()
	leader, targets := e.Leader(), strings.ReplaceAll(e.Addr(), "127.0.0.1", "localhost")
	for _, step := range []struct{ line, want string }{
		{"cli -server dns-srv://zk.test. create /app blue", "Created /app"},
		{"cli -server dns-srv://zk.test./app get /", "blue"},
		{"status --timeout=40s dns-srv://zk.test./app", "leader"},
		{"handover dns-srv://zk.test./app", "handed "},
	} {
		cmd := paddock(strings.Fields(step.line)...)
		cmd.Env = append(cmd.Environ(), srvVariable+"="+targets)
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), step.want) {
			t.Fatalf("%s: %v: %s", step.line, err, out)
		}
	}
	servertest.Await(t, "another leader", func() bool { return e.Leader() != leader })
}

func TestEachArgumentIsAConnectString(t *testing.T) {
	for args, want := range map[string]string{
		"a/app b":       "a:2181 b:2181",
		"a:1/x b:2,c/y": "a:1 b:2 c:2181",
		"a, b , c":      "a:2181 b:2181 c:2181",
		",":             "",
	} {
		addrs, err := newResolver().Addrs(t.Context(), strings.Fields(args))
		if strings.Join(addrs, " ") != want || (err != nil) != (want == "") {
			t.Errorf("%s: %q, %v", args, addrs, err)
		}
	}
}
