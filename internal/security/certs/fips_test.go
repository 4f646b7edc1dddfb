// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ocsp"
	"software.sslmate.com/src/go-pkcs12"

	"paddock/internal/security/fips"
)

// The mode is fixed at the start of a process, so this test runs itself again.
func TestStrictFIPSMode(t *testing.T) {
	if _, strict := fips.Mode(); !strict {
		cmd := exec.Command(must(os.Executable()), "-test.run=^TestStrictFIPSMode$")
		cmd.Env = append(os.Environ(), "GODEBUG=fips140=only")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	key := must(rsa.GenerateKey(rand.Reader, 2048))
	ca := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "ca"}, SubjectKeyId: []byte{1},
		NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true}
	ca = must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, ca, ca, key.Public(), key))))
	wantRefusal := func(what string, err error, refused bool) {
		t.Helper()
		if strings.Contains(fmt.Sprint(err), "FIPS 140-3 mode does not allow") != refused || (err != nil) != refused {
			t.Errorf("%s: got %v", what, err)
		}
	}

	for encoder, refused := range map[*pkcs12.Encoder]bool{pkcs12.Modern2023: false, pkcs12.LegacyDES: true} {
		var store []byte
		fips.Checksum(func() { store = must(encoder.Encode(key, ca, nil, "a long enough password")) })
		_, err := decode(store, "", "a long enough password", true)
		wantRefusal("a store", err, refused)
	}

	// A client's certificate names these sources, so the client chooses when they are asked.
	var answer []byte
	source := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		w.Write(answer)
	}))
	defer source.Close()
	for _, algorithm := range []x509.SignatureAlgorithm{x509.SHA256WithRSA, x509.SHA1WithRSA} {
		fips.Checksum(func() {
			answer = must(ocsp.CreateResponse(ca, ca, ocsp.Response{SerialNumber: ca.SerialNumber,
				IssuerHash: crypto.SHA1, SignatureAlgorithm: algorithm,
				ThisUpdate: time.Now(), NextUpdate: ca.NotAfter}, key))
		})
		_, err := caught(askResponder, source.URL, ca, ca)()
		wantRefusal("OCSP", err, algorithm == x509.SHA1WithRSA)
	}
	sha1WithRSA := pkix.AlgorithmIdentifier{Algorithm: asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 1, 5},
		Parameters: asn1.NullRawValue}
	list := pkix.CertificateList{SignatureAlgorithm: sha1WithRSA} // only this type takes a signature that Go does not make
	list.TBSCertList.Signature = sha1WithRSA
	answer = must(asn1.Marshal(list))
	_, err := caught(fetchList, source.URL, ca, ca)()
	wantRefusal("a list", err, true)

	ca.SignatureAlgorithm = x509.SHA1WithRSA
	if issued(ca, ca) { // it must hash without a panic
		t.Error("a signature passes with the wrong algorithm")
	}
}
