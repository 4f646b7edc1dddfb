// SPDX-License-Identifier: Apache-2.0

package certtest

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"
)

// Password protects the stores in PKCS12 and JKS. Those in PEM have none.
const Password = "store-password"

// A Format is the format of a store, and the ending of its file.
type Format string

const (
	PEM    Format = "pem"
	PKCS12 Format = "p12"
	JKS    Format = "jks"
)

// KeyStore writes the key and its chain to a new file, and returns the path.
func (c *Cert) KeyStore(format Format) string {
	key, err := x509.MarshalPKCS8PrivateKey(c.Key)
	check(c.t, err)
	var data []byte
	switch format {
	case PEM:
		data = append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), encodePEM(c.chain()...)...)
	case PKCS12:
		data, err = pkcs12.Modern2023.Encode(c.Key, c.Leaf, c.Issuers, Password)
	case JKS:
		entry := keystore.PrivateKeyEntry{PrivateKey: key}
		for _, cert := range c.chain() {
			entry.CertificateChain = append(entry.CertificateChain, keystore.Certificate{Type: "X.509", Content: cert.Raw})
		}
		store := keystore.New()
		check(c.t, store.SetPrivateKeyEntry("key", entry, []byte(Password)))
		data, err = encodeJKS(store)
	}
	check(c.t, err)
	return c.write("keystore."+string(format), data)
}

// Pair writes the key and its chain to two new PEM files, and returns their paths.
func (c *Cert) Pair() (key, chain string) {
	der, err := x509.MarshalPKCS8PrivateKey(c.Key)
	check(c.t, err)
	return c.write("tls.key", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})), c.write("tls.crt", encodePEM(c.chain()...))
}

// TrustStore writes the certificate alone to a new file, and returns the path.
func (c *Cert) TrustStore(format Format) string {
	var data []byte
	var err error
	switch format {
	case PEM:
		data = encodePEM(c.Leaf)
	case PKCS12:
		data, err = pkcs12.Modern2023.EncodeTrustStore([]*x509.Certificate{c.Leaf}, Password)
	case JKS:
		entry := keystore.TrustedCertificateEntry{Certificate: keystore.Certificate{Type: "X.509", Content: c.Leaf.Raw}}
		store := keystore.New()
		check(c.t, store.SetTrustedCertificateEntry("ca", entry))
		data, err = encodeJKS(store)
	}
	check(c.t, err)
	return c.write("truststore."+string(format), data)
}

func encodePEM(certs ...*x509.Certificate) (data []byte) {
	for _, cert := range certs {
		data = append(data, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw})...)
	}
	return data
}

func encodeJKS(store keystore.KeyStore) ([]byte, error) {
	var b bytes.Buffer
	err := store.Store(&b, []byte(Password))
	return b.Bytes(), err
}

func (c *Cert) write(name string, data []byte) string {
	path := filepath.Join(c.t.TempDir(), name)
	check(c.t, os.WriteFile(path, data, 0o600))
	return path
}
