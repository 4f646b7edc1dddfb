// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"bytes"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"paddock/internal/security/fips"
	"paddock/internal/sys/textfile"
)

var (
	errPassword    = errors.New("the password is wrong, or the file is corrupt")
	errKeyPassword = errors.New("the key's password is not that of the key store: change it with keytool -keypasswd")
	errDamaged     = errors.New("the file is corrupt")
)

func convertTo(format string) string {
	return "convert it with keytool -importkeystore -srckeystore OLD -destkeystore NEW -deststoretype " + format
}

// decode reads a store. With withKeys it takes the keys and their chains, and without it the trusted certificates.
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
	case found == "" && parses(data, new(outline)):
		return c, errors.New("the file is a certificate in DER: convert it with openssl x509 -inform DER -in OLD -out NEW")
	case found == "" && textfile.Check(data) != nil:
		return c, fmt.Errorf("the file %w", textfile.Check(data))
	case found == "":
		return c, errors.New("the file is incomplete, or not in the format PEM, PKCS12 or JKS")
	case declared != "" && (declared == "PEM") != (found == "PEM"):
		return c, fmt.Errorf("its type is set to %s, but the file is in the format %s", declared, found)
	}
	add := c.addPEM
	switch found {
	case "JKS":
		add = c.addJKS
	case "PKCS12":
		add = c.addPKCS12
	}
	err = fips.Catch(func() error { return add(data, password, withKeys) })
	return c, err
}

// formatOf returns the name of a store's format, or "".
func formatOf(data []byte) string {
	var pfx struct {
		Version  int
		AuthSafe struct{ ContentType asn1.ObjectIdentifier }
	}
	var bcfks struct{ Store encrypted }
	begins := func(v any) bool { _, err := asn1.Unmarshal(data, v); return err == nil }
	switch {
	case bytes.HasPrefix(data, []byte("\xfe\xed\xfe\xed")):
		return "JKS"
	case bytes.HasPrefix(data, []byte("\xce\xce\xce\xce")):
		return "JCEKS"
	case begins(&pfx), bytes.HasPrefix(data, []byte("\x30\x80\x02\x01\x03")): // DER, or BER of indefinite length
		return "PKCS12"
	case begins(&bcfks):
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
			return fmt.Errorf("PEM block %d is corrupt or incomplete", i+1)
		}
		if err := c.addBlock(fmt.Sprint("PEM block ", i+1), block, password, withKeys); err != nil {
			return err
		}
	}
	return nil
}

func (c *contents) addBlock(name string, block *pem.Block, password string, withKeys bool) error {
	switch {
	case block.Type == "CERTIFICATE" || block.Type == "X509 CERTIFICATE":
		return c.addCert(name, block.Bytes)
	case block.Type == "TRUSTED CERTIFICATE": // its marks may say that it is not trusted
		c.skip(name, errors.New("OpenSSL's form TRUSTED CERTIFICATE is not supported: convert it with openssl x509 -in OLD -out NEW"))
	case block.Type == "PKCS7":
		c.skip(name, errors.New("PKCS#7 is not supported: convert it with openssl pkcs7 -print_certs -in OLD -out NEW"))
	case !withKeys || !strings.HasSuffix(block.Type, "PRIVATE KEY"):
	case block.Headers["DEK-Info"] != "":
		c.skip(name, errors.New("the key is encrypted in OpenSSL's traditional form: convert it with openssl pkcs8 -topk8"))
	case block.Type == "ENCRYPTED PRIVATE KEY":
		if plain, err := decryptKey(block.Bytes, passwordOf(password)); err != nil {
			c.skip(name, err)
		} else {
			c.addKey(name, plain)
		}
	default:
		c.addKey(name, block.Bytes)
	}
	return nil
}

// parses reports whether der is exactly one value of v's form, and stores it in v.
func parses(der []byte, v any) bool {
	rest, err := asn1.Unmarshal(der, v)
	return err == nil && len(rest) == 0
}
