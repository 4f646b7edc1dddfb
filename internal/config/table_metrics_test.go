// SPDX-License-Identifier: Apache-2.0

package config

import "testing"

func TestMetricsAddrs(t *testing.T) {
	for name, tc := range map[string]struct {
		keys          map[string]string
		plain, secure string
	}{
		"default":        {nil, "0.0.0.0:7000", ""},
		"other provider": {map[string]string{"className": "NullMetricsProvider", "httpPort": "1"}, "", ""},
		"only TLS":       {map[string]string{"httpsPort": "2", "httpHost": "::1"}, "", "[::1]:2"},
		"both":           {map[string]string{"httpPort": "1", "httpsPort": "2"}, "0.0.0.0:1", "0.0.0.0:2"},
		"none":           {map[string]string{"httpPort": "-1"}, "", ""},
	} {
		src := Embedded(t.TempDir())
		src.Flags = map[string]string{"metricsProvider.className": "PrometheusMetricsProvider"}
		for key, value := range tc.keys {
			src.Flags["metricsProvider."+key] = value
		}
		c, err := Load(src)
		if err != nil {
			t.Fatal(err)
		}
		if plain, secure := c.MetricsAddrs(); plain != tc.plain || secure != tc.secure {
			t.Errorf("%s: %q and %q, want %q and %q", name, plain, secure, tc.plain, tc.secure)
		}
	}
}
