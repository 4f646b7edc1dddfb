// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testport"
	"paddock/zktest"
	"paddock/zktest/secure"
)

func TestHandOverWithTLS(t *testing.T) {
	t.Parallel()
	ca := certtest.NewCA(t)
	settings := ca.Keys("ssl.", ca.Issue("server"))
	settings["client.portUnification"], settings["4lw.commands.whitelist"] = "true", "*,hand"
	e := zktest.Ensemble(t, 3, secure.Enable(), zktest.WithSettings(steady(settings)))
	leader, keys := e.Leader(), ca.Issue("operator").KeyStore(certtest.PEM)

	out, err := paddock("handover", "--tls", "--tls-keystore", keys, e.Addr()).CombinedOutput()
	if err == nil || !strings.Contains(string(out), ": TLS: ") {
		t.Errorf("without the authority: %v: %s", err, out)
	}
	cmd := paddock("handover", "--tls-keystore", keys, strings.ReplaceAll(e.Addr()+",", ",", "/app,,")) // as a template writes it
	cmd.Env = append(cmd.Environ(), "CLIENT_JVMFLAGS=-Dzookeeper.ssl.trustStore.location="+ca.TrustStore(certtest.PEM))
	if out, err := cmd.CombinedOutput(); err != nil || !strings.HasPrefix(string(out), "handed ") {
		t.Fatalf("%v: %s", err, out)
	}
	servertest.Await(t, "another leader", func() bool { return e.Leader() != leader })
}

func TestHandOverAsJSON(t *testing.T) {
	t.Parallel()
	e := zktest.Ensemble(t, 3, zktest.WithSettings(steady(map[string]string{"4lw.commands.whitelist": "hand"})))
	old := e.Leader()
	out, err := paddock("handover", "--json", "--server", e.Addr()).Output()
	must(t, err)
	servertest.Await(t, "another leader", func() bool { return e.Leader() != old })
	want := fmt.Sprintf(`^{"from":"%s","leader":%d,"epoch":[2-9],"answer":"handed over: .*"}\n$`, old.Addr(), e.Leader().ID())
	if !regexp.MustCompile(want).Match(out) {
		t.Errorf("%s, want %s", out, want)
	}
}

// What cannot be handed over is refused, with the reason, and nothing changes. A leader
// that gets SIGTERM hands over by itself.
func TestHandOverBetweenProcesses(t *testing.T) {
	t.Parallel()
	e := servertest.NewEnsemble(t, "ppp", servertest.Options{
		Command:  paddock("server").Args,
		Settings: steady(map[string]string{"4lw.commands.whitelist": "srvr,hand"}),
	})
	handOver := func(status int, text string, addrs ...string) {
		t.Helper()
		cmd := paddock(append([]string{"handover", "--timeout=40s"}, addrs...)...)
		said, _ := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != status || !strings.Contains(string(said), text) {
			t.Fatalf("%v, %s, want status %d and %q", cmd.ProcessState, said, status, text)
		}
	}
	e.Start(1)
	e.Server(1).Log.Await(t, "clients are served when")
	handOver(1, "refused: there is no leader now", e.Addr(1))

	e.Start(2, 3)
	lead := e.Leader()
	other := lead%3 + 1
	handOver(1, fmt.Sprintf("%s: refused: this server does not lead, server %d (127.0.0.1) does", e.Addr(other), lead), e.Addr(other))
	handOver(1, "connection refused", fmt.Sprintf("127.0.0.1:%d", testport.Free(t)))
	if now := e.Leader(); now != lead {
		t.Fatalf("server %d leads, it was %d", now, lead)
	}

	e.Stop(lead)
	e.Server(lead).Log.Await(t, "transferring leadership")
	e.Leader()
}

func TestHandOverRejectsFlagsOfTheOtherInterface(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"--to 1 127.0.0.1:1":  "--to takes no client addresses",
		"--to 1 --timeout 1s": "--timeout does not apply",
		"--to 0x2":            `"0x2" is not a server ID`,
		"--admin 127.0.0.1:1": "--admin requires --to",
	} {
		cmd := paddock(append([]string{"handover"}, strings.Fields(args)...)...)
		out, _ := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != 2 || !strings.Contains(string(out), want) {
			t.Errorf("%s: %v: %s", args, cmd.ProcessState, out)
		}
	}
}
