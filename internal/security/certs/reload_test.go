// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"crypto"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/test/certtest"
	"paddock/internal/test/testutil"
)

const day = 24 * time.Hour

// advance moves the virtual clock of a synctest bubble.
func advance(t *testing.T, d time.Duration) {
	testutil.SkipTime(t, d)
	synctest.Wait()
}

func TestReloadKeepsConnections(t *testing.T) {
	oldCA, newCA := certtest.NewCA(t), certtest.NewCA(t)
	settings := settingsOf(oldCA, oldCA.Issue("old"))
	s := open(t, settings)
	server, client := s.Server(), s.Client("localhost")
	oldPeer, newPeer := oldCA.Client(oldCA.Issue("peer")), newCA.Client(newCA.Issue("peer"))
	oldPeer.RootCAs.AddCert(newCA.Leaf)
	oldPeer.ClientSessionCache = tls.NewLRUClientSessionCache(1)
	newPeer.ClientAuth, newPeer.ClientCAs = tls.RequireAndVerifyClientCert, newCA.Pool()
	before := handshake(t, server, oldPeer, "")
	if !handshake(t, server, oldPeer, "").server.ConnectionState().DidResume {
		t.Error("the session was not resumed")
	}

	write(t, settings.KeyStore.Location, text(newCA.Issue("new").KeyStore(certtest.PEM)))
	write(t, settings.TrustStore.Location, text(newCA.TrustStore(certtest.PEM)))
	wantError(t, s.load(), "")
	handshake(t, server, newPeer, "")
	handshake(t, newPeer, client, "")
	handshake(t, server, oldPeer, "unknown authority") // in spite of its ticket
	wantError(t, before.send(), "")
}

// A client that has a new certificate and an old ticket must not be shut out.
func TestRefusedTicketLeadsToAFullHandshake(t *testing.T) {
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		oldCA, newCA := certtest.NewCA(t), certtest.NewCA(t)
		settings := settingsOf(oldCA, oldCA.Issue("server"))
		s, shown := open(t, settings), oldCA.Intermediate("issuer").Issue("old").TLS()
		server, peer := s.Server(), oldCA.Client(nil)
		peer.MaxVersion, peer.ClientSessionCache = version, tls.NewLRUClientSessionCache(1)
		peer.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &shown, nil }
		connects := func(want string, resumes bool) {
			t.Helper()
			cs := handshake(t, server, peer, "").server.ConnectionState()
			if got := cs.PeerCertificates[0].Subject.CommonName; got != want || cs.DidResume != resumes {
				t.Fatalf("%s: the client is %s, resumed: %t", tls.VersionName(version), got, cs.DidResume)
			}
		}
		connects("old", false)
		connects("old", true)
		shown = newCA.Issue("new").TLS()
		write(t, settings.TrustStore.Location, text(newCA.TrustStore(certtest.PEM)))
		wantError(t, s.load(), "")
		connects("new", false)
		connects("new", true)
	}
}

func TestReloadFollowsTheFiles(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		settings := settingsOf(ca, ca.Issue("first"))
		fixed := open(t, settings)
		settings.Reload, settings.KeyStore.PasswordPath = true, tempFile(t, "wrong")
		s, path := open(t, settings), settings.KeyStore.Location
		uses := func(s *logged, want string) {
			t.Helper()
			advance(t, 2*pollInterval)
			if leaf := s.stores.Load().server.own[0].Leaf; leaf.Subject.CommonName != want || !s.NotAfter().Equal(leaf.NotAfter) {
				t.Fatalf("uses %s until %s, want %s", leaf.Subject, s.NotAfter(), want)
			}
		}
		write(t, path, text(ca.Issue("passing").KeyStore(certtest.PEM)))
		advance(t, pollInterval)
		write(t, path, text(ca.Issue("in place").KeyStore(certtest.PEM)))
		uses(s, "in place")
		uses(fixed, "first")
		s.wantLines(t, 1, "reloaded")

		wantError(t, os.Rename(ca.Issue("renamed").KeyStore(certtest.JKS), path), "")
		advance(t, 10*pollInterval)
		uses(s, "in place")
		s.wantLines(t, 1, "password is wrong")
		write(t, settings.KeyStore.PasswordPath, certtest.Password)
		uses(s, "renamed")

		soon := func(c *x509.Certificate) { c.NotBefore = time.Now().Add(5 * pollInterval) }
		write(t, path, text(ca.Issue("early", soon).KeyStore(certtest.PEM)))
		uses(s, "renamed")
		advance(t, 5*pollInterval)
		uses(s, "early")

		other := certtest.NewCA(t)
		write(t, settings.TrustStore.Location, text(other.TrustStore(certtest.PEM)))
		uses(s, "early")
		if !s.stores.Load().server.trust.names.Equal(other.Pool()) {
			t.Error("the trust store was not reloaded")
		}
	})
}

func TestExpiryIsAWarningEachDay(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		const warning = "expires within 30 days"
		ca := certtest.NewCA(t)
		settings := settingsOf(ca, ca.Issue("server", certtest.Expires(time.Now().Add(30*day+time.Hour))))
		s := open(t, settings)
		s.wantLines(t, 0, warning)
		advance(t, 2*day)
		s.wantLines(t, 2, warning)
		s.wantLines(t, 2, settings.KeyStore.Location)
		open(t, settings).wantLines(t, 1, warning)
		advance(t, 29*day)
		s.wantLines(t, 1, "has expired")
	})
}

func TestNotAfterCountsTheIssuers(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Expires(time.Now().Add(day)))
	own := ca.Issue("server")
	withRoot := settingsOf(ca, own)
	own.Issuers = nil
	if got := open(t, settingsOf(ca, own)).NotAfter(); !got.Equal(ca.Leaf.NotAfter) {
		t.Errorf("with the root in the trust store: %s", got)
	}
	ca.Leaf.NotAfter = time.Now().Add(1000 * day)
	renewed := must(x509.CreateCertificate(rand.Reader, ca.Leaf, ca.Leaf, ca.Key.Public(), ca.Key))
	write(t, withRoot.TrustStore.Location, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: renewed})))
	if got := open(t, withRoot).NotAfter(); !got.Equal(own.Leaf.NotAfter) {
		t.Errorf("with a renewed root: %s", got)
	}
}

func TestTwoFilesAreReloadedAsAPair(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		settings, own := settingsOf(ca, ca.Cert), ca.Issue("second")
		settings.KeyStore, settings.Reload = pairOf(t, ca.Issue("first")), true
		s, next := open(t, settings), pairOf(t, own)
		uses := func(want string) {
			t.Helper()
			advance(t, 5*pollInterval)
			if k := s.stores.Load().server.own[0]; k.Leaf.Subject.CommonName != want || !certifies(k.Leaf, k.PrivateKey.(crypto.Signer)) {
				t.Fatalf("uses %s, want %s with its key", k.Leaf.Subject, want)
			}
		}
		write(t, settings.KeyStore.CertificatePath, text(next.CertificatePath))
		uses("first")
		s.wantLines(t, 1, "no certificate for this private key")
		write(t, settings.KeyStore.Location, text(next.Location))
		uses("second")

		own.Leaf.RawSubject = dn("CN=same key", asn1.TagUTF8String)
		write(t, settings.KeyStore.CertificatePath, certPEM(must(x509.CreateCertificate(rand.Reader, own.Leaf, ca.Leaf, own.Key.Public(), ca.Key))))
		uses("same key")
	})
}
