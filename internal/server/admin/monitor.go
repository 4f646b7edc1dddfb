// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"paddock/internal/observe/meter"
)

// metricTable lists the metrics of mntr and Prometheus. The classic ones come first, because
// an old check script reads only 2,048 bytes of mntr.
var metricTable = []metricSection{
	{"Load and data", (*Admin).loadMetrics},
	{"Membership", (*Admin).ensembleMetrics},
	{"Process", (*Admin).processMetrics},
	{"Memory for data", (*Admin).memoryMetrics},
	{"Connections and sessions", (*Admin).clientMetrics},
	{"TLS", (*Admin).tlsMetrics},
	{"Access control", (*Admin).accessMetrics},
	{"Operations", (*Admin).operationMetrics},
	{"Reads", (*Admin).readMetrics},
	{"Writes", (*Admin).writeMetrics},
	{"Watches", (*Admin).watchMetrics},
	{"Disk", (*Admin).diskMetrics},
	{"History", (*Admin).historyMetrics},
	{"Replaced data", (*Admin).replacedMetrics},
	{"Elections", (*Admin).electionMetrics},
	{"Replication", (*Admin).replicationMetrics},
	{"Admin server", (*Admin).adminMetrics},
	{"Top-level znodes", (*Admin).namespaceMetrics},
	{"Rate and connection limits", (*Admin).ruleMetrics},
	{"Histograms", (*Admin).histograms},
	{"Always zero", (*Admin).foreignMetrics},
}

type metricSection struct {
	title string
	rows  func(*Admin) []Metric
}

func (a *Admin) allMetrics() (rows []Metric) {
	for _, s := range metricTable {
		rows = append(rows, s.rows(a)...)
	}
	return rows
}

// Metrics returns the metrics that apply to the server now. It works without a leader too.
func (a *Admin) Metrics() []Metric { return a.collect(a.frozen().allMetrics()) }

// collect drops the rows that do not apply, and reads the distributions of the others.
func (a *Admin) collect(rows []Metric) []Metric {
	rows = slices.DeleteFunc(rows, func(m Metric) bool { return m.absent })
	atReset := a.countersAtReset.Load()
	for _, m := range rows {
		for i := range m.Samples {
			s := &m.Samples[i]
			for _, d := range s.from {
				s.Merge(a.read(d))
			}
			if m.Kind == Counter && atReset != nil {
				s.Value = max(0, s.Value-(*atReset)[m.keyOf(s)])
			}
		}
	}
	return rows
}

func (a *Admin) meters() *meter.Set { return a.src.Pipeline.Meters() }

func (a *Admin) read(d *meter.Distribution) meter.Reading {
	return d.Read(time.Since(a.src.Started), a.src.Config.Metrics.Window)
}

// resetMetrics restarts Apache's counters and summaries, unless Prometheus reads them.
func (a *Admin) resetMetrics() {
	if a.src.Config.Metrics.Prometheus() {
		return
	}
	for _, m := range a.allMetrics() {
		for _, s := range m.Samples {
			for _, d := range s.from {
				d.Reset(time.Since(a.src.Started))
			}
		}
	}
	values := map[string]float64{}
	for _, m := range a.allMetrics() { // again, since some counters count a distribution
		for _, s := range m.Samples {
			if m.Kind == Counter && !strings.HasPrefix(m.Name, "paddock_") {
				values[m.keyOf(&s)] = s.Value
			}
		}
	}
	a.countersAtReset.Store(&values)
}

// metrics is the answer to mntr, in order.
type metrics []pair

func (m metrics) appendText(b []byte) []byte {
	for _, l := range m {
		if f, ok := l.Value.(float64); ok && !math.IsNaN(f) {
			l.Value = decimal(f)
		}
		b = fmt.Appendf(b, "zk_%s\t%v\n", l.Key, l.Value)
	}
	return b
}

// monitor returns the answer to mntr.
func (a *Admin) monitor() answer {
	first := metrics{{"version", a.version}, {"server_state", a.serverState()}}
	return slices.Concat(first, a.peerState(), a.lines(a.Metrics()))
}

func (a *Admin) lines(rows []Metric) (out metrics) {
	for _, m := range rows {
		for _, s := range m.Samples {
			out = append(out, m.plainLines(&s)...)
			if a.src.Config.Metrics.PrometheusProvider() {
				out = append(out, m.labelledLines(&s)...)
			}
		}
	}
	return out
}

func (m *Metric) keyOf(s *Sample) string {
	if m.Label == "" {
		return m.nameInMntr()
	}
	return s.Key + "_" + m.nameInMntr()
}

func (m *Metric) nameInMntr() string { return cmp.Or(m.mntrName, m.Name) }

// plainLines names a sample as Apache's default provider does.
func (m *Metric) plainLines(s *Sample) metrics {
	key := m.keyOf(s)
	switch {
	case m.Kind == Histogram:
		return nil
	case m.mntrInMs:
		return metrics{{key, whole(math.Round(s.Value * 1000))}}
	case m.fraction:
		return metrics{{key, s.Value}}
	case m.Kind != Summary:
		return metrics{{key, whole(s.Value)}}
	}
	line := func(prefix string, v float64) pair { return pair{prefix + key, whole(v / m.Unit)} }
	out := metrics{{"avg_" + key, s.Sum / m.Unit / float64(max(s.Count, 1))},
		line("min_", float64(s.Min)), line("max_", float64(s.Max)), {"cnt_" + key, s.Count}, line("sum_", s.Sum)}
	if len(m.Quantiles) > 1 {
		out = append(out, line("p50_", s.Quantile(s.All, 0.5)), line("p95_", s.Quantile(s.All, 0.95)),
			line("p99_", s.Quantile(s.All, 0.99)), line("p999_", s.Quantile(s.All, 0.999)))
	}
	return out
}

// whole truncates v. A limit may be the largest integer, which a float rounds up.
func whole(v float64) int64 {
	switch {
	case math.IsNaN(v):
		return 0
	case v >= math.MaxInt64:
		return math.MaxInt64
	}
	return int64(v)
}

// labelledLines returns the lines that Apache's Prometheus provider names differently.
func (m *Metric) labelledLines(s *Sample) (out metrics) {
	var labels, first string
	if m.Label != "" {
		label := fmt.Sprintf("%s=%q", m.Label, s.Key)
		labels, first = "{"+label+"}", label+","
	}
	switch {
	case m.Kind == Summary:
		for _, q := range m.Quantiles {
			out = append(out, pair{fmt.Sprintf(`%s{%squantile="%v"}`, m.Name, first, q), s.Quantile(s.Recent, q) / m.Unit})
		}
		return append(out, pair{m.Name + "_count" + labels, float64(s.Count)}, pair{m.Name + "_sum" + labels, s.Sum / m.Unit})
	case m.Kind != Histogram && m.Label != "":
		return metrics{{m.nameInMntr() + labels, s.Value}}
	}
	return nil
}
