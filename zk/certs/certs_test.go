// SPDX-License-Identifier: Apache-2.0

package certs_test

import (
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zk/certs"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func load(t *testing.T, o certs.Options) *certs.Stores {
	s, err := certs.Load(o)
	must(t, err)
	t.Cleanup(s.Close)
	return s
}

// shake returns the common name that a server with the certificate own has seen, or the client's error.
func shake(t *testing.T, s *certs.Stores, own *certtest.Cert) (name string, err error) {
	l, err := testnet.Listen(t, "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	near, err := testnet.Dialer(t)(t.Context(), l.Addr().String())
	must(t, err)
	defer near.Close()
	far, err := l.Accept()
	must(t, err)
	defer far.Close()
	server := tls.Server(far, &tls.Config{Certificates: []tls.Certificate{own.TLS()}, ClientAuth: tls.RequestClientCert})
	done := make(chan error)
	go func() { done <- server.Handshake() }()
	err = tls.Client(near, s.Config("zk.test")).Handshake()
	if <-done == nil && len(server.ConnectionState().PeerCertificates) > 0 {
		name = server.ConnectionState().PeerCertificates[0].Subject.CommonName
	}
	return name, err
}

func TestServerIsVerified(t *testing.T) {
	ca, host := certtest.NewCA(t), certtest.Hosts("zk.test")
	s := load(t, certs.Options{TrustStore: ca.TrustStore(certtest.PEM)})
	for name, row := range map[string]struct {
		own *certtest.Cert
		ok  bool
	}{
		"right":             {ca.Issue("server", host), true},
		"another host":      {ca.Issue("server", certtest.Hosts("other.test")), false},
		"another authority": {certtest.NewCA(t).Issue("server", host), false},
		"may not sign":      {ca.Issue("server", host, func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageKeyAgreement }), false},
	} {
		if _, err := shake(t, s, row.own); (err == nil) != row.ok {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestStoresWithPasswords(t *testing.T) {
	ca, password := certtest.NewCA(t), filepath.Join(t.TempDir(), "password")
	must(t, os.WriteFile(password, []byte(certtest.Password), 0o600))
	o := certs.Options{KeyStore: ca.Issue("app").KeyStore(certtest.JKS), TrustStore: ca.TrustStore(certtest.PKCS12), TrustStorePasswordFile: password}
	if _, err := certs.Load(o); err == nil || !strings.Contains(err.Error(), o.KeyStore) {
		t.Errorf("without the password: %v", err)
	}
	o.KeyStorePasswordFile = password
	if name, err := shake(t, load(t, o), ca.Issue("server", certtest.Hosts("zk.test"))); name != "app" {
		t.Errorf("the server has seen %q: %v", name, err)
	}
}

func TestPairIsReloadedWhole(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		server := ca.Issue("server", certtest.Hosts("zk.test"))
		key, chain := ca.Issue("old").Pair()
		newKey, newChain := ca.Issue("new").Pair()
		var log servertest.Log
		s := load(t, certs.Options{KeyStore: key, Certificate: chain, TrustStore: ca.TrustStore(certtest.PEM), Logger: slog.New(slog.NewTextHandler(&log, nil))})
		for _, step := range []struct{ from, to, line, want string }{
			{newKey, key, "cannot reload", "old"},
			{newChain, chain, "reloaded", "new"},
		} {
			data, err := os.ReadFile(step.from)
			must(t, err)
			must(t, os.WriteFile(step.to, data, 0o600))
			servertest.Await(t, step.line, func() bool { return len(log.Lines(step.line)) > 0 })
			if name, err := shake(t, s, server); name != step.want {
				t.Errorf("after %q the server has seen %q: %v", step.line, name, err)
			}
		}
	})
}
