// SPDX-License-Identifier: Apache-2.0

package main

import (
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
