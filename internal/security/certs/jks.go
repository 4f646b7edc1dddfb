// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"bytes"
	"crypto/sha1"
	"crypto/subtle"
	"fmt"
	"unicode"

	"github.com/pavlo-v-chernykh/keystore-go/v4"

	"paddock/internal/security/fips"
)

var errLatin1 = fmt.Errorf("the password of a JKS file must consist of Latin-1 characters: %s, "+
	"and choose an ASCII password for the new file", convertTo("PKCS12"))

func (c *contents) addJKS(data []byte, password string, withKeys bool) error {
	if err := fips.Refuse("JKS files"); err != nil {
		return fmt.Errorf("%w: %s", err, convertTo("PKCS12"))
	}
	latin1, err := checkJKS(data, password)
	if err != nil {
		return err
	}
	store := keystore.New(keystore.WithOrderedAliases(), keystore.WithCaseExactAliases())
	if err := store.Load(bytes.NewReader(data), latin1); err != nil {
		return err
	}
	for _, alias := range store.Aliases() {
		name := fmt.Sprintf("entry %q", alias)
		switch entry, other := store.GetTrustedCertificateEntry(alias); {
		case other == nil && !withKeys:
			err = c.addCert(name, entry.Certificate.Content)
		case other != nil && withKeys:
			err = c.addJKSKey(name, store, alias, latin1)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *contents) addJKSKey(name string, store keystore.KeyStore, alias string, password []byte) error {
	entry, err := store.GetPrivateKeyEntry(alias, password)
	if err != nil {
		c.skip(name, errKeyPassword)
		return nil
	}
	c.addKey(name, entry.PrivateKey)
	for _, cert := range entry.CertificateChain {
		if err := c.addCert(name, cert.Content); err != nil {
			return err
		}
	}
	return nil
}

// checkJKS verifies the hash at the end of a store, and returns the password in the library's form.
// The library checks the hash last, after it has allocated up to 4 GiB for a damaged length.
func checkJKS(data []byte, password string) (latin1 []byte, err error) {
	hash := sha1.New()
	for _, r := range password {
		if r > unicode.MaxLatin1 {
			return nil, errLatin1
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
