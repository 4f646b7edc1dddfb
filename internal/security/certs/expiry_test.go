// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"testing"
	"time"

	"paddock/internal/security/tlsconf"
	"paddock/internal/test/certtest"
	"paddock/internal/test/testutil"
)

func endsIn(d time.Duration) certtest.Option { return certtest.Expires(time.Now().Add(d)) }

func trustStoreOf(t *testing.T, certs ...*x509.Certificate) tlsconf.Store {
	var all string
	for _, cert := range certs {
		all += certPEM(cert.Raw)
	}
	return tlsconf.Store{Location: tempFile(t, all)}
}

func (l *logged) wantTrustEnd(t *testing.T, cert *x509.Certificate) {
	t.Helper()
	if got := l.TrustNotAfter(); !got.Equal(cert.NotAfter) {
		t.Errorf("trust ends at %s, want the end of %s", got, cert.Subject)
	}
}

func TestTrustedCertificatesAreWatched(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		ca, clients := certtest.NewCA(t), certtest.NewCA(t, subject("CN=clients"), endsIn(30*day+time.Hour))
		settings := settingsOf(ca, ca.Issue("server"))
		settings.TrustStore = trustStoreOf(t, ca.Leaf, clients.Leaf)
		s := open(t, settings)
		s.wantTrustEnd(t, clients.Leaf)
		s.wantLines(t, 0, "WARN")
		advance(t, 2*day)
		s.wantLines(t, 2, `subject="CN=clients"`)
		advance(t, 29*day)
		s.wantLines(t, 1, "a trusted certificate has expired")

		unused := settings
		unused.ClientAuth = "none"
		open(t, unused).wantLines(t, 0, "WARN")

		renewed := *clients.Leaf
		renewed.NotAfter = time.Now().Add(100 * day)
		renewed.Raw = must(x509.CreateCertificate(rand.Reader, &renewed, &renewed, clients.Key.Public(), clients.Key))
		settings.TrustStore = trustStoreOf(t, clients.Leaf, &renewed)
		open(t, settings).wantLines(t, 0, "WARN")
	})
}

func TestRootsOfABundleAreWatchedOnceUsed(t *testing.T) {
	ca, old := certtest.NewCA(t), certtest.NewCA(t, subject("CN=old"), endsIn(day))
	pinned := ca.Issue("pinned", endsIn(2*day))
	bundle := []*x509.Certificate{ca.Leaf, old.Leaf, pinned.Leaf}
	for i := range maxChosen {
		bundle = append(bundle, certtest.NewCA(t, subject(fmt.Sprint("CN=", i)), expired).Leaf)
	}
	settings := settingsOf(ca, ca.Issue("server"))
	settings.TrustStore = trustStoreOf(t, bundle...)
	s := open(t, settings)
	s.wantLines(t, 1, "WARN")
	s.wantTrustEnd(t, pinned.Leaf)
	for range 2 {
		handshake(t, s.Server(), ca.Client(old.Issue("app")), "")
		s.wantLines(t, 1, `subject="CN=old"`)
	}
	wantError(t, s.load(), "")
	s.wantTrustEnd(t, old.Leaf)
}

func TestIssuersThatPeersSendAreWatched(t *testing.T) {
	ca := certtest.NewCA(t)
	settings := settingsOf(ca, ca.Issue("server"))
	s, old, renewed := open(t, settings), ca.Intermediate("team", endsIn(day)), ca.Intermediate("team", endsIn(100*day))
	handshake(t, s.Server(), ca.Client(certtest.NewCA(t).Intermediate("stranger", endsIn(day)).Issue("app")), "unknown authority")
	s.wantTrustEnd(t, ca.Leaf)
	handshake(t, s.Server(), ca.Client(old.Issue("app")), "")
	s.wantLines(t, 1, "a CA certificate in a peer's chain expires within 30 days")
	s.wantTrustEnd(t, old.Leaf)
	handshake(t, s.Server(), ca.Client(renewed.Issue("app")), "")
	s.wantTrustEnd(t, renewed.Leaf)

	other := certtest.NewCA(t)
	write(t, settings.TrustStore.Location, certPEM(other.Leaf.Raw))
	wantError(t, s.load(), "")
	s.wantTrustEnd(t, other.Leaf)
}

func TestPinnedCertificatesOutliveTheirDates(t *testing.T) {
	one, two := certtest.NewCA(t, subject("CN=one"), expired), certtest.NewCA(t).Issue("two", expired)
	member := func(own *certtest.Cert) *logged {
		return open(t, tlsconf.Settings{Role: tlsconf.Quorum, KeyStore: tlsconf.Store{Location: own.KeyStore(certtest.PEM)},
			TrustStore: trustStoreOf(t, one.Leaf, two.Leaf)})
	}
	a, b := member(one.Cert), member(two)
	handshake(t, b.Server(), a.Client("localhost"), "")
	a.wantLines(t, 2, "has expired")
}
