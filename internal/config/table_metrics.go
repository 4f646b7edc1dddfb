// SPDX-License-Identifier: Apache-2.0

package config

import (
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"paddock/internal/security/tlsconf"
)

// Metrics holds the keys below metricsProvider.
type Metrics struct {
	Class, Host            string
	HTTPPort, HTTPSPort    int              // -1 is none; see MetricsAddrs
	Runtime                bool             // export the metrics of the process and of Go
	JMX                    string           // the spelling of jmx_exporter's names, or "off"
	Window                 time.Duration    // of quantiles
	Stores                 tlsconf.Settings // see TLS
	NeedClient, WantClient bool
}

// Prometheus reports whether the metrics are exported for Prometheus.
func (m *Metrics) Prometheus() bool {
	return m.PrometheusProvider() || m.JMX != "" && m.JMX != "off"
}

// PrometheusProvider reports whether Apache's Prometheus provider is configured, which adds labelled names to mntr.
func (m *Metrics) PrometheusProvider() bool {
	return strings.HasSuffix(m.Class, "PrometheusMetricsProvider")
}

// TLS returns the settings of the HTTPS port.
func (m *Metrics) TLS() tlsconf.Settings {
	s := m.Stores
	s.Role, s.Reload = tlsconf.Metrics, true
	switch {
	case m.NeedClient:
		s.ClientAuth = "need"
	case m.WantClient:
		s.ClientAuth = "want"
	default:
		s.ClientAuth = "none"
	}
	return s
}

// MetricsAddrs returns the addresses of the exporter. Either may be "". With HTTPS, the
// plain port opens only on request.
func (c *Config) MetricsAddrs() (plain, secure string) {
	m := &c.Metrics
	addr := func(port int) string {
		if port < 0 || !m.Prometheus() {
			return ""
		}
		return net.JoinHostPort(strings.Trim(m.Host, "[]"), strconv.Itoa(port))
	}
	if _, given := c.Given["metricsProvider.httpPort"]; given || m.HTTPSPort < 0 {
		plain = addr(m.HTTPPort)
	}
	return plain, addr(m.HTTPSPort)
}

func metricsTable() []section {
	rows := slices.Concat([]row{
		{key: "className", def: "DefaultMetricsProvider", check: checkMetricsClass, bind: func(c *Config) any { return &c.Metrics.Class },
			doc: "Apache's `PrometheusMetricsProvider` starts the [exporter](../operate/monitoring.md#prometheus). Its Default and Null providers do not."},
		{key: "httpHost", def: "0.0.0.0", bind: func(c *Config) any { return &c.Metrics.Host },
			empty: "is empty, which means every interface", doc: "Address of the exporter."},
		{key: "httpPort", kind: number, def: "7000", lo: -1, hi: 65535, bind: func(c *Config) any { return &c.Metrics.HTTPPort },
			doc: "HTTP port; -1 is none. With `httpsPort` it opens only if this key is set."},
		{key: "httpsPort", kind: number, def: "-1", lo: -1, hi: 65535, bind: func(c *Config) any { return &c.Metrics.HTTPSPort },
			doc: "HTTPS port; -1 is none."},
		{key: "exportJvmInfo", kind: boolean, def: "true", bind: func(c *Config) any { return &c.Metrics.Runtime },
			doc: "Export the metrics of the [runtime](metrics.md#runtime)."},
		{key: "jmxNames", def: "off", oneOf: []string{"off", "on", "lowercase", "confluent"}, bind: func(c *Config) any { return &c.Metrics.JMX },
			doc: "paddock only. Start the exporter, and add the [jmx_exporter names](../operate/monitoring.md#dashboards-and-alerts)."},
		{key: "prometheusMetricsSummaryRotateIntervalSeconds", kind: span, unit: int64(time.Second), def: "60", lo: 1,
			bind: func(c *Config) any { return &c.Metrics.Window }, doc: "Quantiles cover one to two such intervals, in s."},
		{key: "ssl.need.client.auth", kind: boolean, def: "true", bind: func(c *Config) any { return &c.Metrics.NeedClient },
			doc: "A scraper must present a trusted certificate."},
		{key: "ssl.want.client.auth", kind: boolean, def: "true", bind: func(c *Config) any { return &c.Metrics.WantClient },
			doc: "Otherwise, verify a certificate if the scraper has one."},
		{key: "ssl.enabledProtocols", kind: list, bind: func(c *Config) any { return &c.Metrics.Stores.EnabledProtocols },
			doc: "Allowed TLS versions. Default: `TLSv1.2,TLSv1.3`."},
		{key: "ssl.ciphersuites", kind: list, bind: func(c *Config) any { return &c.Metrics.Stores.CipherSuites },
			doc: "Cipher suites. Default: Go's defaults."},
	},
		keyStoreRows("ssl.keyStore", ownKeys, func(c *Config) *tlsconf.Store { return &c.Metrics.Stores.KeyStore }),
		storeRows("ssl.trustStore", "the trusted certificates", func(c *Config) *tlsconf.Store { return &c.Metrics.Stores.TrustStore }))
	for i := range rows {
		rows[i].key, rows[i].spell = "metricsProvider."+rows[i].key, fileOnly
	}
	return []section{
		{title: "Metrics", rows: rows},
		{fate: noEffect, why: "the exporter has no such setting", rows: []row{
			{key: "metricsProvider.*", spell: fileOnly},
		}},
	}
}
