// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"sync/atomic"
	"testing"

	"paddock/internal/config"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

const subtreesGauge = "paddock_acl_subtrees"

func TestSubtreesAreCounted(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options(keys{"acl.subtrees": "/*,/teams/*"}))
		e := export(t, s)
		await(t, e, series{subtreesGauge: 2}, "")
		_, _, err := s.Local().Change(map[string]*string{"acl.subtrees": new("")}, config.Origin{})
		must(0, err)
		await(t, e, series{subtreesGauge: 0}, "")
	})
}

// A target serves the metrics of a member at one address, across its restarts.
type target struct {
	addr string
	page atomic.Pointer[string]
}

func newTarget(t *testing.T, page string) *target {
	m := new(target)
	m.page.Store(&page)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		io.WriteString(w, *m.page.Load())
	}))
	t.Cleanup(server.Close)
	m.addr = server.Listener.Addr().String()
	return m
}

func TestAlertOfLostIsolation(t *testing.T) {
	needPrometheus(t)
	isolating := scrape(t, export(t, servertest.Start(t, options(keys{"acl.subtrees": "/*"}))))
	open := scrape(t, export(t, servertest.Start(t, options(nil))))
	restarted := newTarget(t, isolating)

	dir := t.TempDir()
	rules := must(os.ReadFile("../../../deploy/monitoring/alerts.yaml"))
	rules = regexp.MustCompile(`for: 15m`).ReplaceAll(rules, []byte("for: 2s"))
	must(0, os.WriteFile(dir+"/alerts.yaml", rules, 0o600))
	must(0, os.WriteFile(dir+"/prometheus.yaml", fmt.Appendf(nil, `{
		"global": {"scrape_interval": "2s", "evaluation_interval": "1s"}, "rule_files": ["alerts.yaml"],
		"scrape_configs": [{"job_name": "restart", "static_configs": [{"targets": [%q, %q]}]},
		{"job_name": "never", "static_configs": [{"targets": [%q]}]}]}`,
		restarted.addr, newTarget(t, isolating).addr, newTarget(t, open).addr), 0o600))
	prom := startPrometheus(t, dir)
	defer prom.logScrapeErrors()
	awaitResult := func(query string) {
		t.Helper()
		servertest.Await(t, "a result of "+query, func() bool { return prom.finds(query) })
	}
	const alert = `ALERTS{alertname="PaddockIsolationLost"`

	awaitResult("count(paddock_ready) == 3")
	restarted.page.Store(&open)
	awaitResult(alert + `,alertstate="firing",instance="` + restarted.addr + `"}`)
	restarted.page.Store(&isolating)
	awaitResult("absent(" + alert + "})")
	if prom.finds("last_over_time(" + alert + `,instance!="` + restarted.addr + `"}[1h])`) {
		t.Error("the alert was raised for a member that has not lost the setting")
	}
}
