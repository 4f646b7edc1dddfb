// SPDX-License-Identifier: Apache-2.0

package dial

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"io"
	"net/netip"
	"testing"

	"paddock/internal/test/certtest"
)

// hosts is a resolver with one address for each name.
type hosts map[string]string

func (h hosts) lookup(_ context.Context, _, host string) ([]netip.Addr, error) {
	if addr, ok := h[host]; ok {
		host = addr
	}
	ip, err := netip.ParseAddr(host)
	return []netip.Addr{ip}, err
}

func TestNamesOfTheLocalServer(t *testing.T) {
	ca := certtest.NewCA(t)
	var s Settings
	var flags flag.FlagSet
	s.Define(&flags)
	if err := flags.Set("tls-truststore", ca.TrustStore(certtest.PEM)); err != nil {
		t.Fatal(err)
	}
	t.Setenv("CLIENT_JVMFLAGS", "-Dzookeeper.fips-mode=true") // the verification then makes no lookups of its own
	if err := s.Load(io.Discard); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	m := machine{hostname: "box", names: []string{"localhost", "zk1.nat.test"},
		addrs: []netip.Addr{netip.MustParseAddr("192.0.2.1")},
		lookup: hosts{"here.test": "192.0.2.1", "there.test": "192.0.2.2", "box.debian.test": "127.0.1.1",
			"box.other.test": "192.0.2.2"}.lookup}
	accepts := func(host string, cert *certtest.Cert) bool {
		state := tls.ConnectionState{PeerCertificates: []*x509.Certificate{cert.Leaf}}
		return m.config(s.source.Client, host).VerifyConnection(state) == nil
	}
	for name, want := range map[string]bool{
		"localhost": true, "box": true, "zk1.nat.test": true, "here.test": true, "192.0.2.1": true,
		"*.nat.test": true, "*.debian.test": true,
		"there.test": false, "unknown.test": false, "192.0.2.2": false, "*.other.test": false,
	} {
		if got := accepts("127.0.0.1", ca.Issue("server", certtest.Hosts(name))); got != want {
			t.Errorf("a certificate for %s: accepted is %t", name, got)
		}
	}
	if !accepts("192.0.2.1", ca.Issue("here.test", certtest.Hosts())) {
		t.Error("a common name of this machine is rejected")
	}
	if accepts("192.0.2.2", ca.Issue("server", certtest.Hosts("here.test"))) {
		t.Error("another machine may use this machine's name")
	}
	for _, tt := range []struct {
		typed, certified string
		want             bool
	}{
		{"localhost", "127.0.0.9", true},
		{"::1", "localhost", true},
		{"127.0.0.1", "198.51.100.7", false},
		{"198.51.100.7", "localhost", false},
	} {
		leaf := ca.Issue("198.51.100.8", certtest.Hosts(tt.certified)).Leaf
		err := s.TLS()(tt.typed).VerifyConnection(tls.ConnectionState{PeerCertificates: []*x509.Certificate{leaf}})
		if (err == nil) != tt.want {
			t.Errorf("%s with a certificate for %s: %v", tt.typed, tt.certified, err)
		}
	}
	if accepts("127.0.0.1", certtest.NewCA(t).Issue("server", certtest.Hosts("here.test"))) {
		t.Error("an untrusted certificate is accepted")
	}
}
