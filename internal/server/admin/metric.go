// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"maps"
	"slices"
	"time"

	"paddock/internal/observe/meter"
)

// Kind is the type of a metric, as Prometheus names it.
type Kind string

// The kinds of metrics. mntr leaves histograms out.
const (
	Gauge     Kind = "gauge"
	Counter   Kind = "counter"
	Summary   Kind = "summary"
	Histogram Kind = "histogram"
)

// Metric is a row of the table that mntr, Prometheus and docs/reference/metrics.md print.
type Metric struct {
	Name, Help string
	Kind       Kind
	Label      string // the name of its only label, or ""
	Samples    []Sample

	Unit      float64   // divides the values of a Reading, and Bounds
	Quantiles []float64 // of a summary
	Bounds    []int64   // of a histogram

	alert    string
	mntrName string // if it differs from Name
	mntrInMs bool   // mntr shows its seconds as whole milliseconds
	absent   bool   // it does not apply to the server now
	fraction bool   // its value is not an integer
}

// Sample is the value of a Metric for one value of its label.
type Sample struct {
	Key           string
	Value         float64 // of a gauge or a counter
	meter.Reading         // of a summary or a histogram

	from []*meter.Distribution // that make up the Reading
}

type integer interface{ ~int | ~int64 | ~uint64 }

func gauge[T integer](name string, v T, help string) Metric {
	return Metric{Name: name, Help: help, Kind: Gauge, Samples: []Sample{{Value: float64(v)}}}
}

func counter(name string, v int64, help string) Metric { return gauge(name, v, help).as(Counter) }

// totalCounter returns a counter whose name ends in _total only for Prometheus, like the new ones of Apache 3.10.
func totalCounter(name string, v int64, help string) Metric {
	return counter(name, v, help).withTotal()
}

// withTotal appends _total to the name, except in mntr.
func (m Metric) withTotal() Metric {
	m.Name, m.mntrName = m.Name+"_total", m.Name
	return m
}

// inMilliseconds makes mntr show a number of seconds in milliseconds, under the given name.
func (m Metric) inMilliseconds(mntrName string) Metric {
	m.mntrName, m.mntrInMs = mntrName, true
	return m
}

func fraction(name string, v float64, help string) Metric {
	return Metric{Name: name, Help: help, Kind: Gauge, Samples: []Sample{{Value: v}}, fraction: true}
}

func gauges(name, label string, values map[string]int64, help string) Metric {
	m := Metric{Name: name, Help: help, Kind: Gauge, Label: label}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		m.Samples = append(m.Samples, Sample{Key: key, Value: float64(values[key])})
	}
	return m
}

// summary returns a summary of sizes. It has only a median.
func summary(name, help string, from ...*meter.Distribution) Metric {
	return Metric{Name: name, Help: help, Kind: Summary, Unit: 1, Quantiles: []float64{0.5}, Samples: []Sample{{from: from}}}
}

// timer returns a summary in milliseconds.
func timer(name, help string, from ...*meter.Distribution) Metric {
	m := summary(name, help, from...)
	m.Unit = float64(time.Millisecond)
	return m
}

// tails returns a timer that also has high quantiles.
func tails(name, help string, from ...*meter.Distribution) Metric {
	m := timer(name, help, from...)
	m.Quantiles = []float64{0.5, 0.9, 0.99}
	return m
}

type parts map[string]*meter.Distribution

// histogram returns a histogram whose bounds double from low to high, both powers of two.
func histogram(name, label string, from parts, unit float64, low, high int64, help string) Metric {
	m := Metric{Name: name, Help: help, Kind: Histogram, Unit: unit}
	for bound := low; bound <= high; bound *= 2 {
		m.Bounds = append(m.Bounds, bound)
	}
	return m.split(label, from)
}

// seconds returns a histogram of durations from 16 µs to 17 s.
func seconds(name, label string, from parts, help string) Metric {
	return histogram(name, label, from, float64(time.Second), 1<<14, 1<<34, help)
}

func (m Metric) split(label string, from parts) Metric {
	m.Label, m.Samples = label, nil
	for _, key := range slices.Sorted(maps.Keys(from)) {
		m.Samples = append(m.Samples, Sample{Key: key, from: []*meter.Distribution{from[key]}})
	}
	return m
}

// by gives a summary one sample for each key.
func (m Metric) by(k *meter.Keyed) Metric {
	from := parts{}
	for key, e := range k.All() {
		from[key] = &e.Distribution
	}
	return m.split("key", from)
}

func (m Metric) as(kind Kind) Metric {
	m.Kind = kind
	return m
}

func (m Metric) alertIf(condition string) Metric {
	m.alert = condition
	return m
}

func (m Metric) onlyIf(applies bool) Metric {
	m.absent = m.absent || !applies
	return m
}

func onlyIf(applies bool, rows ...Metric) []Metric {
	for i := range rows {
		rows[i] = rows[i].onlyIf(applies)
	}
	return rows
}
