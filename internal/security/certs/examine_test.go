// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"crypto/x509"
	"fmt"
	"regexp"
	"testing"
	"testing/synctest"

	"paddock/internal/security/tlsconf"
	"paddock/internal/test/certtest"
	"paddock/internal/test/testutil"
)

func memberSettings(ca *certtest.CA, own *certtest.Cert, hosts ...string) tlsconf.Settings {
	s := settingsOf(ca, own)
	s.Role, s.Member, s.OwnHosts, s.ClientHostnameVerification, s.AllowReverseDNSLookup = tlsconf.Quorum, true, hosts, true, true
	return s
}

func TestHandshakeWithTheOwnStores(t *testing.T) {
	ca := certtest.NewCA(t)
	dns := zone{"zk1": {"192.0.2.1"}, "192.0.2.1": {"zk1"}, "zk2": {"192.0.2.2"}}
	named, serverOnly := ca.Issue("own", certtest.Hosts("zk1", "zk2", "zk3")), ca.Issue("own", usedFor(x509.ExtKeyUsageServerAuth))
	clientOnly, foreign := ca.Issue("own", usedFor(x509.ExtKeyUsageClientAuth)), certtest.NewCA(t, subject("CN=foreign")).Issue("own")
	alone := ca.Intermediate("issuer").Issue("own")
	alone.Issuers = nil
	with := func(s tlsconf.Settings, change func(*tlsconf.Settings)) tlsconf.Settings { change(&s); return s }
	keys := func(content string) tlsconf.Settings {
		return with(settingsOf(ca, named), func(s *tlsconf.Settings) { s.KeyStore.Location = tempFile(t, content) })
	}
	ecKey := regexp.MustCompile(`(?s)-----BEGIN CERT.*`).ReplaceAllString(text("testdata/sec1.pem"), "")
	for name, tc := range map[string]struct {
		settings tlsconf.Settings
		want     string // the one problem, after whether it is certain
	}{
		"right":              {memberSettings(ca, named, "zk1"), ""},
		"by reverse DNS":     {memberSettings(ca, named, "192.0.2.1"), ""},
		"not yet in DNS":     {memberSettings(ca, named, "zk3"), ""},
		"no own host":        {memberSettings(ca, named), ""},
		"another host":       {memberSettings(ca, named, "zk1", "zk9"), `true .*not for the host "zk9".*ssl.quorum.hostnameVerification=false`},
		"names not checked":  {with(memberSettings(ca, named, "zk9"), func(s *tlsconf.Settings) { s.HostnameVerification = false }), ""},
		"no reverse DNS":     {memberSettings(ca, named, "zk2"), `false .*not for the host "192.0.2.2".*clientHostnameVerification=false`},
		"only for a server":  {memberSettings(ca, serverOnly), "true .*lacks clientAuth"},
		"never asked for":    {with(memberSettings(ca, serverOnly), func(s *tlsconf.Settings) { s.ClientAuth = "none" }), ""},
		"only for a client":  {memberSettings(ca, clientOnly), "true .*lacks serverAuth"},
		"another authority":  {memberSettings(ca, foreign), `false .* own ssl.quorum.trustStore .* refuses it.*"CN=foreign"`},
		"without its issuer": {memberSettings(ca, alone), `false .*refuses it.*"CN=issuer"`},
		"expired issuer":     {memberSettings(ca, ca.Intermediate("issuer", expired).Issue("own")), `true .*"CN=issuer" expired`},
		"status unknown":     {with(memberSettings(ca, named), func(s *tlsconf.Settings) { s.CRL = true }), "false .*no CRL or OCSP"},

		"clients have their own authority": {settingsOf(ca, foreign), ""},
		"clients may have the issuer":      {settingsOf(ca, alone), ""},
		"a client's key for clients":       {settingsOf(ca, clientOnly), "false .*lacks serverAuth"},
		"a signature of Java":              {keys(ecKey + text("testdata/long-salt.pem")), "false .*RSA-PSS"},
		"suites for another key": {with(settingsOf(ca, named), func(s *tlsconf.Settings) {
			s.CipherSuites = []string{"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"}
		}), "true .*no handshake succeeds.*ssl.ciphersuites"},
	} {
		t.Run(name, func(t *testing.T) {
			_, problems, err := Examine(t.Context(), tc.settings, dns)
			wantError(t, err, "")
			if len(problems) != min(len(tc.want), 1) {
				t.Fatalf("got %v, want %q", problems, tc.want)
			}
			for _, p := range problems {
				if got := fmt.Sprint(p.Certain, " ", p.Text, " ", p.Advice); !regexp.MustCompile("^" + tc.want).MatchString(got) {
					t.Errorf("got %s, want %s", got, tc.want)
				}
			}
		})
	}
}

func TestStartAndReloadWarnOfAFailedHandshake(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		settings := memberSettings(ca, ca.Issue("own"), "192.0.2.1")
		settings.Reload, settings.AllowReverseDNSLookup = true, false
		s := &logged{}
		s.Source = must(Load(settings, s.logger()))
		defer s.Close()
		synctest.Wait()
		s.wantLines(t, 1, `not for the host \"192.0.2.1\"`)
		write(t, settings.KeyStore.Location, text(ca.Issue("own", certtest.Hosts("192.0.2.1"), usedFor(x509.ExtKeyUsageServerAuth)).KeyStore(certtest.PEM)))
		advance(t, 2*pollInterval)
		s.wantLines(t, 1, "lacks clientAuth")
	})
}
