// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"crypto/md5"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"slices"
	"unicode/utf16"

	"golang.org/x/crypto/scrypt"
)

const (
	oidPBES2  = "1.2.840.113549.1.5.13"
	oidMD5DES = "1.2.840.113549.1.5.3"
	oidPBKDF2 = "1.2.840.113549.1.5.12"
	oidScrypt = "1.3.6.1.4.1.11591.4.11"

	// These keep a damaged number from taking hours or all memory.
	maxIterations = 5_000_000 // as in Java
	maxScrypt     = 1 << 21   // N * r * p, in units of 128 bytes
)

var errUnsupported = errors.New("not supported")

// A blockCipher is used in the mode CBC.
type blockCipher struct {
	create  func(key []byte) (cipher.Block, error)
	keySize int
}

var (
	pkcs12Ciphers = map[string]blockCipher{ // RFC 7292, appendix C
		"1.2.840.113549.1.12.1.3": {des.NewTripleDESCipher, 24},
		"1.2.840.113549.1.12.1.5": {newRC2, 16},
		"1.2.840.113549.1.12.1.6": {newRC2, 5},
	}
	pbes2Ciphers = map[string]blockCipher{ // RFC 8018, appendix B.2
		"1.2.840.113549.3.7":      {des.NewTripleDESCipher, 24},
		"2.16.840.1.101.3.4.1.2":  {aes.NewCipher, 16},
		"2.16.840.1.101.3.4.1.22": {aes.NewCipher, 24},
		"2.16.840.1.101.3.4.1.42": {aes.NewCipher, 32},
	}
	digests = map[string]func() hash.Hash{
		"1.3.14.3.2.26": sha1.New, "2.16.840.1.101.3.4.2.4": sha256.New224, "2.16.840.1.101.3.4.2.1": sha256.New,
		"2.16.840.1.101.3.4.2.2": sha512.New384, "2.16.840.1.101.3.4.2.3": sha512.New,
	}
	hmacs = map[string]func() hash.Hash{
		"": sha1.New, "1.2.840.113549.2.7": sha1.New, "1.2.840.113549.2.8": sha256.New224, "1.2.840.113549.2.9": sha256.New,
		"1.2.840.113549.2.10": sha512.New384, "1.2.840.113549.2.11": sha512.New,
	}
)

// A password has the two forms that the schemes use.
type password struct {
	text string
	wide []byte // UTF-16 with a final zero
}

func passwordOf(text string) password {
	pw := password{text: text}
	for _, unit := range utf16.Encode([]rune(text + "\x00")) {
		pw.wide = binary.BigEndian.AppendUint16(pw.wide, unit)
	}
	return pw
}

// encrypted is a key in PKCS#8, or a part of a PKCS#12 file.
type encrypted struct {
	Scheme pkix.AlgorithmIdentifier
	Data   []byte
}

func decryptKey(der []byte, pw password) ([]byte, error) {
	var key encrypted
	if !parses(der, &key) {
		return nil, errDamaged
	}
	plain, err := key.decrypt(pw)
	if errors.Is(err, errUnsupported) {
		err = fmt.Errorf("%w: convert the key with openssl pkcs8 -topk8", err)
	}
	return plain, err
}

// decrypt returns one ASN.1 value. Anything else is taken for the result of a wrong password.
func (e encrypted) decrypt(pw password) ([]byte, error) {
	block, iv, err := cipherOf(e.Scheme, pw)
	if err != nil {
		return nil, err
	}
	if len(iv) != block.BlockSize() || len(e.Data)%block.BlockSize() != 0 {
		return nil, errDamaged
	}
	plain := make([]byte, len(e.Data))
	cipher.NewCBCDecrypter(block, iv).CryptBlocks(plain, e.Data)
	var value asn1.RawValue
	padding, err := asn1.Unmarshal(plain, &value)
	if n := len(padding); err != nil || n == 0 || n > block.BlockSize() || bytes.Count(padding, []byte{byte(n)}) != n {
		return nil, errPassword
	}
	return value.FullBytes, nil
}

func cipherOf(scheme pkix.AlgorithmIdentifier, pw password) (block cipher.Block, iv []byte, err error) {
	id := scheme.Algorithm.String()
	if id == oidPBES2 {
		return pbes2(scheme.Parameters.FullBytes, pw)
	}
	c, known := pkcs12Ciphers[id]
	if !known && id != oidMD5DES {
		return nil, nil, fmt.Errorf("the encryption %s is %w", id, errUnsupported)
	}
	var p pbe
	if !parses(scheme.Parameters.FullBytes, &p) {
		return nil, nil, errDamaged
	}
	if err := checkIterations(p.Iterations); err != nil {
		return nil, nil, err
	}
	if known {
		block, err = c.create(p.derive(sha1.New, pw, forKey, c.keySize))
		return block, p.derive(sha1.New, pw, forIV, des.BlockSize), err
	}
	sum := md5.Sum(append([]byte(pw.text), p.Salt...)) // RFC 8018, section 6.1
	for range p.Iterations - 1 {
		sum = md5.Sum(sum[:])
	}
	block, err = des.NewCipher(sum[:8])
	return block, sum[8:], err
}

// pbes2 follows RFC 8018, section 6.2.
func pbes2(parameters []byte, pw password) (block cipher.Block, iv []byte, err error) {
	var p struct{ Derivation, Cipher pkix.AlgorithmIdentifier }
	if !parses(parameters, &p) {
		return nil, nil, errDamaged
	}
	c, known := pbes2Ciphers[p.Cipher.Algorithm.String()]
	if !known || !parses(p.Cipher.Parameters.FullBytes, &iv) {
		return nil, nil, fmt.Errorf("the cipher %s is %w", p.Cipher.Algorithm, errUnsupported)
	}
	key, err := deriveKey(p.Derivation, pw, c.keySize)
	if err != nil {
		return nil, nil, err
	}
	block, err = c.create(key)
	return block, iv, err
}

// deriveKey runs PBKDF2 or scrypt. With size 0 the parameters give the size, as for a MAC.
func deriveKey(how pkix.AlgorithmIdentifier, pw password, size int) ([]byte, error) {
	var p struct {
		Salt       []byte
		Iterations int
		Size       int                      `asn1:"optional"`
		HMAC       pkix.AlgorithmIdentifier `asn1:"optional"`
	}
	var s struct {
		Salt    []byte
		N, R, P int
	}
	switch id := how.Algorithm.String(); {
	case id == oidPBKDF2 && parses(how.Parameters.FullBytes, &p) && hmacs[p.HMAC.Algorithm.String()] != nil:
		if size == 0 {
			if size = p.Size; size < sha1.Size || size > sha512.Size { // a short key would fit many passwords
				return nil, errDamaged
			}
		}
		if err := checkIterations(p.Iterations); err != nil {
			return nil, err
		}
		return pbkdf2.Key(hmacs[p.HMAC.Algorithm.String()], pw.text, p.Salt, p.Iterations, size)
	case id == oidScrypt && size > 0 && parses(how.Parameters.FullBytes, &s) && min(s.N, s.R, s.P) > 0 && s.N <= maxScrypt/s.R/s.P:
		return scrypt.Key([]byte(pw.text), s.Salt, s.N, s.R, s.P, size)
	}
	return nil, fmt.Errorf("the derivation of a key by %s with these parameters is %w", how.Algorithm, errUnsupported)
}

func checkIterations(n int) error {
	if n < 1 || n > maxIterations {
		return fmt.Errorf("a count of %d iterations is %w", n, errUnsupported)
	}
	return nil
}

// pbe holds the parameters of the old schemes.
type pbe struct {
	Salt       []byte
	Iterations int
}

const forKey, forIV, forMAC = 1, 2, 3

// derive follows RFC 7292, appendix B.2.
func (p pbe) derive(newHash func() hash.Hash, pw password, purpose byte, size int) (out []byte) {
	h := newHash()
	fill := func(b []byte) []byte { // repeats b up to a whole number of blocks
		blocks := (len(b) + h.BlockSize() - 1) / h.BlockSize()
		return bytes.Repeat(b, h.BlockSize()/max(len(b), 1)+2)[:blocks*h.BlockSize()]
	}
	input := slices.Concat(fill(p.Salt), fill(pw.wide))
	for len(out) < size {
		sum := slices.Concat(fill([]byte{purpose}), input)
		for range p.Iterations {
			h.Reset()
			h.Write(sum)
			sum = h.Sum(sum[:0])
		}
		out = append(out, sum...)
		for block := range slices.Chunk(input, h.BlockSize()) { // block += sum repeated + 1, as big-endian numbers
			carry := 1
			for i := range slices.Backward(block) {
				carry += int(block[i]) + int(sum[i%len(sum)])
				block[i], carry = byte(carry), carry>>8
			}
		}
	}
	return out[:size]
}
