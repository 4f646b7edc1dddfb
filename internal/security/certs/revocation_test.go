// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"io"
	"math/big"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/ocsp"

	"paddock/internal/test/certtest"
	"paddock/internal/test/testutil"
)

// revocationList returns a list that ends after life.
func revocationList(ca *certtest.CA, life time.Duration, revoked *certtest.Cert, extensions ...pkix.Extension) []byte {
	return must(x509.CreateRevocationList(rand.Reader, &x509.RevocationList{
		Number: big.NewInt(1), ThisUpdate: time.Now().Add(-2 * day), NextUpdate: time.Now().Add(life), ExtraExtensions: extensions,
		RevokedCertificateEntries: []x509.RevocationListEntry{{SerialNumber: revoked.Leaf.SerialNumber, RevocationTime: time.Now()}},
	}, ca.Leaf, ca.Key))
}

func listAt(url string) certtest.Option {
	return func(c *x509.Certificate) { c.CRLDistributionPoints = []string{url} }
}

// scope returns an issuing distribution point with one short URL.
func scope(url string) pkix.Extension {
	value := []byte(url)
	for _, tag := range []byte{0x86, 0xa0, 0xa0, 0x30} {
		value = append([]byte{tag, byte(len(value))}, value...)
	}
	return pkix.Extension{Id: oidIssuingDistributionPoint, Critical: true, Value: value}
}

func TestRevocation(t *testing.T) {
	web.Timeout = testutil.Patience // the site is on real time
	defer func() { web.Timeout = checkTimeout }()
	var bodies sync.Map
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := bodies.Load(r.URL.Path)
		if _, err := ocsp.ParseRequest(must(io.ReadAll(r.Body))); body.([]byte) == nil || r.URL.Path == "/ocsp" && err != nil {
			http.NotFound(w, r)
			return
		}
		w.Write(body.([]byte))
	}))
	defer site.Close()
	ca, foreign := certtest.NewCA(t), certtest.NewCA(t)
	own := ca.Issue("own")
	peer := ca.Issue("peer", listAt(site.URL+"/crl"), func(c *x509.Certificate) { c.OCSPServer = []string{site.URL + "/ocsp"} })
	responder := func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageOCSPSigning} }
	respond := func(signer, about *certtest.Cert, status int, life time.Duration) []byte {
		return must(ocsp.CreateResponse(ca.Leaf, signer.Leaf, ocsp.Response{
			Status: status, SerialNumber: about.Leaf.SerialNumber, Certificate: signer.Leaf,
			ThisUpdate: time.Now().Add(-2 * day), NextUpdate: time.Now().Add(life), RevokedAt: time.Now(),
		}, signer.Key))
	}
	clean, listed := revocationList(ca, day, own), revocationList(ca, day, peer)
	delta := pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, 27}, Critical: true, Value: []byte{2, 1, 1}}
	onlyAuthorities := pkix.Extension{Id: oidIssuingDistributionPoint, Value: []byte{0x30, 3, 0x82, 1, 0xff}}
	for name, tc := range map[string]struct {
		key            string
		list, response []byte
		want           string
	}{
		"off":                 {"", listed, nil, ""},
		"not listed":          {"crl", clean, nil, ""},
		"listed":              {"crl", listed, respond(ca.Cert, peer, ocsp.Good, day), `"CN=peer" is revoked`},
		"listed in PEM":       {"crl", pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: listed}), nil, "is revoked"},
		"no list":             {"crl", nil, nil, "HTTP status 404"},
		"not a list":          {"crl", []byte("<html>"), nil, "not a revocation list"},
		"old list":            {"crl", revocationList(ca, -day, own), nil, "valid only"},
		"foreign list":        {"crl", revocationList(foreign, day, own), nil, "not signed"},
		"delta list":          {"crl", revocationList(ca, day, own, delta), nil, "not fully cover"},
		"list of authorities": {"crl", revocationList(ca, day, own, onlyAuthorities), nil, "not fully cover"},
		"its partition":       {"crl", revocationList(ca, day, own, scope(site.URL+"/crl")), nil, ""},
		"other partition":     {"crl", revocationList(ca, day, own, scope(site.URL+"/other")), nil, "not fully cover"},
		"good":                {"ocsp", nil, respond(ca.Cert, peer, ocsp.Good, day), ""},
		"revoked":             {"ocsp", clean, respond(ca.Cert, peer, ocsp.Revoked, day), "is revoked"},
		"unknown":             {"ocsp", nil, respond(ca.Cert, peer, ocsp.Unknown, day), "does not know"},
		"old response":        {"ocsp", nil, respond(ca.Cert, peer, ocsp.Good, -day), "valid only"},
		"about another":       {"ocsp", nil, respond(ca.Cert, own, ocsp.Good, day), "no response matching"},
		"delegate":            {"ocsp", nil, respond(ca.Issue("r", responder), peer, ocsp.Good, day), ""},
		"foreign delegate":    {"ocsp", nil, respond(foreign.Issue("r", responder), peer, ocsp.Good, day), "not signed"},
		"signed by the peer":  {"ocsp", nil, respond(peer, peer, ocsp.Good, day), "not signed"},
		"falls back, clean":   {"ocsp", clean, nil, ""},
		"falls back, listed":  {"ocsp", listed, nil, "is revoked"},
	} {
		t.Run(name, func(t *testing.T) {
			bodies.Store("/crl", tc.list)
			bodies.Store("/ocsp", tc.response)
			settings := settingsOf(ca, own)
			settings.CRL, settings.OCSP = tc.key == "crl", tc.key == "ocsp"
			s := open(t, settings)
			handshake(t, s.Server(), ca.Client(peer), tc.want)
			handshake(t, ca.Client(peer), s.Client("localhost"), tc.want)
		})
	}
}

func TestRevokedIssuerEndsResumption(t *testing.T) {
	ca := certtest.NewCA(t)
	own := ca.Issue("own")
	rootList := tempFile(t, string(revocationList(ca, day, own)))
	issuer := ca.Intermediate("issuer", listAt("file://"+rootList))
	peer := ca.Client(issuer.Issue("peer", listAt("file://"+tempFile(t, string(revocationList(issuer, day, own))))))
	peer.ClientSessionCache = tls.NewLRUClientSessionCache(1)
	settings := settingsOf(ca, own)
	settings.CRL = true
	s := open(t, settings)
	server := s.Server()
	handshake(t, server, ca.Client(own), "no CRL or OCSP URL")
	handshake(t, server, peer, "")
	if !handshake(t, server, peer, "").server.ConnectionState().DidResume {
		t.Error("the session was not resumed")
	}
	write(t, rootList, string(revocationList(ca, day, issuer.Cert)))
	clear(s.revocation.answers.answers)
	handshake(t, server, peer, `"CN=issuer" is revoked`)
}

func TestHandshakesShareARequest(t *testing.T) {
	for keep, result := range map[time.Duration]error{keepAnswer: nil, keepFailure: errors.New("down")} {
		testutil.VirtualTime(t, func(t *testing.T) {
			var c cache
			var requests atomic.Int32
			ask := func() (serials, error) {
				requests.Add(1)
				time.Sleep(checkTimeout) // virtual time
				return nil, result
			}
			for _, want := range []int32{1, 1, 2} {
				var all sync.WaitGroup
				for range 10 {
					all.Go(func() {
						if _, err := c.get(t.Context(), question{}, ask); err != result {
							t.Errorf("got %v, want %v", err, result)
						}
					})
				}
				if all.Wait(); requests.Load() != want {
					t.Fatalf("%d requests, want %d", requests.Load(), want)
				}
				advance(t, keep*2/3)
			}
		})
	}
}
