// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestAlertRules evaluates the rules over series that are too long for a running Prometheus.
func TestAlertRules(t *testing.T) {
	if _, err := exec.LookPath("promtool"); err != nil {
		t.Skip("this needs promtool: see .ci/alerts")
	}
	type object = map[string]any
	const (
		logs, data, history, cut = "paddock_log_dir_free_bytes", "paddock_data_dir_free_bytes", "paddock_history_seconds", "paddock_history_cut"

		ones, zeros    = "1x80", "0x80" // a sample every ten minutes
		roomy, falling = "50000000000x80", "20000000000-200000000x80"
	)
	for name, tt := range map[string]struct {
		series keys
		fires  string // within twelve hours
	}{
		"roomy disks":                 {keys{logs: roomy, data: roomy}, ""},
		"the log disk fills":          {keys{logs: falling, data: roomy, history: "90000x80", cut: zeros}, "PaddockDiskFillsUp"},
		"the snapshot disk fills":     {keys{logs: roomy, data: falling, history: "90000x80", cut: zeros}, "PaddockDiskFillsUp"},
		"the log disk stays full":     {keys{logs: zeros, data: roomy, history: "0+600x80", cut: zeros}, "PaddockDiskFillsUp"},
		"the history of a first day":  {keys{logs: falling, data: falling, history: "0+600x80", cut: zeros}, ""},
		"an unready server":           {keys{"paddock_ready": zeros, "paddock_only_leads": zeros}, "PaddockNotReady"},
		"leaderServes=no":             {keys{"paddock_ready": zeros, "paddock_only_leads": ones}, ""},
		"a member differs":            {keys{"digest_mismatches_count": ones, "paddock_tree_differs": ones}, "PaddockOtherData"},
		"a member has resynced":       {keys{"digest_mismatches_count": ones, "paddock_tree_differs": zeros}, ""},
		"a standalone server differs": {keys{"digest_mismatches_count": ones}, "PaddockOtherData"},
	} {
		input := []object{{"series": `paddock_ready{job="paddock",instance="other"}`, "values": ones}}
		if tt.series["paddock_ready"] == "" {
			tt.series["paddock_ready"] = ones
		}
		for metric, values := range tt.series {
			input = append(input, object{"series": metric + `{job="paddock",instance="zk1"}`, "values": values})
		}
		want := []object{}
		if tt.fires != "" {
			want = append(want, object{"labels": fmt.Sprintf("{alertname=%q}", tt.fires), "value": 1})
		}
		check := object{"eval_time": "12h", "exp_samples": want,
			"expr": `group by (alertname) (count_over_time(ALERTS{alertstate="firing"}[12h]))`}
		file := filepath.Join(t.TempDir(), "test.json")
		must(0, os.WriteFile(file, must(json.Marshal(object{
			"rule_files":          []string{must(filepath.Abs("../../../deploy/monitoring/alerts.yaml"))},
			"evaluation_interval": "10m",
			"tests":               []object{{"interval": "10m", "input_series": input, "promql_expr_test": []object{check}}},
		})), 0o600))
		if out, err := exec.Command("promtool", "test", "rules", file).CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}
