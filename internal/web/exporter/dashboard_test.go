// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"paddock/internal/config"
	"paddock/internal/ops/history/chains"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testport"
	"paddock/zk"
)

// The names and labels are those of jmx_exporter 0.20.0 with its example rules, on Apache's server.
func TestJMXNames(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		has := func(s *servertest.Server, want series) {
			t.Helper()
			got := parse(scrape(t, export(t, s)))
			for name, value := range want {
				if v, ok := got[name]; !ok || v != value {
					t.Errorf("%s is %v (exported: %v), want %v", name, v, ok, value)
				}
			}
		}
		for spelling, name := range map[string]string{"on": "zookeeper_NodeCount", "lowercase": "zookeeper_nodecount", "confluent": "cp_zookeeper_nodecount"} {
			opt := options(keys{"metricsProvider.jmxNames": spelling})
			delete(opt.Settings, "metricsProvider.className")
			has(servertest.Start(t, opt), series{name: 5})
		}

		e := servertest.NewEnsemble(t, "ppo", options(keys{"metricsProvider.jmxNames": "on", "maxSessionTimeout": "9000"}))
		e.Start()
		leader := e.Leader()
		own := fmt.Sprintf(`replicaId="%d"`, 3-leader)
		has(e.Server(3-leader), series{
			"zookeeper_QuorumSize": 3, "zookeeper_Leader{" + own + "}": 0, fmt.Sprintf(`zookeeper_Leader{replicaId="%d"}`, leader): 1,
			"zookeeper_PartOfEnsemble{" + own + "}":                                   1,
			`zookeeper_MaxSessionTimeout{memberType="Follower",` + own + "}":          9000,
			`zookeeper_InMemoryDataTree_NodeCount{memberType="Follower",` + own + "}": 5,
		})
	})
}

// Telegraf drops the whole response at the first labelled name.
func TestOnlyTheProviderClassAddsLabelsToMntr(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		for _, withClass := range []bool{false, true} {
			opt := options(keys{"metricsProvider.jmxNames": "on"})
			if !withClass {
				delete(opt.Settings, "metricsProvider.className")
			}
			mntr := string(servertest.Start(t, opt).Local().Admin().FourLetter("mntr"))
			if !strings.Contains(mntr, "zk_znode_count") || strings.Contains(mntr, "{") != withClass {
				t.Errorf("with the class: %t; mntr:\n%s", withClass, mntr)
			}
		}
	})
}

func TestHintForTheAgent(t *testing.T) {
	for _, variable := range []string{"SERVER_JVMFLAGS", "KAFKA_OPTS"} {
		for spelling, hinted := range map[string]bool{"off": true, "on": false} {
			src := config.Embedded(t.TempDir())
			src.Flags = keys{"metricsProvider.jmxNames": spelling}
			src.Env = func(name string) string {
				return keys{variable: "-javaagent:/opt/jmx_prometheus_javaagent.jar=7071:zookeeper.yaml"}[name]
			}
			if warnings := fmt.Sprint(must(config.Load(src)).Warnings); strings.Contains(warnings, "jmxNames=on") != hinted {
				t.Errorf("%s with jmxNames=%s: %s", variable, spelling, warnings)
			}
		}
	}
}

// twoEnsembles lets server 3 go on with a list of itself, and without a write of the others.
func twoEnsembles(t *testing.T) *servertest.Ensemble {
	e := servertest.NewEnsemble(t, "ppp", options(keys{"standaloneEnabled": "false"}))
	write := func(sid int) {
		c := must(zk.Connect(t.Context(), e.Addr(sid)))
		defer c.Close()
		must(c.Set(t.Context(), "/", nil, -1))
	}
	e.Start()
	e.Leader()
	write(3)
	e.Stop(3)
	write(e.Leader())
	e.Kill(1)
	e.Kill(2)
	file := e.Server(3).ConfigFile()
	dropOthers := strings.NewReplacer(e.Members[0]+"\n", "", e.Members[1]+"\n", "")
	listOfOne := dropOthers.Replace(string(must(os.ReadFile(file))))
	must(0, os.WriteFile(file, []byte(listOfOne), 0o600))
	e.Start(3)
	write(e.Leader())
	e.Stop(3) // or the others would wait for an operator
	e.Start(1, 2)
	e.Leader()
	e.Start(3)
	return e
}

// TestDashboardAndAlerts has a real Prometheus scrape an ensemble.
func TestDashboardAndAlerts(t *testing.T) {
	needPrometheus(t)
	e := servertest.NewEnsemble(t, "ppp", options(keys{"metricsProvider.jmxNames": "on", "limit.local": "ip:127.0.0.1"}))
	e.Start()
	leader := e.Leader()
	var targets []string
	var exporters []*Exporter
	for _, s := range e.Servers {
		exporters = append(exporters, export(t, s))
		targets = append(targets, exporters[s.ID-1].Addr.String())
	}
	shrunk := servertest.NewEnsemble(t, "ppp", options(keys{"reconfigEnabled": "true", "skipACL": "yes"}))
	shrunk.Start()
	var shrunkTargets []string
	for _, s := range shrunk.Servers {
		shrunkTargets = append(shrunkTargets, export(t, s).Addr.String())
	}
	operator := must(zk.Connect(t.Context(), shrunk.Addr(shrunk.Leader())))
	_, _, err := operator.Reconfig(t.Context(), zk.Reconfiguration{Leaving: []string{fmt.Sprint(shrunk.Leader()%3 + 1)}, Version: -1})
	operator.Close()
	must(0, err)
	var splitTargets []string
	for _, s := range twoEnsembles(t).Servers {
		splitTargets = append(splitTargets, export(t, s).Addr.String())
	}
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		now := time.Now().Unix()
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		fmt.Fprintf(w, "jvm_memory_bytes_used 9\njvm_memory_bytes_max 10\nsynced_followers 0\nquorum_size 3\n"+
			"digest_mismatches_count 1\nfsynctime_sum %d\nfsynctime_count %d\n", now*1000, now)
	}))
	defer other.Close()
	backups := must(ServeBackups("127.0.0.1:0", func() chains.Status { return chains.Status{Others: 1} }, slog.New(slog.DiscardHandler)))
	defer backups.Close()
	gone := leader%3 + 1
	shipped, dir := must(filepath.Abs("../../../deploy/monitoring")), t.TempDir()
	// This job loses its targets, as when pods are deleted.
	discover := func(targets ...string) {
		must(0, os.WriteFile(dir+"/next", fmt.Appendf(nil, `[{"targets": %s}]`, must(json.Marshal(targets))), 0o600))
		must(0, os.Rename(dir+"/next", dir+"/pods.json"))
	}
	discover(targets[leader-1])
	// The interval is also a scrape's timeout, and a scrape that fails takes its series away.
	must(0, os.WriteFile(dir+"/prometheus.yaml", fmt.Appendf(nil, `{"global": {"scrape_interval": "4s", "evaluation_interval": "1s"},
		"rule_files": [%q], "scrape_configs": [{"job_name": "paddock", "static_configs": [{"targets": %s}]},
		{"job_name": "shrunk", "static_configs": [{"targets": %s}]},
		{"job_name": "split", "static_configs": [{"targets": %s}]},
		{"job_name": "pods", "file_sd_configs": [{"files": [%q], "refresh_interval": "1s"}]},
		{"job_name": "zk", "static_configs": [{"targets": [%q, %q]}]},
		{"job_name": "paddock-never-up", "static_configs": [{"targets": [%q]}], "scheme": "https"},
		{"job_name": "paddock-with-sidecar", "static_configs": [{"targets": ["127.0.0.1:%d", %q]}]},
		{"job_name": "zookeeper-of-apache", "static_configs": [{"targets": [%q]}]}]}`,
		shipped+"/alerts.yaml", must(json.Marshal(targets)), must(json.Marshal(shrunkTargets)), must(json.Marshal(splitTargets)),
		dir+"/pods.json", targets[gone-1], backups.Addr(), targets[0], testport.Free(t), backups.Addr(),
		other.Listener.Addr()), 0o600))
	prom := startPrometheus(t, dir)
	defer prom.logScrapeErrors()
	c := must(zk.Connect(t.Context(), e.Addr(leader)))
	defer c.Close()
	await := func(query string) {
		t.Helper()
		servertest.Await(t, "a result of "+query, func() bool {
			must(c.Set(t.Context(), "/", nil, -1))
			must(0, c.Sync(t.Context(), "/"))
			must(c.Children(t.Context(), "/"))
			return prom.finds(query)
		})
	}

	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	must(0, json.Unmarshal(must(os.ReadFile(shipped+"/dashboard.json")), &dashboard))
	variables := strings.NewReplacer("$job", "paddock", "$instance", ".*", "$__rate_interval", "1m")
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			await(variables.Replace(target.Expr))
		}
	}
	await(`sum(zookeeper_Leader{job="paddock"}) == 3`)

	// Each side of a rule's comparison has series, but for those of TLS and quotas, which are off, and of absence.
	withoutSeries := regexp.MustCompile(`^Paddock(Certificate|Unavailable|QuotaRefusesWrites|BackupIsOld)`)
	var rules struct {
		Groups []struct {
			Rules []struct{ Name, Query string }
		}
	}
	prom.get("rules", &rules)
	comparison := regexp.MustCompile(` (?:[<>]|==|or|(?:and|unless)(?: on ?\(.*?\))?) `)
	for _, rule := range rules.Groups[0].Rules {
		for _, side := range comparison.Split(rule.Query, -1) {
			side = strings.TrimLeft(side, "(") // a group can span several comparisons
			for strings.Count(side, ")") > strings.Count(side, "(") && strings.HasSuffix(side, ")") {
				side = side[:len(side)-1]
			}
			if strings.ContainsAny(side, "_{") && !withoutSeries.MatchString(rule.Name) {
				await(side)
			}
		}
	}
	await(`rate(fsynctime_count{job="zookeeper-of-apache"}[5m]) > 0`)
	for _, rule := range rules.Groups[0].Rules {
		if prom.finds("(" + rule.Query + `) and on (job) up{job="zookeeper-of-apache"}`) {
			t.Errorf("%s fires for another program", rule.Name)
		}
	}
	// The other alerts depend on this machine's disk and memory.
	const alerts = `ALERTS{job="paddock",alertname=~"Paddock(Down|Unavailable|VoterMissing|ServerWithoutVote|OtherData|SecondEnsemble|LeadersDoNotLast)"}`
	if len(dashboard.Panels) == 0 || prom.finds(alerts) {
		t.Fatal("there is no panel, or a healthy ensemble has an alert")
	}
	await(`ALERTS{alertname="PaddockBackupIsOld",job="zk"}`)
	await(`ALERTS{alertname="PaddockBackupTargetIsShared",job="zk"}`)
	await(`ALERTS{alertname="PaddockServerWithoutVote",job="shrunk"}`)
	const rivals = `ALERTS{alertname="PaddockSecondEnsemble",alertstate="firing",severity="critical",job="split",`
	await(rivals + `instance="` + splitTargets[2] + `"}`)
	await(rivals + `instance!="` + splitTargets[2] + `"}`)
	await(`paddock_ready{job="zk"}`)
	exporters[gone-1].Close()
	e.Stop(gone)
	await("count(" + alerts + ") == 2")
	await(`ALERTS{alertname="PaddockDown",job="zk"}`)

	unavailable := func(job string) {
		await(`ALERTS{alertname="PaddockUnavailable",severity="critical",job="` + job + `"}`)
	}
	unavailable("paddock-never-up")
	await(`up{job="paddock-with-sidecar"} == 1`)
	await(`ALERTS{alertname="PaddockUnavailable",alertstate="firing",job="paddock-with-sidecar"}`)
	await(`paddock_ready{job="pods"} == 1`)
	discover()
	unavailable("pods")
	for i, x := range exporters {
		if i != int(gone-1) {
			x.Close()
		}
	}
	unavailable("paddock")
}
