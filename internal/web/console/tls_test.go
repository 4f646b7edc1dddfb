// SPDX-License-Identifier: Apache-2.0

package console

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"sync/atomic"
	"testing"

	"paddock/internal/security/tlsqueue"
)

// A burst of handshakes would otherwise delay the heartbeats of the gateway's sessions.
func TestHandshakesTakeTurns(t *testing.T) {
	var queued atomic.Bool
	config := &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		_, ok := hello.Conn.(*tlsqueue.Conn)
		queued.Store(ok)
		return nil, errors.New("no certificate")
	}}
	c := New(Options{Listen: "127.0.0.1:0", TLS: config, Log: slog.New(slog.DiscardHandler)})
	port, err := c.Listen(http.NotFoundHandler())
	if err != nil {
		t.Fatal(err)
	}
	defer port.Close()
	_, err = tls.Dial("tcp", port.Addr().String(), nil)
	if !queued.Load() {
		t.Errorf("the handshake bypassed the queue, and ended with: %v", err)
	}
}
