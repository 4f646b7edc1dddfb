// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/zktest"
	"paddock/zktest/secure"
)

func TestHandOverWithTLS(t *testing.T) {
	ca := certtest.NewCA(t)
	settings := ca.Keys("ssl.", ca.Issue("server"))
	settings["client.portUnification"], settings["4lw.commands.whitelist"] = "true", "*,hand"
	e := zktest.Ensemble(t, 3, secure.Enable(), zktest.WithSettings(settings))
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
	e := zktest.Ensemble(t, 3, zktest.WithSettings(map[string]string{"4lw.commands.whitelist": "hand"}))
	old := e.Leader()
	out, err := paddock("handover", "--json", "--server", e.Addr()).Output()
	must(t, err)
	servertest.Await(t, "another leader", func() bool { return e.Leader() != old })
	want := fmt.Sprintf(`^{"from":"%s","leader":%d,"epoch":[2-9],"answer":"handed over: .*"}\n$`, old.Addr(), e.Leader().ID())
	if !regexp.MustCompile(want).Match(out) {
		t.Errorf("%s, want %s", out, want)
	}
}
