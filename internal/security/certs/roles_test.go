// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"crypto/x509"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/security/tlsconf"
	"paddock/internal/test/certtest"
	"paddock/internal/test/testutil"
)

func onlyFor(usage x509.ExtKeyUsage) certtest.Option {
	return func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{usage} }
}

// memberWithRoleStores returns quorum settings with one CA for server certificates, and one for client certificates.
func memberWithRoleStores(servers, clients *certtest.CA) tlsconf.Settings {
	s := settingsOf(servers, servers.Issue("server", onlyFor(x509.ExtKeyUsageServerAuth)))
	s.Role, s.Member = tlsconf.Quorum, true
	s.ClientKeyStore.Location = clients.Issue("dialer", onlyFor(x509.ExtKeyUsageClientAuth)).KeyStore(certtest.PEM)
	s.ServerTrustStore.Location = clients.TrustStore(certtest.PEM)
	return s
}

func TestServerTrustStoreDecidesWhoConnects(t *testing.T) {
	servers, clients := certtest.NewCA(t), certtest.NewCA(t)
	for name, change := range map[string]func(*tlsconf.Settings){
		"quorum port":                    func(*tlsconf.Settings) {},
		"client port":                    func(s *tlsconf.Settings) { s.Role = tlsconf.ClientPort },
		"client port without trustStore": func(s *tlsconf.Settings) { s.Role, s.TrustStore.Location = tlsconf.ClientPort, "" },
	} {
		t.Run(name, func(t *testing.T) {
			settings := memberWithRoleStores(servers, clients)
			settings.Member = false
			change(&settings)
			s := open(t, settings)
			_, err := connect(t, s.Server(), servers.Client(clients.Issue("application")))
			wantError(t, err, "")
			_, err = connect(t, s.Server(), servers.Client(servers.Issue("other team")))
			wantError(t, err, "unknown authority")
		})
	}
}

func TestClientKeyStoreIsPresentedWhenDialling(t *testing.T) {
	member := memberWithRoleStores(certtest.NewCA(t), certtest.NewCA(t))
	member.Member = false
	tool := member
	tool.Role = tlsconf.Client
	tool.KeyStore.Location, tool.ServerTrustStore.Location = "unreadable", "unreadable"
	for _, settings := range []tlsconf.Settings{member, tool} {
		p, err := connect(t, open(t, member).Server(), open(t, settings).Client("localhost"))
		wantError(t, err, "")
		if got := p.server.ConnectionState().PeerCertificates[0].Subject.CommonName; got != "dialer" {
			t.Errorf("role %d presents %q", settings.Role, got)
		}
	}
}

func TestRoleStoresAreExamined(t *testing.T) {
	servers, clients := certtest.NewCA(t), certtest.NewCA(t)
	s := memberWithRoleStores(servers, clients)
	deadlines, problems, err := Examine(t.Context(), s, zone{})
	if err != nil || len(problems) > 0 {
		t.Fatal(problems, err)
	}
	for _, store := range []tlsconf.Store{s.KeyStore, s.TrustStore, s.ClientKeyStore, s.ServerTrustStore} {
		if !slices.ContainsFunc(deadlines, func(d Deadline) bool { return d.File == store.Location }) {
			t.Errorf("the expiry of %s is not watched", store.Location)
		}
	}

	s.ServerTrustStore = s.TrustStore
	_, problems, _ = Examine(t.Context(), s, zone{})
	if len(problems) != 1 || !strings.HasPrefix(problems[0].Text, "ssl.quorum.client.keyStore") || !strings.Contains(problems[0].Text, "ssl.quorum.server.trustStore") {
		t.Errorf("with the wrong CA: %+v", problems)
	}

	s.KeyStore.Password = certtest.Password
	s.ClientKeyStore.Location = clients.Issue("dialer").KeyStore(certtest.PKCS12)
	_, _, err = Examine(t.Context(), s, zone{})
	wantError(t, err, "ssl.quorum.client.keyStore "+s.ClientKeyStore.Location+": the file needs a password")
}

func TestRoleStoresAreReloaded(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		next := certtest.NewCA(t)
		settings := memberWithRoleStores(certtest.NewCA(t), certtest.NewCA(t))
		settings.Member, settings.Reload = false, true
		s := open(t, settings)

		write(t, settings.ServerTrustStore.Location, text(next.TrustStore(certtest.PEM)))
		time.Sleep(3 * pollInterval)
		if !s.stores.Load().client.trust.names.Equal(next.Pool()) {
			t.Error("the server trust store was not reloaded")
		}

		expiring := next.Issue("dialer", certtest.Expires(time.Now().Add(time.Hour)))
		write(t, settings.ClientKeyStore.Location, text(expiring.KeyStore(certtest.PEM)))
		time.Sleep(3 * pollInterval)
		s.wantLines(t, 1, "a certificate expires within 30 days")
		if !s.NotAfter().Equal(expiring.Leaf.NotAfter) {
			t.Errorf("the certificates expire at %v", s.NotAfter())
		}
	})
}
