// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"cmp"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"time"
)

// A trust is the immutable content of a trust store. It verifies chains by Java's rules: crypto/x509 builds
// the chains from copies without what Java does not check, and verify adds what only Java checks.
type trust struct {
	certs []*x509.Certificate
	odd   []oddEntry
	byRaw map[string]*x509.Certificate

	names   *x509.CertPool // of certs, for a server to tell its clients
	anchors *x509.CertPool // of their copies; nil is the system's authorities
}

func newTrust(certs []*x509.Certificate, odd []oddEntry) *trust {
	t := &trust{certs, odd, map[string]*x509.Certificate{}, x509.NewCertPool(), x509.NewCertPool()}
	for _, cert := range certs {
		t.byRaw[string(cert.Raw)] = cert
		t.names.AddCert(cert)
		anchor := t.copyOf(cert)
		anchor.NotBefore, anchor.NotAfter = time.Time{}, time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)
		anchor.UnhandledCriticalExtensions = nil
		t.anchors.AddCert(anchor)
	}
	return t
}

func (t *trust) has(cert *x509.Certificate) bool { return t.byRaw[string(cert.Raw)] != nil }

// copyOf returns cert as crypto/x509 is to see it. The signed bytes stay the same.
func (t *trust) copyOf(cert *x509.Certificate) *x509.Certificate {
	c := *cert
	c.UnhandledCriticalExtensions = unknownExtensions(cert)
	if t.anchors != nil {
		c.RawSubject, c.RawIssuer = []byte(nameKey(c.RawSubject)), []byte(nameKey(c.RawIssuer))
	}
	return &c
}

// unknownExtensions returns the critical extensions that neither crypto/x509 nor checkConstraints handles.
func unknownExtensions(cert *x509.Certificate) []asn1.ObjectIdentifier {
	return slices.DeleteFunc(slices.Clone(cert.UnhandledCriticalExtensions), func(id asn1.ObjectIdentifier) bool {
		return id.Equal(oidAltName) || id.Equal(oidNameConstraints)
	})
}

// verify returns at least one chain from the first certificate that a peer has sent to a trusted one, or an error.
func (t *trust) verify(sent []*x509.Certificate, p purpose, now time.Time) ([][]*x509.Certificate, error) {
	if len(sent) == 0 {
		return nil, errors.New("the peer has sent no certificate")
	}
	leaf := sent[0]
	if t.has(leaf) { // it is pinned: the operator has chosen this very certificate
		return [][]*x509.Certificate{{leaf}}, nil
	}
	if err := p.check(leaf); err != nil {
		return nil, err
	}
	options := x509.VerifyOptions{Roots: t.anchors, Intermediates: x509.NewCertPool(), CurrentTime: now, KeyUsages: p.extended[:1]}
	if t.anchors != nil { // the usage of an issuer does not count, except for public authorities, which rely on it
		options.KeyUsages = []x509.ExtKeyUsage{x509.ExtKeyUsageAny}
	}
	originals := map[string]*x509.Certificate{string(leaf.Raw): leaf}
	for _, cert := range sent[1:] {
		originals[string(cert.Raw)] = cert
		options.Intermediates.AddCert(t.copyOf(cert))
	}
	chains, err := t.copyOf(leaf).Verify(options)
	if err != nil {
		return nil, t.explain(sent, err, now)
	}
	var sound [][]*x509.Certificate
	for _, chain := range chains {
		for i, c := range chain {
			chain[i] = cmp.Or(originals[string(c.Raw)], t.byRaw[string(c.Raw)], c)
		}
		if err = checkChain(chain); err == nil {
			sound = append(sound, chain)
		}
	}
	if len(sound) == 0 {
		return nil, cmp.Or(err, errors.New("the certificate has no verified chain"))
	}
	return sound, nil
}

func checkChain(chain []*x509.Certificate) error {
	for _, issuer := range chain[1:] {
		if err := checkAuthority(issuer); err != nil {
			return err
		}
	}
	return checkConstraints(chain)
}

// explain follows a refused chain by its names, and returns the first cause that it meets.
// For most of them crypto/x509 says only that the authority is unknown.
func (t *trust) explain(sent []*x509.Certificate, refusal error, now time.Time) error {
	const maxDepth = 10 // the peer chooses the length
	sent = sent[:min(len(sent), maxDepth)]
	cert := sent[0]
	if e, ok := errors.AsType[x509.CertificateInvalidError](refusal); ok && e.Reason == x509.CANotAuthorizedForThisName {
		return fmt.Errorf("the name constraints of a CA refuse the certificate %q or its issuer: %s", cert.Subject, e.Detail)
	}
	for range sent {
		name := nameKey(cert.RawIssuer)
		isIssuer := func(c *x509.Certificate) bool { return mayHaveIssued(c, cert) && nameKey(c.RawSubject) == name }
		if i := slices.IndexFunc(t.odd, func(e oddEntry) bool { return e.subject == name }); i >= 0 {
			return fmt.Errorf("the issuer of the certificate %q is in the trust store, but cannot be used: %w", cert.Subject, t.odd[i].err)
		}
		if err := cmp.Or(checkDates(cert, now), checkSupported(cert)); err != nil {
			return err
		}
		if i := slices.IndexFunc(t.certs, isIssuer); i >= 0 {
			if err := checkAuthority(t.certs[i]); err != nil && !selfIssued(cert) {
				return err
			}
			break
		}
		i := slices.IndexFunc(sent, isIssuer)
		if i < 0 || sent[i] == cert {
			break
		}
		cert = sent[i]
		if err := cmp.Or(checkKeyKind(cert), checkAuthority(cert)); err != nil {
			return err
		}
	}
	return fmt.Errorf("%w: the chain of %q leads to the issuer %q", refusal, sent[0].Subject, cert.Issuer)
}

// checkSupported refuses what crypto/x509 cannot verify in a certificate below the trusted one.
func checkSupported(cert *x509.Certificate) error {
	if ids := unknownExtensions(cert); len(ids) > 0 {
		return fmt.Errorf("the critical extension %s of the certificate %q is not supported", ids[0], cert.Subject)
	}
	if selfIssued(cert) { // its signature is not what the peer lacks
		return nil
	}
	kind := cert.SignatureAlgorithm.String()
	switch cert.SignatureAlgorithm {
	case x509.MD5WithRSA, x509.SHA1WithRSA, x509.ECDSAWithSHA1, x509.DSAWithSHA1, x509.DSAWithSHA256:
	case x509.UnknownSignatureAlgorithm:
		var o outline
		parses(cert.Raw, &o)
		if kind = o.Signature.Algorithm.String(); kind == oidRSAPSS {
			kind = "RSA-PSS, other than with SHA-256, SHA-384 or SHA-512 and a salt as long as the hash"
		}
	default:
		return nil
	}
	return fmt.Errorf("the signature of the certificate %q (%s) is not supported: issue it anew", cert.Subject, kind)
}

func checkDates(cert *x509.Certificate, now time.Time) error {
	switch {
	case now.After(cert.NotAfter):
		return fmt.Errorf("the certificate %q expired at %s", cert.Subject, cert.NotAfter.Format(time.RFC3339))
	case now.Before(cert.NotBefore):
		return fmt.Errorf("the certificate %q is not valid before %s", cert.Subject, cert.NotBefore.Format(time.RFC3339))
	}
	return nil
}
