// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"fmt"
	"regexp"
	"testing"

	"paddock/internal/config/seclibs"
	"paddock/internal/observe/usage"
	"paddock/internal/server"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
	"paddock/internal/test/testport"
	"paddock/zk"
)

// watchingClient returns a client that has an ephemeral znode below the root, and watches /config.
func watchingClient(t *testing.T, addr string) *zk.Client {
	c, err := zk.Connect(t.Context(), addr)
	must(t, err)
	t.Cleanup(func() { c.Close() })
	_, err = c.Create(t.Context(), "/"+c.SessionID().String(), nil, zk.OpenACL, zk.Ephemeral)
	must(t, err)
	_, err = c.AddWatch(t.Context(), "/config", zk.Persistent)
	must(t, err)
	return c
}

func TestTopCommandLine(t *testing.T) {
	t.Parallel()
	ca := certtest.NewCA(t)
	settings := ca.Keys("ssl.", ca.Issue("server"))
	settings["secureClientPort"] = fmt.Sprint(testport.Free(t))
	s := servertest.Start(t, servertest.Options{Settings: settings, Hooks: server.Options{Security: seclibs.Libraries{}}})
	shut := servertest.Start(t, servertest.Options{Settings: map[string]string{"4lw.commands.whitelist": "mntr"}}).Addr()
	down, c := fmt.Sprint("127.0.0.1:", testport.Free(t)), watchingClient(t, s.Addr())
	keys, trust := "--tls-keystore="+ca.Issue("operator").KeyStore(certtest.PEM), "--tls-truststore="+ca.TrustStore(certtest.PEM)
	for _, tt := range []struct {
		name string
		args []string
		code int
		want string
	}{
		{"one report", []string{s.Addr()}, 0, `CLIENT\n.* 1 +1  127.0.0.1:\d+ ` + c.SessionID().String() + `\n$`},
		{"order and rows", []string{"--sort=watches", "--rows=1", s.Addr()}, 0, `PATH\n.* 1 +0  /config\n\n`},
		{"two as JSON", []string{"--json", "--count=2", s.Addr()}, 0, `^(\{"time".*\}\n){2}$`},
		{"TLS, with a client on the other port", []string{keys, trust, s.SecureAddr()}, 0, `CLIENT\n.* 1 +1  \(hidden\)\n$`},
		{"not allowed", []string{shut}, 0, `(?s)add tops to 4lw.commands.whitelist.*OPERATION\n +0 [ -]+\(reads\)`},
		{"one is down", []string{down, s.Addr()}, 1, `(?s)` + down + `: dial.*/config`},
		{"bad order", []string{"--sort=size", down}, 2, `--sort must`},
		{"bad interval", []string{"--interval=1m", down}, 2, `--interval must`},
		{"bad rows", []string{"--rows=0", down}, 2, `--rows must`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			cmd := paddock(append([]string{"top", "--interval=100ms", "--timeout=40s"}, tt.args...)...)
			out, _ := cmd.CombinedOutput()
			if code := cmd.ProcessState.ExitCode(); code != tt.code || !regexp.MustCompile(tt.want).Match(out) {
				t.Errorf("want status %d and %q, got %d and\n%s", tt.code, tt.want, code, out)
			}
		})
	}
}

func TestTopOfAnEnsemble(t *testing.T) {
	t.Parallel()
	e := servertest.NewEnsemble(t, "ppp", servertest.Options{Settings: steady(nil)})
	e.Start()
	e.Leader()
	clients := []*zk.Client{watchingClient(t, e.Addr(1)), watchingClient(t, e.Addr(2)), watchingClient(t, e.Addr(3))}
	cmd := paddock("top", "--json", "--count=0", "--interval=100ms", "--timeout=40s", e.Addr())
	out, err := cmd.StdoutPipe()
	must(t, err)
	p, err := process.Start(cmd)
	must(t, err)
	defer p.Kill()
	reports := json.NewDecoder(out)
	var r struct{ Servers, Paths, Clients []usage.Row }
	must(t, reports.Decode(&r))
	servertest.Await(t, "a write on each server", func() bool {
		for _, c := range clients { // again each time, since a report may fall between two writes
			_, err := c.Set(t.Context(), "/", nil, -1)
			must(t, err)
		}
		must(t, reports.Decode(&r))
		return len(r.Clients) == 3 && r.Clients[2].Requests > 0 && r.Paths[0].Requests > 0
	})
	if root, config := r.Paths[0], r.Paths[1]; root.Name != "/" || root.Ephemerals != 3 || config.Watches != 3 || len(r.Servers) != 3 {
		t.Errorf("the report is %+v", r)
	}
}
