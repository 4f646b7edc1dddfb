// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/server/ensemble"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the tables of docs/reference/metrics.md")

func TestMetricsPageIsUpToDate(t *testing.T) {
	const file = "../../../docs/reference/metrics.md"
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	want, _, _ := strings.Cut(string(page), "\n## ")
	a := idle(t, nil)
	for _, s := range append(slices.Clone(metricTable), metricSection{"Runtime", (*Admin).RuntimeMetrics}) {
		want += "\n## " + s.title + "\n\n| metric | type | meaning | alert when |\n|---|---|---|---|\n"
		for _, m := range s.rows(a) {
			if m.mntrName != "" {
				m.Help += "; in `mntr`, `" + m.mntrName + "`"
			}
			if m.Label != "" {
				m.Name += "{" + m.Label + "}"
			}
			if len(m.Quantiles) > 1 {
				m.Kind += "+"
			}
			if m.Unit == float64(time.Millisecond) {
				m.Kind += ", ms"
			}
			want += fmt.Sprintf("| `%s` | %s | %s | %s |\n", m.Name, m.Kind, m.Help, m.alert)
		}
	}
	if *rewrite {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(page) != want {
		t.Errorf("%s is out of date: run this test with -rewrite", file)
	}
}

func wantLines(t *testing.T, a *Admin, lines ...string) {
	t.Helper()
	text := string(a.monitor().appendText(nil))
	for _, line := range lines {
		if !strings.Contains(text, "\nzk_"+strings.Replace(line, " ", "\t", 1)+"\n") {
			t.Errorf("mntr lacks %q", line)
		}
	}
}

func TestCountersHaveOneNameInEachFormat(t *testing.T) {
	a := idle(t, nil)
	a.src.Pipeline.Counts().Commits.Add(3)
	a.src.Pipeline.Counts().ExpiryPausedMs.Add(1001)
	wantLines(t, a, "paddock_transactions 3", "paddock_expiry_paused_ms 1001")
	mntr, exported := string(a.monitor().appendText(nil)), map[string]float64{}
	for _, m := range a.Metrics() {
		exported[m.Name] = 0
		for _, s := range m.Samples {
			exported[m.Name] += s.Value
		}
	}
	if exported["paddock_transactions_total"] != 3 || exported["paddock_expiry_paused_seconds_total"] != 1.001 {
		t.Errorf("Prometheus gets %v", exported)
	}
	for _, m := range a.Metrics() {
		if _, twice := exported[m.mntrName]; m.mntrName != "" && (twice || strings.Contains(mntr, m.Name)) {
			t.Errorf("Prometheus gets %s, or mntr has %s", m.mntrName, m.Name)
		}
	}
}

func TestResetOfMetrics(t *testing.T) {
	for class, want := range map[string][]string{
		"DefaultMetricsProvider":    {"throttled_ops 1", "cnt_fsynctime 1", "max_fsynctime 2", "diff_count 1", "paddock_transactions 2"},
		"PrometheusMetricsProvider": {"throttled_ops 2", "cnt_fsynctime 2", "fsynctime_sum 11.0", `readlatency{quantile="0.9"} NaN`},
	} {
		a := idle(t, map[string]string{"metricsProvider.className": class})
		work := func(sync time.Duration) {
			a.src.Pipeline.Counts().Throttled.Add(1)
			a.src.Pipeline.Counts().Commits.Add(1)
			a.meters().Disk.Fsync.Took(sync)
			a.meters().Quorum.Diffs.Add(1)
		}
		work(9 * time.Millisecond)
		a.resetStats()
		work(2 * time.Millisecond)
		wantLines(t, a, want...)
	}
}

func TestTimeLeft(t *testing.T) {
	a := idle(t, nil)
	a.src.Started = time.Now().Add(-1000 * time.Second)
	a.src.Ensemble = func() ensemble.Health { return ensemble.Health{Serving: true, Mode: "follower", ZxidsLeft: 700} }
	a.meters().Writes.Propagation.TookEach(0, 100_000)
	wantLines(t, a, "paddock_epoch_seconds_left 7", "paddock_log_dir_free_bytes 1073741824")
}
