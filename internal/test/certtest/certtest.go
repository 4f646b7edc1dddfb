// SPDX-License-Identifier: Apache-2.0

// Package certtest is a certificate authority for tests. It writes stores into the test's
// temporary directory, and ends the test on any error.
package certtest

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"testing"
	"time"
)

// A Cert is a certificate with its key.
type Cert struct {
	Leaf    *x509.Certificate
	Key     crypto.Signer
	Issuers []*x509.Certificate // the root is last
	t       testing.TB
}

// A CA issues certificates.
type CA struct{ *Cert }

// An Option changes a certificate before it is signed.
type Option = func(*x509.Certificate)

// Hosts replaces the alternative names with these host names and IP addresses.
func Hosts(hosts ...string) Option {
	return func(c *x509.Certificate) {
		c.DNSNames, c.IPAddresses = nil, nil
		for _, host := range hosts {
			if ip := net.ParseIP(host); ip != nil {
				c.IPAddresses = append(c.IPAddresses, ip)
			} else {
				c.DNSNames = append(c.DNSNames, host)
			}
		}
	}
}

// Expires sets the end of a certificate.
func Expires(at time.Time) Option { return func(c *x509.Certificate) { c.NotAfter = at } }

func authority(c *x509.Certificate) {
	Hosts()(c)
	c.IsCA, c.BasicConstraintsValid = true, true
	c.KeyUsage |= x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	c.NotAfter = c.NotAfter.AddDate(9, 0, 0)
}

// NewCA returns a new root. All roots have the same name, so a client offers its certificate to a server of another root.
func NewCA(t testing.TB, options ...Option) *CA {
	return &CA{issue(t, nil, "Test CA", append([]Option{authority}, options...))}
}

// Intermediate returns an authority below ca.
func (ca *CA) Intermediate(name string, options ...Option) *CA {
	return &CA{ca.Issue(name, append([]Option{authority}, options...)...)}
}

// Issue returns a certificate with the subject CN=name. Without options it is valid for a year,
// for servers and clients, and for localhost, 127.0.0.1 and ::1.
func (ca *CA) Issue(name string, options ...Option) *Cert { return issue(ca.t, ca.Cert, name, options) }

func issue(t testing.TB, issuer *Cert, name string, options []Option) *Cert {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	c := &Cert{t: t, Key: key, Leaf: &x509.Certificate{
		Subject:   pkix.Name{CommonName: name},
		NotBefore: time.Now().AddDate(0, 0, -7),
		NotAfter:  time.Now().AddDate(1, 0, 0),
		KeyUsage:  x509.KeyUsageDigitalSignature,
	}}
	Hosts("localhost", "127.0.0.1", "::1")(c.Leaf)
	for _, option := range options {
		option(c.Leaf)
	}
	if issuer == nil {
		issuer = c
	} else {
		c.Issuers = issuer.chain()
	}
	der, err := x509.CreateCertificate(rand.Reader, c.Leaf, issuer.Leaf, key.Public(), issuer.Key)
	check(t, err)
	c.Leaf, err = x509.ParseCertificate(der)
	check(t, err)
	return c
}

func (c *Cert) chain() []*x509.Certificate { return append([]*x509.Certificate{c.Leaf}, c.Issuers...) }

// TLS returns the certificate in the form of crypto/tls.
func (c *Cert) TLS() tls.Certificate {
	out := tls.Certificate{PrivateKey: c.Key, Leaf: c.Leaf}
	for _, cert := range c.chain() {
		out.Certificate = append(out.Certificate, cert.Raw)
	}
	return out
}

// Pool returns a pool with only ca.
func (ca *CA) Pool() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AddCert(ca.Leaf)
	return pool
}

// Client returns the configuration of a client of localhost that trusts ca. With a nil own it has no certificate.
func (ca *CA) Client(own *Cert) *tls.Config {
	c := &tls.Config{RootCAs: ca.Pool(), ServerName: "localhost"}
	if own != nil {
		c.Certificates = []tls.Certificate{own.TLS()}
	}
	return c
}

// Keys writes PEM stores for own and ca, and returns the configuration keys that name them.
// The prefix is "ssl." or "ssl.quorum.".
func (ca *CA) Keys(prefix string, own *Cert) map[string]string {
	return map[string]string{prefix + "keyStore.location": own.KeyStore(PEM), prefix + "trustStore.location": ca.TrustStore(PEM)}
}

// PairKeys is like Keys, with the key and its certificates in two files.
func (ca *CA) PairKeys(prefix string, own *Cert) map[string]string {
	keys := ca.Keys(prefix, own)
	keys[prefix+"keyStore.location"], keys[prefix+"keyStore.certificatePath"] = own.Pair()
	return keys
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
