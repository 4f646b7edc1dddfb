// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"fmt"
	"slices"
	"strings"
)

var (
	oidKeyUsage     = asn1.ObjectIdentifier{2, 5, 29, 15}
	oidExtKeyUsage  = asn1.ObjectIdentifier{2, 5, 29, 37}
	oidNetscapeType = asn1.ObjectIdentifier{2, 16, 840, 1, 113730, 1, 1}
)

// A purpose is what one end of a handshake uses its certificate for.
type purpose struct {
	role, usageName string
	usage           x509.KeyUsage
	extended        []x509.ExtKeyUsage // one of them is enough
	netscapeBit     int
}

var (
	asClient = purpose{"client", "digitalSignature", x509.KeyUsageDigitalSignature,
		[]x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageAny}, 0}
	asServer = purpose{"server", "digitalSignature", x509.KeyUsageDigitalSignature,
		[]x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageAny,
			x509.ExtKeyUsageMicrosoftServerGatedCrypto, x509.ExtKeyUsageNetscapeServerGatedCrypto}, 1}
)

// serving returns the purpose of a server's key under a cipher suite. With TLS_RSA_* it decrypts, and does not sign.
func serving(suite uint16) purpose {
	p := asServer
	if strings.HasPrefix(tls.CipherSuiteName(suite), "TLS_RSA_") {
		p.usageName, p.usage = "keyEncipherment", x509.KeyUsageKeyEncipherment
	}
	return p
}

// check applies Java's rules for the holder's certificate. An extension that is absent allows everything.
func (p purpose) check(cert *x509.Certificate) error {
	lacks := func(kind, value string) error {
		return fmt.Errorf("the certificate %q is not for a TLS %s: its %s lacks %s", cert.Subject, p.role, kind, value)
	}
	if !allows(cert, p.usage) {
		return lacks("key usage", p.usageName)
	}
	fits := func(u x509.ExtKeyUsage) bool { return slices.Contains(p.extended, u) }
	if _, has := extension(cert, oidExtKeyUsage); has && !slices.ContainsFunc(cert.ExtKeyUsage, fits) {
		return lacks("extended key usage", p.role+"Auth")
	}
	var types asn1.BitString
	if der, has := extension(cert, oidNetscapeType); has && (!parses(der, &types) || types.At(p.netscapeBit) == 0) {
		return lacks("nsCertType", p.role)
	}
	return nil
}

func allows(cert *x509.Certificate, usage x509.KeyUsage) bool {
	_, has := extension(cert, oidKeyUsage)
	return !has || cert.KeyUsage&usage != 0
}

// checkAuthority refuses an issuer that may not issue. Version 1 has no extensions to say so.
func checkAuthority(cert *x509.Certificate) error {
	switch {
	case cert.Version >= 3 && !cert.IsCA:
		return fmt.Errorf("the issuer %q is not a CA: it lacks the basic constraint CA:TRUE", cert.Subject)
	case !allows(cert, x509.KeyUsageCertSign):
		return fmt.Errorf("the issuer %q is not a CA: its key usage lacks keyCertSign", cert.Subject)
	}
	return nil
}
