// SPDX-License-Identifier: Apache-2.0

package config

import "strings"

// The checks of single values that need more than a kind and bounds. Each returns a reason to refuse, or "".

func checkSuperDigest(s string) string {
	user, digest, ok := strings.Cut(s, ":")
	if s != "" && (!ok || user == "" || digest == "") {
		return "must have the form user:digest"
	}
	return ""
}

// parsedBy returns a check that refuses what parse refuses.
func parsedBy[T any](parse func(string) (T, error)) func(string) string {
	return func(s string) string {
		if _, err := parse(s); err != nil {
			return err.Error()
		}
		return ""
	}
}

func checkPeerType(s string) string {
	if !strings.EqualFold(s, "participant") && !strings.EqualFold(s, "observer") {
		return "must be participant or observer"
	}
	return ""
}

func checkMetricsClass(s string) string {
	switch className(s) {
	case "DefaultMetricsProvider", "NullMetricsProvider", "PrometheusMetricsProvider":
		return ""
	}
	return "is not a known metrics provider; known are DefaultMetricsProvider, NullMetricsProvider, PrometheusMetricsProvider"
}

// authSchemes has the scheme of each of Apache's providers, by its className.
var authSchemes = map[string]string{"DigestAuthenticationProvider": "digest", "IPAuthenticationProvider": "ip",
	"EnsembleAuthenticationProvider": "ensemble", "SASLAuthenticationProvider": "sasl", "X509AuthenticationProvider": "x509"}

// className returns the name of a Java class without its package.
func className(s string) string { return s[strings.LastIndexByte(s, '.')+1:] }
