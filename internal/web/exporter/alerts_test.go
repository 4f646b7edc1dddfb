// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/ops/history/chains"
	"paddock/internal/ops/probe/members"
	"paddock/internal/ops/probe/words"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
)

// startWithQueue starts a server whose znode /queue has that sequence counter. enqueue makes a sequential child.
func startWithQueue(t *testing.T, counter int32) (s *servertest.Server, c *zk.Client, enqueue func() error) {
	s = servertest.Start(t, options(keys{"digest.enabled": "false"})) // the tree changes without a transaction
	w := s.Local().Tree().Write(nil)
	for _, create := range []proto.CreateTxn{
		{Path: "/queue", ACL: zk.OpenACL, ParentCversion: -1},
		{Path: "/queue/old", ACL: zk.OpenACL, ParentCversion: counter},
	} {
		w.ApplyOp(&proto.Txn{}, proto.SubTxn{Type: proto.OpCreate, Body: &create})
	}
	w.Close()
	c = servertest.Connect(t, s.Addr(), zk.WithDialer(testnet.Dialer(t)))
	return s, c, func() error {
		_, err := c.Create(t.Context(), "/queue/n-", nil, zk.OpenACL, zk.Sequential)
		return err
	}
}

const highSequences = "paddock_high_sequence_creates_total"

func TestHighSequenceCounterIsReported(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s, c, enqueue := startWithQueue(t, 1_717_986_917) // the last number below 80%
		e := export(t, s)
		check := func(creates float64, warnings int) {
			t.Helper()
			must(0, enqueue())
			got := parse(scrape(t, e))[highSequences]
			lines := s.Log.Lines("level=WARN", "close to overflow", "path=/queue ")
			if got != creates || len(lines) != warnings {
				t.Fatalf("got %v creates and %q, want %v and %d warnings", got, lines, creates, warnings)
			}
		}
		check(0, 0)
		check(1, 1)
		must(c.Create(t.Context(), "/queue/plain", nil, zk.OpenACL, 0))
		check(2, 1)
		time.Sleep(time.Minute)
		check(3, 2)
	})
}

func TestOverflowedSequenceCounterIsReported(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s, c, enqueue := startWithQueue(t, math.MaxInt32)
		must(0, enqueue())
		if err := enqueue(); !errors.Is(err, zk.ErrNodeExists) {
			t.Fatalf("after the overflow: %v", err)
		}
		s.Log.Await(t, "a sequence counter has overflowed")

		for _, path := range []string{"/queue/old", "/queue/n-2147483647", "/queue"} { // the manual's remedy
			must(0, c.Delete(t.Context(), path, -1))
		}
		must(c.Create(t.Context(), "/queue", nil, zk.OpenACL, 0))
		must(0, enqueue())
		await(t, export(t, s), series{highSequences: 2}, "")
	})
}

// startWithQuorumTLS starts a member that reloads its quorum certificate, which renew replaces.
func startWithQuorumTLS(t *testing.T, ca *certtest.CA) (s *servertest.Server, renew func(*certtest.Cert)) {
	settings := ca.Keys("ssl.quorum.", ca.Issue("peer"))
	settings["sslQuorum"] = "true"
	settings["sslQuorumReloadCertFiles"] = "true"
	e := servertest.NewEnsemble(t, "pp", options(settings))
	e.Start()
	return e.Server(e.Leader()), func(cert *certtest.Cert) {
		must(0, os.Rename(cert.KeyStore(certtest.PEM), settings["ssl.quorum.keyStore.location"]))
	}
}

func withoutClientAuth(c *x509.Certificate) {
	c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
}

func TestSelfTestIsExported(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		const name = "paddock_quorum_certificate_self_test"
		ca := certtest.NewCA(t)
		s, renew := startWithQuorumTLS(t, ca)
		e := export(t, s)
		renew(ca.Issue("peer", withoutClientAuth))
		await(t, e, series{name: 2}, "")
		status := func() words.Status {
			c := words.Client{Timeout: servertest.Patience, Dial: testnet.NetDial(t)}
			rows := members.Check(t.Context(), c, []string{s.Addr()}).Rows
			return rows[0]
		}
		if row := status(); row.State != words.Ready || !strings.Contains(row.Warning, "will refuse") {
			t.Errorf("with a refused certificate: %+v", row)
		}
		renew(certtest.NewCA(t).Issue("peer"))
		await(t, e, series{name: 1}, "")
		if row := status(); strings.Contains(row.Warning, "will refuse") || !strings.Contains(row.Warning, "TLS fails") {
			t.Errorf("with a doubtful certificate: %+v", row)
		}
		renew(ca.Issue("peer"))
		await(t, e, series{name: 0}, "")
	})
}

func TestAlertsFireAndResolve(t *testing.T) {
	needPrometheus(t)
	ca := certtest.NewCA(t)
	member, renew := startWithQuorumTLS(t, ca)
	queue, _, enqueue := startWithQueue(t, 2_000_000_000)
	clientStores := ca.Keys("ssl.", ca.Issue("server"))
	clientStores["client.portUnification"], clientStores["client.certReload"] = "true", "true"
	withClientTLS := servertest.Start(t, options(clientStores))
	renewBoth := func(options ...certtest.Option) {
		renew(ca.Issue("peer", options...))
		must(0, os.Rename(ca.Issue("server", options...).KeyStore(certtest.PEM), clientStores["ssl.keyStore.location"]))
	}
	backups := must(ServeBackups("127.0.0.1:0", func() chains.Status { return chains.Status{} }, slog.New(slog.DiscardHandler)))
	dir := t.TempDir()
	rules := string(must(os.ReadFile("../../../deploy/monitoring/alerts.yaml")))
	rules = strings.Replace(rules, highSequences+"[1h]", highSequences+"[10s]", 1) // so that it resolves soon
	rules = strings.Replace(rules, "for: 1m # a brief DNS failure", "for: 0s # a brief DNS failure", 1)
	must(0, os.WriteFile(dir+"/alerts.yaml", []byte(rules), 0o600))
	must(0, os.WriteFile(dir+"/prometheus.yaml", fmt.Appendf(nil, `{
		"global": {"scrape_interval": "2s", "evaluation_interval": "1s"}, "rule_files": ["alerts.yaml"],
		"scrape_configs": [{"job_name": "paddock", "static_configs": [{"targets": [%q, %q, %q]}]},
		{"job_name": "paddock-backup", "static_configs": [{"targets": [%q]}]}]}`,
		export(t, member).Addr, export(t, queue).Addr, export(t, withClientTLS).Addr, backups.Addr()), 0o600))
	prom := startPrometheus(t, dir)
	defer prom.logScrapeErrors()
	awaitResult := func(query string) {
		t.Helper()
		servertest.Await(t, "a result of "+query, func() bool { return prom.finds(query) })
	}
	const firing = `ALERTS{alertname=~"Paddock(CertificateRefused|SequenceNearsOverflow)",alertstate="firing"}`

	awaitResult("sum(up) == 4")
	backups.Close()
	renew(ca.Issue("peer", withoutClientAuth))
	servertest.Await(t, "both alerts", func() bool {
		must(0, enqueue())
		return prom.finds("count(" + firing + ") == 2")
	})
	renew(ca.Issue("peer"))
	awaitResult("absent(" + firing + ") and on () sum(up) == 3")
	awaitResult(`ALERTS{alertname="PaddockDown",job="paddock-backup"}`)
	if prom.finds(`ALERTS{alertname="PaddockUnavailable",job="paddock-backup"}`) {
		t.Error("a stopped backup counts as an unavailable ensemble")
	}

	const expired = `ALERTS{alertname="PaddockCertificateExpired",alertstate="firing",severity="critical"}`
	renewBoth(certtest.Expires(time.Now().Add(20 * time.Second))) // an expired one would not be loaded
	awaitResult("count(" + expired + ") == 2")
	awaitResult("paddock_quorum_certificate_self_test == 2")
	prom.awaitSummary(t, "has expired.")
	// The self-test has failed too, but its alert would advise against renewing.
	awaitResult(`min_over_time(paddock_quorum_certificate_self_test[5s]) == 2 and on () absent(` + firing + `)`)
	renewBoth()
	awaitResult("absent(" + expired + ") and on () paddock_quorum_certificate_self_test == 0")
}

// awaitSummary waits for an alert whose summary has this ending.
func (p *realPrometheus) awaitSummary(t *testing.T, ending string) {
	type alert struct{ Annotations struct{ Summary string } }
	servertest.Await(t, "the summary "+ending, func() bool {
		var active struct{ Alerts []alert }
		p.get("alerts", &active)
		matches := func(a alert) bool { return strings.HasSuffix(a.Annotations.Summary, ending) }
		return slices.ContainsFunc(active.Alerts, matches)
	})
}
