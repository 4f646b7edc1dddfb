// SPDX-License-Identifier: Apache-2.0

// Package exporter serves a server's metrics to Prometheus, at /metrics.
//
// Only this package imports Prometheus' library, and it uses none of the library's global
// state. It reads the metrics when it is asked, and costs nothing between scrapes.
package exporter

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"golang.org/x/net/netutil"

	"paddock/internal/admin"
	"paddock/internal/certs"
	"paddock/internal/config"
)

// The plain port is open to all, so it must not take the clients' descriptors or memory.
const (
	maxConnections = 128
	maxScrapes     = 8
	timeout        = 30 * time.Second
)

// Exporter has the open ports. Use Start.
type Exporter struct {
	Addr, SecureAddr net.Addr // nil if that port is not open

	log       *slog.Logger
	collector collector
	server    http.Server
	certs     *certs.Source
	serving   sync.WaitGroup
}

// Start opens the ports that cfg asks for, if any. It logs a port that it cannot open and
// goes on, since the clients matter more. Close the Exporter before the server.
func Start(cfg *config.Config, source *admin.Admin, log *slog.Logger) *Exporter {
	e := &Exporter{log: log, collector: collector{source: source, runtime: cfg.Metrics.Runtime}}
	if !cfg.Metrics.Prometheus() {
		return e
	}
	e.server = http.Server{Handler: e.handler(), ReadTimeout: timeout, WriteTimeout: timeout, MaxHeaderBytes: 64 << 10,
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug)}
	plain, secure := cfg.MetricsAddrs()
	var plainErr, secureErr error
	if plain != "" {
		e.Addr, plainErr = e.serve(plain, nil)
	}
	if secure != "" {
		if e.certs, secureErr = certs.Load(cfg.Metrics.TLS(), log); secureErr == nil {
			e.SecureAddr, secureErr = e.serve(secure, e.certs.Server())
		}
	}
	if err := errors.Join(plainErr, secureErr); err != nil {
		log.Warn("a port for Prometheus stays closed", "err", err)
	}
	return e
}

func (e *Exporter) serve(addr string, secure *tls.Config) (net.Addr, error) {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, err
	}
	l, scheme := netutil.LimitListener(l, maxConnections), "http"
	if secure != nil {
		l, scheme = tls.NewListener(l, secure), "https"
	}
	e.log.Info("exporting metrics", "url", scheme+"://"+l.Addr().String()+"/metrics")
	e.serving.Go(func() {
		if err := e.server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			e.log.Warn("a port for Prometheus stays closed", "err", err)
		}
	})
	return l.Addr(), nil
}

func (e *Exporter) handler() http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(&e.collector)
	if e.collector.runtime {
		registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	}
	metrics := bySampleName(promhttp.HandlerFor(registry, promhttp.HandlerOpts{MaxRequestsInFlight: maxScrapes}))
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", metrics)
	mux.Handle("POST /metrics", metrics)
	return mux
}

// bySampleName lets the parameter name[] name a sample, such as fsynctime_sum, as it does with
// Apache's server. The library selects by the names of whole metrics.
func bySampleName(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		for _, name := range query["name[]"] {
			for _, suffix := range []string{"_count", "_sum", "_bucket"} {
				if metric, ok := strings.CutSuffix(name, suffix); ok {
					query.Add("name[]", metric)
				}
			}
		}
		r = r.Clone(r.Context())
		r.URL.RawQuery = query.Encode()
		next.ServeHTTP(w, r)
	})
}

// Close closes the ports and their connections.
func (e *Exporter) Close() {
	e.server.Close()
	e.serving.Wait()
	e.collector.close()
	if e.certs != nil {
		e.certs.Close()
	}
}
