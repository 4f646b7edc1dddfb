// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/security/tlsconf"
	"paddock/internal/test/certtest"
	"paddock/internal/test/testutil"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// wantError checks that err contains want, or is nil if want is "".
func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Fatalf("got error %v, want %q", err, want)
	}
}

func text(path string) string { return string(must(os.ReadFile(path))) }

func write(t *testing.T, path, content string) string {
	t.Helper()
	wantError(t, os.WriteFile(path, []byte(content), 0o600), "")
	return path
}

func tempFile(t *testing.T, content string) string {
	return write(t, filepath.Join(t.TempDir(), "file"), content)
}

func settingsOf(ca *certtest.CA, own *certtest.Cert) tlsconf.Settings {
	return tlsconf.Settings{
		Role:                 tlsconf.ClientPort,
		KeyStore:             tlsconf.Store{Location: own.KeyStore(certtest.PEM)},
		TrustStore:           tlsconf.Store{Location: ca.TrustStore(certtest.PEM)},
		HostnameVerification: true,
	}
}

// zone answers for DNS, in both directions.
type zone map[string][]string

func (z zone) LookupHost(_ context.Context, host string) ([]string, error) { return z[host], nil }
func (z zone) LookupAddr(_ context.Context, addr string) ([]string, error) { return z[addr], nil }

// logged is a Source with its log.
type logged struct {
	*Source
	lines testutil.Log
}

func (l *logged) logger() *slog.Logger { return slog.New(slog.NewTextHandler(&l.lines, nil)) }

func (l *logged) wantLines(t *testing.T, n int, part string) {
	t.Helper()
	if got := strings.Count(l.lines.String(), part); got != n {
		t.Fatalf("the log has %q %d times, want %d:\n%s", part, got, n, &l.lines)
	}
}

func open(t *testing.T, settings tlsconf.Settings) *logged {
	t.Helper()
	l := &logged{}
	source, err := Load(settings, l.logger())
	wantError(t, err, "")
	t.Cleanup(source.Close)
	l.Source, source.resolver = source, zone{}
	return l
}

// A pair is both ends of a connection over loopback.
type pair struct{ server, client *tls.Conn }

func connect(t *testing.T, server, client *tls.Config) (pair, error) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	dialled := must(net.Dial("tcp", listener.Addr().String()))
	p := pair{tls.Server(must(listener.Accept()), server), tls.Client(dialled, client)}
	for _, c := range []*tls.Conn{p.server, p.client} {
		c.SetDeadline(time.Now().Add(time.Minute))
		t.Cleanup(func() { c.Close() })
	}
	return p, p.send()
}

// send passes a byte to the client, and returns the errors of both ends.
func (p pair) send() error {
	written := make(chan error)
	go func() {
		_, err := p.server.Write([]byte{1})
		written <- err
	}()
	_, err := io.ReadFull(p.client, make([]byte, 1))
	return errors.Join(<-written, err)
}

func handshake(t *testing.T, server, client *tls.Config, want string) pair {
	t.Helper()
	p, err := connect(t, server, client)
	wantError(t, err, want)
	return p
}
