// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
)

// WithTLS makes the client use TLS on every connection. A nil config means the
// defaults of package tls. If config.ServerName is empty, a server's certificate
// must be valid for its host in the connect string.
//
// A failed TLS handshake counts as a failed attempt: the client tries the next
// server. It never falls back to plain text.
//
// Package paddock/zk/certs reads key and trust stores, reloads them, and verifies
// servers more strictly than package tls.
func WithTLS(config *tls.Config) Option {
	return WithTLSFunc(func(string) *tls.Config { return config })
}

// WithTLSFunc is like [WithTLS], but calls config with the server's host before each
// handshake. Use it if the trusted certificate authorities change during a session, or
// differ between servers. The function must be safe for concurrent use. A nil function
// turns TLS off.
func WithTLSFunc(config func(host string) *tls.Config) Option {
	return func(o *options) { o.tls = config }
}

// connect dials server and completes the TLS handshake, if there is one.
func (o *options) connect(ctx context.Context, dial Dialer, server string) (net.Conn, error) {
	conn, err := dial(ctx, server)
	if err != nil || o.tls == nil {
		return conn, err
	}
	host, _, _ := net.SplitHostPort(server) // ParseServers has checked it
	config := cmp.Or(o.tls(host).Clone(), new(tls.Config))
	config.ServerName = cmp.Or(config.ServerName, host)
	secure := tls.Client(conn, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		conn.Close()
		if closedByServer(err) {
			err = fmt.Errorf("the server closed the connection, and may have no TLS on this port: %w", err)
		}
		return nil, fmt.Errorf("TLS handshake: %w", err)
	}
	return secure, nil
}
