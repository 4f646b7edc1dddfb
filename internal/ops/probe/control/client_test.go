// SPDX-License-Identifier: Apache-2.0

package control

import (
	"crypto/tls"
	"strings"
	"testing"
)

func TestPlainURLIsRefusedWithTLS(t *testing.T) {
	a := Admin{Servers: []string{"http://127.0.0.1:8080/commands"}, TLS: func(string) *tls.Config { return nil }}
	if _, err := a.URLs(); err == nil || !strings.Contains(err.Error(), "--tls=false") {
		t.Errorf("got %v", err)
	}
}
