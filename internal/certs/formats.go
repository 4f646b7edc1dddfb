// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"bytes"
	"crypto"
	"crypto/sha1"
	"crypto/subtle"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"
)

var (
	errPassword = errors.New("the password is wrong, or the file is damaged")
	errDamaged  = errors.New("the file is damaged")
)

func convertTo(format string) string {
	return "convert it with keytool -importkeystore -srckeystore OLD -destkeystore NEW -deststoretype " + format
}

// contents is what a store holds.
type contents struct {
	keys    []crypto.PrivateKey
	certs   []*x509.Certificate // the certificates of the keys and of their issuers
	trusted []*x509.Certificate // the certificates that count if the file is a trust store
}

// decode reads a store. Without withKeys it decrypts no key that it can skip.
// JKS and PKCS12 stand for each other, as in Java: keytool writes PKCS#12 even into a file named *.jks.
func decode(data []byte, declared, password string, withKeys bool) (c contents, err error) {
	// The libraries index and decrypt by lengths from the file. A damaged file must not end a server that reloads it.
	defer func() {
		if recover() != nil {
			c, err = contents{}, errDamaged
		}
	}()
	declared, found := strings.ToUpper(declared), formatOf(data)
	if declared == "BCFKS" {
		found = declared
	}
	switch {
	case found == "BCFKS" || found == "JCEKS":
		return c, fmt.Errorf("the format %s is not supported: %s", found, convertTo("PKCS12"))
	case found == "":
		return c, errors.New("the file is incomplete, or not in the format PEM, PKCS12 or JKS")
	case declared != "" && (declared == "PEM") != (found == "PEM"):
		return c, fmt.Errorf("its type is set to %s, but the file is in the format %s", declared, found)
	case found == "JKS":
		err = c.addJKS(data, password, withKeys)
	case found == "PKCS12":
		err = c.addPKCS12(data, password)
	default:
		err = c.addPEM(data, password, withKeys)
	}
	return c, err
}

// formatOf returns the name of a store's format, or "".
func formatOf(data []byte) string {
	var pfx struct {
		Version  int
		AuthSafe struct{ ContentType asn1.ObjectIdentifier }
	}
	var bcfks struct{ Store encrypted }
	parses := func(v any) bool { _, err := asn1.Unmarshal(data, v); return err == nil }
	switch {
	case bytes.HasPrefix(data, []byte("\xfe\xed\xfe\xed")):
		return "JKS"
	case bytes.HasPrefix(data, []byte("\xce\xce\xce\xce")):
		return "JCEKS"
	case parses(&pfx), bytes.HasPrefix(data, []byte("\x30\x80\x02\x01\x03")): // DER, or BER of indefinite length
		return "PKCS12"
	case parses(&bcfks):
		return "BCFKS"
	case bytes.Contains(data, []byte(pemBegin)):
		return "PEM"
	}
	return ""
}

const pemBegin = "-----BEGIN "

func (c *contents) addPEM(data []byte, password string, withKeys bool) error {
	// Apache's server also finds a block that does not begin a line, as after cat of a file without a last newline.
	for i, text := range strings.Split(string(data), pemBegin)[1:] {
		block, _ := pem.Decode([]byte(pemBegin + strings.Replace(text, "-----END ", "\n-----END ", 1)))
		if block == nil {
			return fmt.Errorf("PEM block %d is damaged or incomplete", i+1)
		}
		if err := c.addBlock(block, password, withKeys); err != nil {
			return err
		}
	}
	c.trusted = c.certs
	return nil
}

func (c *contents) addBlock(block *pem.Block, password string, withKeys bool) error {
	switch {
	case block.Type == "CERTIFICATE" || block.Type == "X509 CERTIFICATE":
		return appendCert(&c.certs, block.Bytes)
	case !withKeys || !strings.HasSuffix(block.Type, "PRIVATE KEY"):
		return nil
	case block.Headers["DEK-Info"] != "":
		return errors.New("the key is encrypted in OpenSSL's traditional form: convert it with openssl pkcs8 -topk8")
	case block.Type == "ENCRYPTED PRIVATE KEY":
		return c.addEncryptedKey(block.Bytes, password)
	}
	return c.addKey(block.Bytes)
}

// addKey adds a key in PKCS#8, PKCS#1 or SEC 1.
func (c *contents) addKey(der []byte) error {
	key, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		key, err = x509.ParsePKCS1PrivateKey(der)
	}
	if err != nil {
		key, err = x509.ParseECPrivateKey(der)
	}
	if err != nil {
		return errors.New("the private key is not a valid RSA, ECDSA or Ed25519 key")
	}
	c.keys = append(c.keys, key)
	return nil
}

func appendCert(list *[]*x509.Certificate, der []byte) error {
	cert, err := x509.ParseCertificate(der)
	if err == nil {
		*list = append(*list, cert)
	}
	return err
}

// addPKCS12 tries the library's three decoders: for one key, for no key, and for several keys.
func (c *contents) addPKCS12(data []byte, password string) error {
	key, first, rest, err := pkcs12.DecodeChain(data, password)
	switch {
	case err == nil:
		c.keys, c.certs = []crypto.PrivateKey{key}, append([]*x509.Certificate{first}, rest...)
		c.trusted = c.trustedBesideKey(data, password)
		return nil
	case errors.Is(err, pkcs12.ErrIncorrectPassword), errors.Is(err, pkcs12.ErrDecryption):
		return errPassword
	case strings.Contains(err.Error(), "no MAC") && password != "": // Java ignores the password of an unprotected store
		return c.addPKCS12(data, "")
	case strings.Contains(err.Error(), "private key missing"):
		c.trusted, err = pkcs12.DecodeTrustStore(data, password)
		return err
	case strings.Contains(err.Error(), "indefinite length"):
		return fmt.Errorf("the file is encoded in BER, and only DER is supported: %s -srcstoretype PKCS12", convertTo("PKCS12"))
	}
	//lint:ignore SA1019 Only ToPEM reads several keys. It is deprecated for its labels, which addKey ignores.
	blocks, again := pkcs12.ToPEM(data, password)
	if again != nil && strings.Contains(err.Error(), "exactly one key") {
		return fmt.Errorf("a PKCS12 file with several keys may hold only RSA and ECDSA keys and no trusted entries (%v): %s",
			again, convertTo("JKS"))
	}
	if again != nil {
		return fmt.Errorf("%w; if Java reads the file, %s", err, convertTo("JKS"))
	}
	for _, block := range blocks {
		if err := c.addBlock(block, "", true); err != nil {
			return err
		}
	}
	return nil
}

// javaTrusted is the attribute with which keytool marks a trusted entry.
const javaTrusted = "2.16.840.1.113894.746875.1.1"

// trustedBesideKey returns the trusted entries of a PKCS12 file with one key. The library hides their marks,
// but keytool writes them in addition to the key's chain, before or after it.
func (c *contents) trustedBesideKey(data []byte, password string) []*x509.Certificate {
	//lint:ignore SA1019 Only ToPEM shows whether any entry is marked: it fails on the attribute.
	_, err := pkcs12.ToPEM(data, password)
	own := certsOf(c.keys[0], c.certs)
	if err == nil || len(own) == 0 {
		return nil
	}
	chain := chainOf(own[0], c.certs)
	if len(chain) == len(c.certs) && strings.Contains(err.Error(), javaTrusted) {
		return chain[len(chain)-1:] // the key's entry lacks its authority, so the trusted entry has completed the chain
	}
	return slices.DeleteFunc(slices.Clone(c.certs), func(cert *x509.Certificate) bool { return slices.Contains(chain, cert) })
}

func (c *contents) addJKS(data []byte, password string, withKeys bool) error {
	latin1, err := checkJKS(data, password)
	if err != nil {
		return err
	}
	store := keystore.New(keystore.WithOrderedAliases(), keystore.WithCaseExactAliases())
	if err := store.Load(bytes.NewReader(data), latin1); err != nil {
		return err
	}
	for _, alias := range store.Aliases() {
		if entry, other := store.GetTrustedCertificateEntry(alias); other == nil {
			err = appendCert(&c.trusted, entry.Certificate.Content)
		} else if withKeys {
			err = c.addJKSKey(store, alias, latin1)
		}
		if err != nil {
			return fmt.Errorf("entry %q: %w", alias, err)
		}
	}
	return nil
}

func (c *contents) addJKSKey(store keystore.KeyStore, alias string, password []byte) error {
	entry, err := store.GetPrivateKeyEntry(alias, password)
	if err != nil {
		return errors.New("the key's password is not that of the store")
	}
	for _, cert := range entry.CertificateChain {
		if err := appendCert(&c.certs, cert.Content); err != nil {
			return err
		}
	}
	return c.addKey(entry.PrivateKey)
}

// checkJKS verifies the hash at the end of a store, and returns the password in the library's form.
// The library checks the hash last, after it has allocated up to 4 GiB for a damaged length.
func checkJKS(data []byte, password string) (latin1 []byte, err error) {
	hash := sha1.New()
	for _, r := range password {
		if r > unicode.MaxLatin1 {
			return nil, fmt.Errorf("the password of a JKS store must consist of Latin-1 characters: %s and a password in ASCII",
				convertTo("PKCS12"))
		}
		latin1 = append(latin1, byte(r))
		hash.Write([]byte{0, byte(r)})
	}
	end := max(len(data)-sha1.Size, 0)
	hash.Write([]byte("Mighty Aphrodite")) // a constant of the format
	hash.Write(data[:end])
	if subtle.ConstantTimeCompare(hash.Sum(nil), data[end:]) != 1 {
		return nil, errPassword
	}
	return latin1, nil
}
