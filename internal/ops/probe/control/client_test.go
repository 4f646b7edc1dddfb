// SPDX-License-Identifier: Apache-2.0

package control

import (
	"crypto/tls"
	"strings"
	"testing"
)

func TestPlainURLWithTLSNeedsLoopback(t *testing.T) {
	for host, accepted := range map[string]bool{
		"127.0.0.1": true, "localhost": true, "[::1]": true, "192.0.2.1": false, "localhost.test": false,
	} {
		a := Admin{Servers: []string{"http://" + host + ":8080"}, TLS: func(string) *tls.Config { return nil }}
		_, err := a.URLs()
		if (err == nil) != accepted || err != nil && !strings.Contains(err.Error(), "--tls=false") {
			t.Errorf("%s: got %v", host, err)
		}
	}
}
