// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"bytes"
	"crypto/hmac"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
)

// This file reads the bags of RFC 7292. The libraries for the format hide their attributes,
// and only an attribute says which certificates are trusted.
const (
	oidData          = "1.2.840.113549.1.7.1"
	oidEncryptedData = "1.2.840.113549.1.7.6"
	oidKeyBag        = "1.2.840.113549.1.12.10.1.1"
	oidShroudedBag   = "1.2.840.113549.1.12.10.1.2"
	oidCertBag       = "1.2.840.113549.1.12.10.1.3"
	oidFriendlyName  = "1.2.840.113549.1.9.20"
	oidPBMAC1        = "1.2.840.113549.1.5.14"
	oidJavaTrusted   = "2.16.840.1.113894.746875.1.1" // keytool's mark of a trusted entry
)

type pfx struct {
	Version int
	Content contentInfo
	MAC     asn1.RawValue `asn1:"optional"` // raw, or a damaged one would count as none
}

type contentInfo struct {
	Type    asn1.ObjectIdentifier
	Content asn1.RawValue `asn1:"explicit,tag:0"`
}

type bag struct {
	Type       asn1.ObjectIdentifier
	Value      asn1.RawValue `asn1:"explicit,tag:0"`
	Attributes []struct {
		Type   asn1.ObjectIdentifier
		Values []asn1.RawValue `asn1:"set"`
	} `asn1:"optional,set"`
}

// attribute returns the first value of an attribute, or nil.
func (b *bag) attribute(oid string) []byte {
	for _, a := range b.Attributes {
		if a.Type.String() == oid && len(a.Values) > 0 {
			return a.Values[0].FullBytes
		}
	}
	return nil
}

func (c *contents) addPKCS12(data []byte, text string, withKeys bool) error {
	var file pfx
	var signed []byte
	var parts []contentInfo
	if !parses(data, &file) || file.Version != 3 || file.Content.Type.String() != oidData ||
		!parses(file.Content.Content.Bytes, &signed) || !parses(signed, &parts) {
		if bytes.HasPrefix(data, []byte("\x30\x80")) || bytes.HasPrefix(signed, []byte("\x30\x80")) {
			return fmt.Errorf("the file is encoded in BER, and only DER is supported: %s -srcstoretype PKCS12", convertTo("PKCS12"))
		}
		return ifJavaReads(errDamaged)
	}
	pw, protected := passwordOf(text), len(file.MAC.FullBytes) > 0
	if protected { // Java, too, reads a store without a MAC
		err := checkMAC(file.MAC.FullBytes, signed, pw)
		if errors.Is(err, errPassword) && text == "" {
			pw = password{} // some writers leave out the final zero of an empty password
			err = checkMAC(file.MAC.FullBytes, signed, pw)
		}
		if err != nil {
			return err
		}
	}
	var bags []bag
	for _, part := range parts {
		more, err := part.bags(pw)
		if err != nil {
			return err
		}
		bags = append(bags, more...)
	}
	for i, b := range bags {
		name, alias := fmt.Sprint("entry ", i+1), ""
		if parses(b.attribute(oidFriendlyName), &alias) {
			name = fmt.Sprintf("entry %q", alias)
		}
		if b.Type.String() == oidCertBag {
			if err := c.addCertBag(name, &b, withKeys); err != nil {
				return err
			}
		} else if withKeys {
			c.addKeyBag(name, &b, pw, protected)
		}
	}
	return nil
}

func ifJavaReads(err error) error {
	return fmt.Errorf("%w; if Java reads the file, %s", err, convertTo("JKS"))
}

func (c *contents) addCertBag(name string, b *bag, withKeys bool) error {
	trusted := b.attribute(oidJavaTrusted) != nil
	if !trusted && !withKeys {
		return nil
	}
	var cert struct {
		Type asn1.ObjectIdentifier
		Data []byte `asn1:"explicit,tag:0"`
	}
	if !parses(b.Value.Bytes, &cert) {
		return fmt.Errorf("%s: %w", name, errDamaged)
	}
	before := c.odd
	err := c.addCert(name, cert.Data)
	if trusted && withKeys { // it may complete a key's chain, as in Java; if it is odd, that concerns the trust store
		c.odd = before
	}
	return err
}

// addKeyBag ignores the other kinds of bags, such as those of secrets.
func (c *contents) addKeyBag(name string, b *bag, pw password, protected bool) {
	switch b.Type.String() {
	case oidKeyBag:
		c.addKey(name, b.Value.Bytes)
	case oidShroudedBag:
		switch plain, err := decryptKey(b.Value.Bytes, pw); {
		case err == nil:
			c.addKey(name, plain)
		case protected && errors.Is(err, errPassword):
			c.skip(name, errKeyPassword)
		default:
			c.skip(name, err)
		}
	}
}

func (part contentInfo) bags(pw password) (bags []bag, err error) {
	var plain []byte
	var sealed struct {
		Version int
		Content struct {
			Type   asn1.ObjectIdentifier
			Scheme pkix.AlgorithmIdentifier
			Data   []byte `asn1:"tag:0"`
		}
	}
	switch kind := part.Type.String(); {
	case kind == oidData && parses(part.Content.Bytes, &plain):
	case kind == oidEncryptedData && parses(part.Content.Bytes, &sealed):
		plain, err = encrypted{sealed.Content.Scheme, sealed.Content.Data}.decrypt(pw)
	}
	switch {
	case errors.Is(err, errPassword):
		return nil, err
	case err != nil:
		return nil, ifJavaReads(err)
	case !parses(plain, &bags):
		return nil, ifJavaReads(errDamaged)
	}
	return bags, nil
}

// checkMAC follows RFC 7292, and RFC 9579 for PBMAC1.
func checkMAC(der, signed []byte, pw password) (err error) {
	var mac struct {
		Digest struct {
			Algorithm pkix.AlgorithmIdentifier
			Sum       []byte
		}
		Salt       []byte
		Iterations int `asn1:"optional,default:1"`
	}
	if !parses(der, &mac) {
		return errDamaged
	}
	algorithm := mac.Digest.Algorithm
	newHash, key := digests[algorithm.Algorithm.String()], []byte(nil)
	var modern struct{ Derivation, MAC pkix.AlgorithmIdentifier }
	if algorithm.Algorithm.String() == oidPBMAC1 && parses(algorithm.Parameters.FullBytes, &modern) {
		newHash = hmacs[modern.MAC.Algorithm.String()]
		key, err = deriveKey(modern.Derivation, pw, 0)
	} else if err = checkIterations(mac.Iterations); err == nil && newHash != nil {
		key = pbe{mac.Salt, mac.Iterations}.derive(newHash, pw, forMAC, newHash().Size())
	}
	if err != nil {
		return ifJavaReads(err)
	}
	if newHash == nil {
		return ifJavaReads(fmt.Errorf("the file's MAC (%s) is %w", algorithm.Algorithm, errUnsupported))
	}
	h := hmac.New(newHash, key)
	h.Write(signed)
	if !hmac.Equal(h.Sum(nil), mac.Digest.Sum) {
		return errPassword
	}
	return nil
}
