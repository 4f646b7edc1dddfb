// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"paddock/internal/config"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testport"
	"paddock/zk"
)

// fillQuota gives /shop a hard quota that is already used up. refuse causes one refusal.
func fillQuota(t *testing.T, c *zk.Client) (refuse func()) {
	must(c.Create(t.Context(), "/shop", nil, zk.OpenACL, 0))
	must(subtree.SetQuota(t.Context(), c, "/shop", subtree.HardCount, 1))
	return func() {
		t.Helper()
		servertest.Await(t, "a refused write", func() bool { // the client may be reconnecting
			_, err := c.Create(t.Context(), "/shop/more", nil, zk.OpenACL, 0)
			return errors.Is(err, zk.ErrQuotaExceeded)
		})
	}
}

// refuseConnection makes the server refuse a connection at maxClientCnxns.
func refuseConnection(t *testing.T, s *servertest.Server) {
	defer servertest.Connect(t, s.Addr()).Close()
	_, _, err := s.Local().Change(map[string]*string{"maxClientCnxns": new("1")}, config.Origin{})
	must(0, err)
	nc := must(net.Dial("tcp", s.Addr()))
	defer nc.Close()
	io.ReadAll(nc)
	_, _, err = s.Local().Change(map[string]*string{"maxClientCnxns": nil}, config.Origin{})
	must(0, err)
}

func TestAlertsForRefusals(t *testing.T) {
	needPrometheus(t)
	e := servertest.NewEnsemble(t, "ppp", options(keys{"enforceQuota": "true"}))
	var targets []string
	for _, s := range e.Servers { // a restarted member keeps its address
		port := fmt.Sprint(testport.Free(t))
		s.Settings = maps.Clone(s.Settings)
		s.Settings["metricsProvider.httpPort"] = port
		targets = append(targets, "127.0.0.1:"+port)
	}
	e.Start()
	e.Leader()
	exporters := map[int]*Exporter{}
	for _, s := range e.Servers {
		exporters[s.ID] = export(t, s)
	}
	refuseWrite := fillQuota(t, servertest.Connect(t, e.Addr()))

	dir := t.TempDir()
	rules := string(must(os.ReadFile("../../../deploy/monitoring/alerts.yaml")))
	must(0, os.WriteFile(dir+"/alerts.yaml", []byte(strings.ReplaceAll(rules, "[5m]", "[10s]")), 0o600))
	// One instance has two sets of labels, as it has for five minutes after it returns with a new label.
	must(0, os.WriteFile(dir+"/prometheus.yaml", fmt.Appendf(nil, `{
		"global": {"scrape_interval": "2s", "evaluation_interval": "1s"}, "rule_files": ["alerts.yaml"],
		"scrape_configs": [{"job_name": "paddock", "static_configs": [
			{"targets": %s}, {"targets": [%q], "labels": {"node": "other"}}]}]}`,
		must(json.Marshal(targets)), targets[0]), 0o600))
	prom := startPrometheus(t, dir)
	defer prom.logScrapeErrors()
	awaitResult := func(query string) {
		t.Helper()
		servertest.Await(t, "a result of "+query, func() bool { return prom.finds(query) })
	}
	const (
		quota       = `ALERTS{alertname="PaddockQuotaRefusesWrites",alertstate="firing",key="shop"}`
		connections = `ALERTS{alertname="PaddockRefusesConnections",alertstate="firing"}`
		either      = `ALERTS{alertname=~"Paddock(QuotaRefusesWrites|RefusesConnections)"}`
	)
	awaitScrapes := func() {
		t.Helper()
		awaitResult(fmt.Sprintf("count(timestamp(paddock_ready == 1) and timestamp(paddock_ready) > %d) == 4",
			time.Now().Unix()+1))
	}
	fireAndResolve := func() {
		t.Helper()
		awaitScrapes()
		refuseWrite()
		refuseConnection(t, e.Server(1))
		awaitResult(quota)
		awaitResult(connections)
		awaitResult("absent(" + either + ")")
	}

	fireAndResolve() // the quota's counter is new
	fireAndResolve()
	awaitScrapes()
	began := time.Now()
	for _, s := range e.Servers {
		exporters[s.ID].Close()
		e.Stop(s.ID)
		e.Start(s.ID)
		e.Leader()
		exporters[s.ID] = export(t, s)
		awaitScrapes()
	}
	awaitScrapes()
	if prom.finds(fmt.Sprintf("last_over_time(%s[%dms])", either, time.Since(began).Milliseconds())) {
		t.Error("the rolling restart has raised an alert")
	}
	fireAndResolve()
}
