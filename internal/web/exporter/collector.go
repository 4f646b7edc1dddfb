// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"strings"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"paddock/internal/server/admin"
)

// collector translates a server's table of metrics for the library.
type collector struct {
	runtime bool
	jmx     string // see config.Metrics

	mu     sync.Mutex // one scrape reads at a time
	source *admin.Admin
}

// Describe sends nothing, because the metrics change with the server's role.
func (*collector) Describe(chan<- *prometheus.Desc) {}

func (c *collector) Collect(out chan<- prometheus.Metric) {
	metrics, attributes := c.read()
	for _, a := range attributes {
		out <- prometheus.MustNewConstMetric(c.describe(a), prometheus.UntypedValue, a.Value)
	}
	for _, m := range metrics {
		desc := prometheus.NewDesc(m.Name, m.Help, ifLabelled(&m, m.Label), nil)
		for _, s := range m.Samples {
			metric, err := convert(desc, &m, &s)
			if err != nil {
				metric = prometheus.NewInvalidMetric(desc, err)
			}
			out <- metric
		}
	}
}

func (c *collector) read() (metrics []admin.Metric, attributes []admin.Attribute) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if metrics = c.source.Metrics(); c.jmx != "off" {
		attributes = c.source.Attributes(metrics)
	}
	if c.runtime {
		metrics = append(metrics, c.source.RuntimeMetrics()...)
	}
	return metrics, attributes
}

// describe spells an attribute as the chosen rules of jmx_exporter do.
func (c *collector) describe(a admin.Attribute) *prometheus.Desc {
	name, labels := "zookeeper_"+a.Name, a.Labels
	switch c.jmx {
	case "lowercase":
		name = strings.ToLower(name)
	case "confluent":
		name, labels = "cp_"+strings.ToLower(name), map[string]string{}
		for label, value := range a.Labels {
			labels[strings.ToLower(label)] = value
		}
	}
	return prometheus.NewDesc(name, "as an attribute of Apache's server", nil, labels)
}

func ifLabelled(m *admin.Metric, s string) []string {
	if m.Label == "" {
		return nil
	}
	return []string{s}
}

func convert(desc *prometheus.Desc, m *admin.Metric, s *admin.Sample) (prometheus.Metric, error) {
	labels := ifLabelled(m, s.Key)
	switch m.Kind {
	case admin.Counter:
		return prometheus.NewConstMetric(desc, prometheus.CounterValue, s.Value, labels...)
	case admin.Summary:
		quantiles := map[float64]float64{}
		for _, q := range m.Quantiles {
			quantiles[q] = s.Quantile(s.Recent, q) / m.Unit
		}
		return prometheus.NewConstSummary(desc, uint64(s.Count), s.Sum/m.Unit, quantiles, labels...)
	case admin.Histogram:
		buckets := map[float64]uint64{}
		for _, bound := range m.Bounds {
			buckets[float64(bound)/m.Unit] = uint64(s.All.UpTo(bound))
		}
		return prometheus.NewConstHistogram(desc, uint64(s.Count), s.Sum/m.Unit, buckets, labels...)
	}
	return prometheus.NewConstMetric(desc, prometheus.GaugeValue, s.Value, labels...)
}
