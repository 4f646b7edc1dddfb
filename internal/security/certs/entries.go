// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"strings"
)

const (
	oidRSAPSS = "1.2.840.113549.1.1.10"
	oidEC     = "1.2.840.10045.2.1"

	useOtherKey = "use an RSA, ECDSA (P-256, P-384, P-521) or Ed25519 key"
)

// contents is what a store holds for one use: keys with their chains, or trusted certificates.
type contents struct {
	keys  []namedKey
	certs []*x509.Certificate
	odd   []oddEntry
}

type namedKey struct {
	name string
	key  crypto.Signer
}

// An oddEntry is one that Java may read, but that is of no use here. It does not fail its store.
type oddEntry struct {
	err     error  // names the entry
	subject string // of a certificate, in the form of nameKey
}

func (c *contents) skip(name string, err error) {
	c.odd = append(c.odd, oddEntry{err: fmt.Errorf("%s: %w", name, err)})
}

// addKey adds a key in PKCS#8, PKCS#1 or SEC 1. It drops the parsers' errors, which can quote the key.
func (c *contents) addKey(name string, der []byte) {
	key, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		key, err = x509.ParsePKCS1PrivateKey(der)
	}
	if err != nil {
		key, err = x509.ParseECPrivateKey(der)
	}
	if signer, signs := key.(crypto.Signer); err == nil && signs {
		c.keys = append(c.keys, namedKey{name, signer})
		return
	}
	var info struct {
		Version   int
		Algorithm pkix.AlgorithmIdentifier
	}
	if parses(der, &info) {
		c.skip(name, fmt.Errorf("the private key (%s) is corrupt or not supported: %s", keyKind(info.Algorithm), useOtherKey))
	} else {
		c.skip(name, fmt.Errorf("the private key is corrupt or not supported: %s", useOtherKey))
	}
}

// An outline has the parts that every certificate has, even one that crypto/x509 refuses.
type outline struct {
	Signed struct {
		Version                                      int `asn1:"optional,explicit,tag:0"`
		Serial, Signature, Issuer, Validity, Subject asn1.RawValue
		Key                                          struct{ Algorithm pkix.AlgorithmIdentifier }
	}
	Signature pkix.AlgorithmIdentifier
}

// addCert fails only for what is no certificate at all, so that a reload does not take a damaged file.
func (c *contents) addCert(name string, der []byte) error {
	cert, err := x509.ParseCertificate(der)
	if err == nil {
		c.certs = append(c.certs, cert)
		if err = checkKeyKind(cert); err == nil {
			return nil
		}
	}
	var o outline
	var subject pkix.RDNSequence
	if !parses(der, &o) || !parses(o.Signed.Subject.FullBytes, &subject) {
		return fmt.Errorf("%s is not a certificate: %w", name, errDamaged)
	}
	if cert == nil {
		err = fmt.Errorf("the certificate %q with its key (%s) is not supported (%v): issue it anew, and %s",
			subject, keyKind(o.Signed.Key.Algorithm), err, useOtherKey)
	}
	c.odd = append(c.odd, oddEntry{fmt.Errorf("%s: %w", name, err), nameKey(o.Signed.Subject.FullBytes)})
	return nil
}

// checkKeyKind refuses a key whose signatures crypto/x509 cannot verify.
func checkKeyKind(cert *x509.Certificate) error {
	switch cert.PublicKeyAlgorithm {
	case x509.RSA, x509.ECDSA, x509.Ed25519:
		return nil
	}
	var o outline
	parses(cert.Raw, &o)
	return fmt.Errorf("the key of the certificate %q (%s) is not supported: %s", cert.Subject, keyKind(o.Signed.Key.Algorithm), useOtherKey)
}

var keyKinds = map[string]string{
	"1.2.840.113549.1.1.1": "RSA", oidRSAPSS: "RSA-PSS", "1.2.840.10040.4.1": "DSA", oidEC: "EC", "1.3.101.112": "Ed25519", "1.3.101.113": "Ed448",
}

// keyKind names an algorithm for messages.
func keyKind(a pkix.AlgorithmIdentifier) string {
	id := a.Algorithm.String()
	var curve asn1.ObjectIdentifier
	switch named := id == oidEC && parses(a.Parameters.FullBytes, &curve); {
	case named && strings.HasPrefix(curve.String(), "1.3.36.3.3.2.8."):
		return "EC on a brainpool curve"
	case named:
		return "EC on the curve " + curve.String()
	case keyKinds[id] != "":
		return keyKinds[id]
	}
	return "algorithm " + id
}
