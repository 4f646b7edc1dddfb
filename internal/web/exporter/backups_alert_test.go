// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"fmt"
	"os"
	"regexp"
	"testing"
	"time"

	"paddock/internal/test/servertest"
)

func TestAlertOfStoppedBackups(t *testing.T) {
	needPrometheus(t)
	page := func(age, interval time.Duration) string {
		return fmt.Sprintf("paddock_backup_last_success_age_seconds %v\npaddock_backup_interval_seconds %v\n",
			age.Seconds(), interval.Seconds())
	}
	healthy, late := page(119*time.Minute, time.Hour), page(121*time.Minute, time.Hour)
	failing, removed := newTarget(t, healthy), newTarget(t, healthy)

	dir := t.TempDir()
	rules := must(os.ReadFile("../../../deploy/monitoring/alerts.yaml"))
	rules = regexp.MustCompile(`for: 5m`).ReplaceAll(rules, []byte("for: 0s"))
	must(0, os.WriteFile(dir+"/alerts.yaml", rules, 0o600))
	discover := func(text string) {
		must(0, os.WriteFile(dir+"/next", []byte(text), 0o600))
		must(0, os.Rename(dir+"/next", dir+"/pods.json"))
	}
	discover(fmt.Sprintf(`[{"targets": [%q]}]`, removed.addr))
	must(0, os.WriteFile(dir+"/prometheus.yaml", fmt.Appendf(nil, `{
		"global": {"scrape_interval": "2s", "evaluation_interval": "1s"}, "rule_files": ["alerts.yaml"],
		"scrape_configs": [{"job_name": "failing", "static_configs": [{"targets": [%q]}]},
		{"job_name": "removed", "file_sd_configs": [{"files": ["pods.json"], "refresh_interval": "1s"}]},
		{"job_name": "weekly", "static_configs": [{"targets": [%q]}]},
		{"job_name": "one-of-two", "static_configs": [{"targets": [%q, %q]}]}]}`,
		failing.addr, newTarget(t, page(6*24*time.Hour, 7*24*time.Hour)).addr,
		newTarget(t, healthy).addr, newTarget(t, late).addr), 0o600))
	prom := startPrometheus(t, dir)
	defer prom.logScrapeErrors()
	awaitResult := func(query string) {
		t.Helper()
		servertest.Await(t, "a result of "+query, func() bool { return prom.finds(query) })
	}
	const alert = `ALERTS{alertname="PaddockBackupIsOld",alertstate="firing"`

	awaitResult("count(paddock_backup_interval_seconds) == 5 and on () absent(" + alert + "})")
	failing.page.Store(&late)
	discover("[]")
	awaitResult("count(" + alert + `,job=~"failing|removed"}) == 2 and on () count(` + alert + "}) == 2")
	failing.page.Store(&healthy)
	awaitResult("absent(" + alert + `,job!="removed"})`)
}
