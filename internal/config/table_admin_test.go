// SPDX-License-Identifier: Apache-2.0

package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestOperatorsAndAllowedHosts(t *testing.T) {
	const sha1, https = "digest:a:D/InIHSb7yEEbrWz8b9l71RjZJU=", "\nadmin.forceHttps=true\nadmin.needClientAuth=true"
	for lines, want := range map[string]string{
		"":                                       "set=false [] [] secret=false []",
		"admin.operators=":                       "set=true [] [] secret=false []",
		"admin.operators=" + sha1:                "=}] [] secret=true []",
		"admin.operators=x509:CN=a,O=b" + https:  "[{x509 CN=a,O=b}] [] secret=false []",
		"admin.operators=x509:CN=a":              "the admin server asks for none",
		"admin.needClientAuth=true":              "has no effect, because the admin server speaks plain HTTP",
		"admin.operators=digest:a:hunter2":       "entry 1 must be digest:USER:HASH",
		"admin.allowedHosts=zk.example, [::1]":   "[zk.example [::1]]",
		"admin.allowedHosts=zk.example:8080":     "without a scheme, a port or a wildcard",
		"admin.allowedHosts=https://zk.example/": "without a scheme, a port or a wildcard",
		"admin.allowedHosts=*":                   "without a scheme, a port or a wildcard",

		"ssl.x509.clientCertIdType=SAN\nssl.x509.clientCertIdSanMatchType=6\nadmin.operators=x509:spiffe://a/b": "[{x509 spiffe://a/b}]",
		"DigestAuthenticationProvider.digestAlg=SHA-256\nadmin.operators=" + sha1:                               "entry 1 must be digest:USER:HASH",
		"DigestAuthenticationProvider.enabled=false\nadmin.operators=" + sha1:                                   "switched off",
	} {
		c, _, err := load(t, "clientPort=2181\n"+lines, nil)
		got := fmt.Sprintf("set=%t %v %v secret=%t %v %v", c.Admin.Operators != nil, c.Admin.Operators, c.Admin.AllowedHosts,
			c.SecretFiles != nil, c.Warnings, err)
		if !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%q: %s, want %s", lines, got, want)
		}
	}
}
