// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"bytes"
	"crypto/cipher"
	"crypto/des"
	"crypto/md5"
	"crypto/sha1"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/youmark/pkcs8"
)

// The schemes of an encrypted PKCS#8 key. Java's PEM readers have long needed the two old ones, which the library lacks.
const (
	pbes2         = "1.2.840.113549.1.5.13"
	md5DES        = "1.2.840.113549.1.5.3"
	sha1TripleDES = "1.2.840.113549.1.12.1.3"
)

// encrypted is the ASN.1 form of such a key.
type encrypted struct {
	Scheme pkix.AlgorithmIdentifier
	Data   []byte
}

// pbe holds the parameters of the old schemes.
type pbe struct {
	Salt       []byte
	Iterations int
}

func (c *contents) addEncryptedKey(der []byte, password string) error {
	var key encrypted
	if _, err := asn1.Unmarshal(der, &key); err != nil {
		return errDamaged
	}
	switch key.Scheme.Algorithm.String() {
	case md5DES:
		return c.addOldKey(key, password, pbe.md5DES)
	case sha1TripleDES:
		return c.addOldKey(key, password, pbe.sha1TripleDES)
	case pbes2:
		plain, err := pkcs8.ParsePKCS8PrivateKey(der, []byte(password))
		if err == nil {
			c.keys = append(c.keys, plain)
		} else if password == "" || strings.Contains(err.Error(), "incorrect password") {
			return errPassword
		}
		return err
	}
	return fmt.Errorf("the key's encryption (%s) is not supported: convert it with openssl pkcs8 -topk8", key.Scheme.Algorithm)
}

func (c *contents) addOldKey(key encrypted, password string, scheme func(pbe, string) cipher.BlockMode) error {
	var p pbe
	if _, err := asn1.Unmarshal(key.Scheme.Parameters.FullBytes, &p); err != nil || len(key.Data)%des.BlockSize != 0 {
		return errDamaged
	}
	scheme(p, password).CryptBlocks(key.Data, key.Data)
	var unpadded asn1.RawValue
	if _, err := asn1.Unmarshal(key.Data, &unpadded); err != nil || c.addKey(unpadded.FullBytes) != nil {
		return errPassword
	}
	return nil
}

// md5DES follows RFC 8018, section 6.1.
func (p pbe) md5DES(password string) cipher.BlockMode {
	sum := md5.Sum(append([]byte(password), p.Salt...))
	for range p.Iterations - 1 {
		sum = md5.Sum(sum[:])
	}
	block, _ := des.NewCipher(sum[:8]) // fails only for a wrong size
	return cipher.NewCBCDecrypter(block, sum[8:])
}

func (p pbe) sha1TripleDES(password string) cipher.BlockMode {
	const forKey, forIV = 1, 2
	block, _ := des.NewTripleDESCipher(p.derive(password, forKey, 24)) // fails only for a wrong size
	return cipher.NewCBCDecrypter(block, p.derive(password, forIV, des.BlockSize))
}

// derive follows RFC 7292, appendix B.2.
func (p pbe) derive(password string, purpose byte, size int) (out []byte) {
	var wide []byte
	for _, unit := range utf16.Encode([]rune(password + "\x00")) {
		wide = binary.BigEndian.AppendUint16(wide, unit)
	}
	input := slices.Concat(fillBlocks(p.Salt), fillBlocks(wide))
	for len(out) < size {
		sum := sha1.Sum(slices.Concat(fillBlocks([]byte{purpose}), input))
		for range p.Iterations - 1 {
			sum = sha1.Sum(sum[:])
		}
		out = append(out, sum[:]...)
		for block := range slices.Chunk(input, sha1.BlockSize) { // block += sum repeated + 1, as big-endian numbers
			carry := 1
			for i := range slices.Backward(block) {
				carry += int(block[i]) + int(sum[i%len(sum)])
				block[i], carry = byte(carry), carry>>8
			}
		}
	}
	return out[:size]
}

// fillBlocks repeats b up to a whole number of SHA-1 blocks.
func fillBlocks(b []byte) []byte {
	blocks := (len(b) + sha1.BlockSize - 1) / sha1.BlockSize
	return bytes.Repeat(b, sha1.BlockSize)[:blocks*sha1.BlockSize]
}
