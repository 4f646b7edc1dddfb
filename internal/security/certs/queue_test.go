// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"sync/atomic"
	"testing"

	"paddock/internal/security/tlsqueue"
	"paddock/internal/test/certtest"
)

// A resumed session is checked before the server's first response, so while the handshake has its turn.
func TestRevocationCheckHoldsNoTurn(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // one turn
	ca := certtest.NewCA(t)
	own := ca.Issue("own")
	settings := settingsOf(ca, own)
	settings.CRL = true
	s := open(t, settings)
	ln := tlsqueue.NewListener(must(net.Listen("tcp", "127.0.0.1:0")), s.Server())
	defer ln.Close()
	go func() {
		for c, err := ln.Accept(); err == nil; c, err = ln.Accept() {
			go func() {
				defer c.Close()
				io.WriteString(c, "hello")
			}()
		}
	}()
	visit := func(config *tls.Config) (resumed bool) {
		c, err := tls.Dial("tcp", ln.Addr().String(), config)
		if err != nil {
			t.Error(err)
			return false
		}
		defer c.Close()
		if text, err := io.ReadAll(c); string(text) != "hello" {
			t.Errorf("got %q, %v", text, err)
		}
		return c.ConnectionState().DidResume
	}

	list := revocationList(ca, day, own)
	other := ca.Client(ca.Issue("other", listAt("file://"+tempFile(t, string(list)))))
	var requests atomic.Int32
	lists := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		visit(other) // the list arrives only after another client's handshake
		requests.Add(1)
		w.Write(list)
	}))
	defer lists.Close()
	slow := ca.Client(ca.Issue("slow", listAt(lists.URL)))
	slow.ClientSessionCache = tls.NewLRUClientSessionCache(1)
	visit(slow)
	clear(s.revocation.answers.answers)
	if !visit(slow) || requests.Load() != 2 {
		t.Errorf("the session was not resumed, or %d lists were fetched", requests.Load())
	}
}
