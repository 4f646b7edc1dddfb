// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"context"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ocsp"

	"paddock/internal/security/fips"
)

// clockSkew is how far an authority's clock may differ from ours. Java allows the same.
const clockSkew = 15 * time.Minute

var oidIssuingDistributionPoint = asn1.ObjectIdentifier{2, 5, 29, 28}

// revocation asks whether certificates are revoked. It sees only verified chains, so each address that it
// contacts was signed by a trusted authority. As in Java, a certificate of unknown status is refused.
type revocation struct {
	crl, ocsp bool
	answers   cache
}

// serials is a set of the serial numbers of revoked certificates.
type serials map[string]bool

// check succeeds if one of the chains has only good certificates below its root.
func (r *revocation) check(ctx context.Context, chains [][]*x509.Certificate) error {
	if !r.crl && !r.ocsp {
		return nil
	}
	err := errors.New("the certificate has no verified chain")
	for _, chain := range chains {
		if err = r.checkChain(ctx, chain); err == nil {
			break
		}
	}
	return err
}

// checkChain begins at the root, so that it contacts no address that a revoked issuer chose.
func (r *revocation) checkChain(ctx context.Context, chain []*x509.Certificate) error {
	for i, cert := range slices.Backward(chain[:len(chain)-1]) {
		revoked, err := r.ask(ctx, cert, chain[i+1])
		if err != nil {
			return fmt.Errorf("the revocation status of the certificate %q is unknown: %w", cert.Subject, err)
		}
		if revoked[cert.SerialNumber.String()] {
			return fmt.Errorf("the certificate %q is revoked", cert.Subject)
		}
	}
	return nil
}

// ask returns the first valid answer of the certificate's responders and lists.
func (r *revocation) ask(ctx context.Context, cert, issuer *x509.Certificate) (serials, error) {
	var failures []string
	if r.ocsp {
		for _, url := range cert.OCSPServer {
			q := question{url: url, issuer: string(issuer.Raw), serial: cert.SerialNumber.String()}
			revoked, err := r.answers.get(ctx, q, caught(askResponder, url, cert, issuer))
			if err == nil {
				return revoked, nil
			}
			failures = append(failures, fmt.Sprintf("OCSP %s: %v", url, err))
		}
	}
	for _, url := range cert.CRLDistributionPoints {
		q := question{url: url, issuer: string(issuer.Raw), scope: fmt.Sprint(cert.IsCA, cert.CRLDistributionPoints)}
		revoked, err := r.answers.get(ctx, q, caught(fetchList, url, cert, issuer))
		if err == nil {
			return revoked, nil
		}
		failures = append(failures, fmt.Sprintf("CRL %s: %v", url, err))
	}
	if len(failures) == 0 {
		return nil, errors.New("the certificate has no CRL or OCSP URL for the enabled revocation checks")
	}
	return nil, errors.New(strings.Join(failures, "; "))
}

// An asker asks the source at url about a certificate.
type asker func(url string, cert, issuer *x509.Certificate) (serials, error)

// caught binds the arguments of ask. In the strict FIPS mode, an answer that is signed with SHA-1
// would otherwise end the server.
func caught(ask asker, url string, cert, issuer *x509.Certificate) func() (serials, error) {
	return func() (revoked serials, err error) {
		err = fips.Catch(func() (err error) {
			revoked, err = ask(url, cert, issuer)
			return err
		})
		return revoked, err
	}
}

func askResponder(url string, cert, issuer *x509.Certificate) (serials, error) {
	var request []byte
	var err error
	fips.Checksum(func() { request, err = ocsp.CreateRequest(cert, issuer, nil) }) // RFC 5019 names the issuer by SHA-1
	if err != nil {
		return nil, err
	}
	data, err := download(url, request)
	if err != nil {
		return nil, err
	}
	response, err := ocsp.ParseResponseForCert(data, cert, nil)
	if err != nil {
		return nil, err
	}
	if !authorized(response, issuer) {
		return nil, errors.New("the response is not signed by the issuer or its responder")
	}
	if response.Status == ocsp.Unknown {
		return nil, errors.New("the responder does not know the certificate")
	}
	return serials{cert.SerialNumber.String(): response.Status != ocsp.Good}, checkFresh(response.ThisUpdate, response.NextUpdate)
}

// authorized applies RFC 6960, section 4.2.2.2. The library would accept any certificate of the issuer
// as a responder, including the revoked one.
func authorized(response *ocsp.Response, issuer *x509.Certificate) bool {
	if response.CheckSignatureFrom(issuer) == nil {
		return true
	}
	signer := response.Certificate
	return signer != nil && response.CheckSignatureFrom(signer) == nil && signer.CheckSignatureFrom(issuer) == nil &&
		slices.Contains(signer.ExtKeyUsage, x509.ExtKeyUsageOCSPSigning) && checkDates(signer, time.Now()) == nil
}

func fetchList(url string, cert, issuer *x509.Certificate) (serials, error) {
	data, err := download(url, nil)
	if err != nil {
		return nil, err
	}
	//lint:ignore SA1019 ParseRevocationList refuses version 1, which openssl ca writes unless it numbers its lists.
	list, err := x509.ParseCRL(data)
	if err != nil {
		return nil, errors.New("the file is not a revocation list")
	}
	//lint:ignore SA1019 It belongs to ParseCRL.
	if err := issuer.CheckCRLSignature(list); err != nil {
		return nil, errors.New("the revocation list is not signed by the issuer")
	}
	for _, e := range list.TBSCertList.Extensions {
		scope := e.Id.Equal(oidIssuingDistributionPoint)
		if scope && !covers(e.Value, cert) || !scope && e.Critical {
			return nil, fmt.Errorf("the revocation list does not fully cover this certificate: its scope is limited, "+
				"or a critical extension is unsupported (extension %s)", e.Id)
		}
	}
	revoked := serials{}
	for _, entry := range list.TBSCertList.RevokedCertificates {
		revoked[entry.SerialNumber.String()] = true
	}
	return revoked, checkFresh(list.TBSCertList.ThisUpdate, list.TBSCertList.NextUpdate)
}

// covers reports whether a list with this issuing distribution point has all revocations of cert (RFC 5280, section 5.2.5).
func covers(extension []byte, cert *x509.Certificate) bool {
	var scope struct {
		Point struct {
			Names []asn1.RawValue `asn1:"tag:0"`
		} `asn1:"optional,tag:0"`
		OnlyUsers       bool           `asn1:"optional,tag:1"`
		OnlyAuthorities bool           `asn1:"optional,tag:2"`
		OnlyReasons     asn1.BitString `asn1:"optional,tag:3"`
		Indirect        bool           `asn1:"optional,tag:4"`
		OnlyAttributes  bool           `asn1:"optional,tag:5"`
	}
	if _, err := asn1.Unmarshal(extension, &scope); err != nil {
		return false
	}
	if scope.OnlyReasons.BitLength > 0 || scope.Indirect || scope.OnlyAttributes ||
		scope.OnlyUsers && cert.IsCA || scope.OnlyAuthorities && !cert.IsCA {
		return false
	}
	return len(scope.Point.Names) == 0 || slices.ContainsFunc(scope.Point.Names, func(name asn1.RawValue) bool {
		return slices.Contains(cert.CRLDistributionPoints, string(name.Bytes))
	})
}

// checkFresh refuses an old answer, which could be from before the revocation.
func checkFresh(from, until time.Time) error {
	if until.IsZero() {
		until = from
	}
	if time.Until(from) > clockSkew || time.Since(until) > clockSkew {
		return fmt.Errorf("the response is valid only from %s to %s", from.Format(time.RFC3339), until.Format(time.RFC3339))
	}
	return nil
}
