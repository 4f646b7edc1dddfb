// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"encoding/json"
	"flag"
	"os"
	"regexp"
	"slices"
	"testing"
)

var queries = flag.String("queries", "", "a Grafana dashboard or alert rules, whose queries TestLikeApache checks too")

// queriedSeries returns the names in the queries of the file that -queries names.
func queriedSeries(t *testing.T) []string {
	if *queries == "" {
		return nil
	}
	names := seriesIn(must(os.ReadFile(*queries)))
	if len(names) == 0 {
		t.Fatalf("%s has no queries", *queries)
	}
	t.Log("the queries ask for", names)
	return names
}

// seriesIn returns the names in the fields "expr" of JSON or YAML, except "up", which Prometheus adds.
func seriesIn(file []byte) (names []string) {
	syntax, name := regexp.MustCompile(`\{.*?\}|\[.*?\]|\w+\(|#.*`), regexp.MustCompile(`\b[a-z]\w+`)
	for _, m := range regexp.MustCompile(`"expr":\s*("(?:[^"\\]|\\.)*")|\bexpr:(.*)`).FindAllSubmatch(file, -1) {
		query := string(m[2])
		if m[1] != nil {
			must(0, json.Unmarshal(m[1], &query))
		}
		names = append(names, name.FindAllString(syntax.ReplaceAllString(query, " "), -1)...)
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "up" })
}

func TestSeriesInQueries(t *testing.T) {
	got := seriesIn([]byte(`{"expr": "rate(a_sum{job=\"zk\"}[5m]) / a_count", "legend": "mean"}
		expr: up * uptime > 10 # a comment`))
	if want := []string{"a_sum", "a_count", "uptime"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
