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
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"paddock/internal/config"
	"paddock/internal/config/credentials"
	"paddock/internal/security/tlsqueue"
	"paddock/internal/server/admin"
	"paddock/internal/web/httpport"
)

// The plain port is open to all, so it must not take the clients' memory.
const (
	maxScrapes = 8
	timeout    = 30 * time.Second
)

// Exporter has the open ports. Use Start.
type Exporter struct {
	Addr, SecureAddr net.Addr // nil if that port is not open

	collector collector
	options   httpport.Options
	ports     []*httpport.Port
}

// Start opens the ports that cfg asks for, if any. It logs a port that it cannot open and
// goes on, since the clients matter more. Close the Exporter before the server.
func Start(cfg *config.Config, source *admin.Admin, stores credentials.HTTPCerts, log *slog.Logger) *Exporter {
	return startOn(nil, cfg, source, stores, log)
}

// startOn is like Start, but opens the ports with listen unless that is nil.
func startOn(listen httpport.ListenFunc, cfg *config.Config, source *admin.Admin, stores credentials.HTTPCerts, log *slog.Logger) *Exporter {
	e := &Exporter{collector: collector{source: source, runtime: cfg.Metrics.Runtime, jmx: cfg.Metrics.JMX}}
	if !cfg.Metrics.Prometheus() {
		return e
	}
	e.options = httpport.Options{Handler: e.handler(), Logger: log, Timeout: timeout, MaxHeaderBytes: 64 << 10,
		AllowedHosts: cfg.Admin.AllowedHosts, Listen: listen, IPv4Only: cfg.IPv4Only}
	plain, secure := cfg.MetricsAddrs()
	var plainErr, secureErr error
	if plain != "" {
		e.Addr, plainErr = e.serve(plain, nil)
	}
	if secure != "" {
		if secureErr = stores.Err; secureErr == nil {
			e.SecureAddr, secureErr = e.serve(secure, stores.Certs.Server())
		}
	}
	if err := errors.Join(plainErr, secureErr); err != nil {
		log.Warn("a port for Prometheus stays closed", "err", err)
	}
	return e
}

func (e *Exporter) serve(addr string, secure *tls.Config) (net.Addr, error) {
	opt, scheme := e.options, "http"
	if opt.Addr = addr; secure != nil {
		opt.Secure, scheme = func(l net.Listener) net.Listener { return tlsqueue.NewListener(l, secure) }, "https"
	}
	p, err := httpport.Open(opt)
	if err != nil {
		return nil, err
	}
	e.ports = append(e.ports, p)
	opt.Logger.Info("exporting metrics", "url", scheme+"://"+p.Addr().String()+"/metrics")
	return p.Addr(), nil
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

// Close closes the ports and waits for the running scrapes. The server may then unmap its tree.
func (e *Exporter) Close() {
	for _, p := range e.ports {
		p.Close()
	}
}
