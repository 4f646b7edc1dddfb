// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"log/slog"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"paddock/internal/ops/history/chains"
	"paddock/internal/web/httpport"
)

// ServeBackups serves the metrics of a schedule of backups at addr. The caller closes the port.
func ServeBackups(addr string, status func() chains.Status, log *slog.Logger) (*httpport.Port, error) {
	// Without a success this is 0. The age is then great, so that one alert covers both cases.
	last := func() float64 { return float64(max(0, status().LastSuccess.UnixMilli())) / 1000 }
	age := func() float64 { return max(0, float64(time.Now().UnixMilli())/1000-last()) } // clocks differ a little
	registry := prometheus.NewRegistry()
	registry.MustRegister(
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "paddock_backup_last_success_timestamp_seconds",
			Help: "When the last backup that succeeded began; 0 if none is known."}, last),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "paddock_backup_last_success_age_seconds",
			Help: "The seconds since then."}, age),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "paddock_backup_interval_seconds",
			Help: "The interval between backups, as set by --every."},
			func() float64 { return status().Interval.Seconds() }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{Name: "paddock_backup_failures_total",
			Help: "The runs of this process that ended with an error."}, func() float64 { return float64(status().Failures) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "paddock_backup_other_series",
			Help: "The number of backup series from other ensembles that the last backup found in its destination."},
			func() float64 { return float64(status().Others) }),
	)
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{MaxRequestsInFlight: maxScrapes}))
	return httpport.Open(httpport.Options{Addr: addr, Handler: mux, Logger: log, Timeout: timeout, MaxHeaderBytes: 64 << 10})
}
