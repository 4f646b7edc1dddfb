// SPDX-License-Identifier: Apache-2.0

package config

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestSecurePort(t *testing.T) {
	const (
		port = "secureClientPort=2281\n"
		line = "server.1=127.0.0.1:1:2;;127.0.0.1:2281\n"
		san  = certID + "Type=SAN\n"
	)
	for _, tc := range []struct{ name, lines, addr, refusal string }{
		{"every interface", port, ":2281", ""},
		{"an address", port + "secureClientPortAddress=[::1]", "[::1]:2281", ""},
		{"an empty address", port + "secureClientPortAddress=", "127.0.0.1:2281", ""},
		{"from the server's line", line + "enforce.auth.enabled=true\nenforce.auth.schemes=x509", "127.0.0.1:2281", ""},
		{"in both places", line + port, "127.0.0.1:2281", ""},
		{"unification alone", "clientPort=2181\nclient.portUnification=true", "", ""},
		{"two ports", line + "secureClientPort=2282", "", "differs from that of server.1"},
		{"an unknown host", port + "secureClientPortAddress=nowhere.invalid", "", "cannot be resolved"},
		{"SAN without a type", san, "", "SanMatchType is not set"},
		{"a missing group", san + certID + "SanExtractMatcherGroupIndex=1", "", "has no such group"},
		{"a bad expression", certID + "SanMatchRegex=(", "", "missing closing )"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c, _, err := load(t, "ssl.keyStore.location=key.pem\n"+tc.lines, func(s *Source) {
				write(t, filepath.Join(filepath.Dir(s.File), "myid"), "1")
			})
			if tc.refusal != "" {
				if err == nil || !strings.Contains(err.Error(), tc.refusal) {
					t.Errorf("%v, want %q", err, tc.refusal)
				}
			} else if err != nil || c.Secure.Addr != tc.addr || !c.AuthProviders["x509"] {
				t.Errorf("%v, %+v, schemes %v", err, c.Secure, c.AuthProviders)
			}
			if said := strings.Join(c.Warnings, "\n"); err == nil && strings.Contains(said, "no client") {
				t.Error(said)
			}
		})
	}
}

func TestClientPortBesideATLSOnlyLine(t *testing.T) {
	for lines, want := range map[string]bool{
		";;2281\nclientPort=2181":      true,
		";;2281":                       false,
		";2181;2281\nclientPort=2181":  false,
		";2181\nsecureClientPort=2281": false,
	} {
		c, _, err := load(t, "ssl.keyStore.location=key.pem\nserver.1=127.0.0.1:1:2"+lines, func(s *Source) {
			write(t, filepath.Join(filepath.Dir(s.File), "myid"), "1")
		})
		warned := strings.Contains(strings.Join(c.Warnings, "\n"), "clientPort=2181 accepts plaintext clients")
		if err != nil || warned != want {
			t.Errorf("%q: error %v, warnings %q", lines, err, c.Warnings)
		}
	}
}
