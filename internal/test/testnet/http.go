// SPDX-License-Identifier: Apache-2.0

package testnet

import (
	"context"
	"net"
	"net/http"
	"sync"
	"testing"
)

// NetDial is Dialer in the form of net.Dialer.DialContext, as an http.Transport takes it.
func NetDial(t testing.TB) func(ctx context.Context, network, addr string) (net.Conn, error) {
	dial := Dialer(t)
	return func(ctx context.Context, _, addr string) (net.Conn, error) { return dial(ctx, addr) }
}

// ListenFunc returns the function with which an HTTP port opens in a Bubble. Outside it returns nil,
// which leaves the port its own way to listen.
func ListenFunc(t testing.TB) func(addr string) (net.Listener, error) {
	if n := Of(t); n != nil {
		return n.clients.Listen
	}
	return nil
}

// ServeHTTP plays an HTTP server until the test ends, and returns its URL.
func ServeHTTP(t testing.TB, handler http.HandlerFunc) string {
	t.Helper()
	ln, err := Listen(t, "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup // the listener and each connection
	server := &http.Server{Handler: handler, ConnState: func(_ net.Conn, state http.ConnState) {
		switch state {
		case http.StateNew:
			serving.Add(1)
		case http.StateClosed, http.StateHijacked:
			serving.Done()
		}
	}}
	serving.Go(func() { server.Serve(ln) })
	t.Cleanup(func() {
		server.Close()
		serving.Wait()
	})
	return "http://" + ln.Addr().String()
}
