// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	dto "github.com/prometheus/client_model/go"
)

// promlint is what promtool check metrics runs. The page has every metric, also those of other roles and settings.
func TestOwnNamesPassPromtool(t *testing.T) {
	kinds := map[string]dto.MetricType{"counter": dto.MetricType_COUNTER, "gauge": dto.MetricType_GAUGE,
		"summary": dto.MetricType_SUMMARY, "histogram": dto.MetricType_HISTOGRAM}
	page := string(must(os.ReadFile("../../../docs/reference/metrics.md")))
	var families []*dto.MetricFamily
	for _, row := range regexp.MustCompile("(?m)^\\| `(paddock_\\w+)\\S* \\| (\\w+)").FindAllStringSubmatch(page, -1) {
		families = append(families, &dto.MetricFamily{Name: &row[1], Type: new(kinds[row[2]]), Help: new("help")})
	}
	if len(families) != strings.Count(page, "\n| `paddock_") || len(families) == 0 {
		t.Fatalf("only %d rows of the page were understood", len(families))
	}
	for _, problem := range must(promlint.NewWithMetricFamilies(families).Lint()) {
		t.Errorf("%s: %s", problem.Metric, problem.Text)
	}
}
