// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"paddock/internal/tlsconf"
)

// maxFile bounds a store or a revocation list, in bytes. The authorities of a system take about 200 KiB.
const maxFile = 32 << 20

// stores is the immutable result of one load of both stores.
type stores struct {
	own   []tls.Certificate
	roots *x509.CertPool      // nil is the system's
	all   []*x509.Certificate // of both stores
	first *x509.Certificate   // of those that own depends on, the first to expire; nil without a key store
}

func loadStores(s *tlsconf.Settings, now time.Time) (*stores, error) {
	st := &stores{}
	if s.Role != tlsconf.Client || s.TrustStore.Location != "" {
		st.roots = x509.NewCertPool()
	}
	if s.KeyStore.Location != "" {
		if err := st.loadKeys(s.KeyStore, now); err != nil {
			return nil, fmt.Errorf("%s %s: %w", s.Key("keyStore"), s.KeyStore.Location, err)
		}
	}
	if s.TrustStore.Location != "" {
		if err := st.loadTrust(s.TrustStore, now); err != nil {
			return nil, fmt.Errorf("%s %s: %w", s.Key("trustStore"), s.TrustStore.Location, err)
		}
	}
	st.findFirst()
	return st, nil
}

// loadKeys takes the keys that have a valid certificate. A store may keep an expired entry beside its successor.
func (st *stores) loadKeys(store tlsconf.Store, now time.Time) error {
	c, err := readStore(store, true)
	if err != nil {
		return err
	}
	st.all = append(st.all, c.certs...)
	err = errors.New("the file has no private key")
	for _, key := range c.keys {
		err = st.addKey(key, c.certs, now)
	}
	if len(st.own) == 0 {
		return err
	}
	return nil
}

func (st *stores) addKey(key crypto.PrivateKey, certs []*x509.Certificate, now time.Time) error {
	leaves := certsOf(key, certs)
	if len(leaves) == 0 {
		return errors.New("the file has no certificate for its private key")
	}
	i := slices.IndexFunc(leaves, func(cert *x509.Certificate) bool { return checkDates(cert, now) == nil })
	if i < 0 {
		return checkDates(leaves[0], now)
	}
	own := tls.Certificate{PrivateKey: key, Leaf: leaves[i]}
	for _, cert := range chainOf(own.Leaf, certs) {
		own.Certificate = append(own.Certificate, cert.Raw)
	}
	st.own = append(st.own, own)
	return nil
}

// certsOf returns the certificates for key. There are several if a renewal has kept the key.
func certsOf(key crypto.PrivateKey, certs []*x509.Certificate) []*x509.Certificate {
	signer, signs := key.(crypto.Signer)
	return slices.DeleteFunc(slices.Clone(certs), func(cert *x509.Certificate) bool {
		public, ok := cert.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
		return !signs || !ok || !public.Equal(signer.Public())
	})
}

// findFirst follows each key's certificate up to its root. Of an issuer that was renewed it takes the latest certificate.
func (st *stores) findFirst() {
	slices.SortFunc(st.all, func(a, b *x509.Certificate) int { return b.NotAfter.Compare(a.NotAfter) })
	for _, own := range st.own {
		for cert, seen := own.Leaf, map[*x509.Certificate]bool{}; !seen[cert]; {
			seen[cert] = true
			if st.first == nil || cert.NotAfter.Before(st.first.NotAfter) {
				st.first = cert
			}
			if i := slices.IndexFunc(st.all, func(issuer *x509.Certificate) bool { return issued(issuer, cert) }); i >= 0 {
				cert = st.all[i]
			}
		}
	}
}

func (st *stores) loadTrust(store tlsconf.Store, now time.Time) error {
	c, err := readStore(store, false)
	if err != nil {
		return err
	}
	if len(c.trusted) == 0 {
		return errors.New("the file has no trusted certificate")
	}
	if !slices.ContainsFunc(c.trusted, func(cert *x509.Certificate) bool { return checkDates(cert, now) == nil }) {
		return checkDates(c.trusted[0], now)
	}
	st.all = append(st.all, c.trusted...)
	for _, cert := range c.trusted {
		st.roots.AddCert(cert)
	}
	return nil
}

// chainOf returns leaf and then its issuers among certs, each once.
func chainOf(leaf *x509.Certificate, certs []*x509.Certificate) []*x509.Certificate {
	chain := []*x509.Certificate{leaf}
	for i := 0; i < len(chain); i++ {
		for _, cert := range certs {
			if issued(cert, chain[i]) && !slices.ContainsFunc(chain, cert.Equal) {
				chain = append(chain, cert)
			}
		}
	}
	return chain
}

func issued(issuer, cert *x509.Certificate) bool {
	return bytes.Equal(issuer.RawSubject, cert.RawIssuer) &&
		issuer.CheckSignature(cert.SignatureAlgorithm, cert.RawTBSCertificate, cert.Signature) == nil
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

func readStore(s tlsconf.Store, withKeys bool) (contents, error) {
	password := s.Password
	if s.PasswordPath != "" {
		text, err := readFile(s.PasswordPath)
		if err != nil {
			return contents{}, fmt.Errorf("password file %s: %w", s.PasswordPath, err)
		}
		password = strings.TrimSuffix(strings.TrimSuffix(string(text), "\n"), "\r")
	}
	data, err := readFile(s.Location)
	if err != nil {
		return contents{}, err
	}
	c, err := decode(data, s.Type, password, withKeys)
	if errors.Is(err, errPassword) && password == "" {
		err = errors.New("the file needs a password, and none is set")
	}
	return c, err
}

// readFile leaves it to the caller to name a file that cannot be opened.
func readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err.(*fs.PathError).Err
	}
	defer f.Close()
	return readBounded(f)
}

func readBounded(r io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, maxFile+1))
	if len(data) > maxFile {
		return nil, fmt.Errorf("the file is larger than %d MiB", maxFile>>20)
	}
	return data, err
}
