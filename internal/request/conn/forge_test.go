// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
)

// This file makes the records that a client of crypto/tls never sends.

// tapped keeps what it has read.
type tapped struct {
	net.Conn
	read []byte
}

func (c *tapped) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.read = append(c.read, b[:n]...)
	return n, err
}

// handshake returns a client, its random number, and the secret of a label in its key log.
func handshake(t *testing.T, nc net.Conn, version uint16, label string) (c *tls.Conn, random, secret []byte) {
	var keys strings.Builder
	config := tlsConfig.Clone()
	config.MaxVersion, config.KeyLogWriter = version, &keys
	config.CipherSuites = []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256}
	c = tls.Client(nc, config)
	if err := c.Handshake(); err != nil {
		t.Fatal(err)
	}
	if suite := tls.CipherSuiteName(c.ConnectionState().CipherSuite); !strings.Contains(suite, "AES_128_GCM") {
		t.Skip("this processor prefers", suite)
	}
	_, line, _ := strings.Cut(keys.String(), label)
	if _, err := fmt.Sscanf(line, "%x %x", &random, &secret); err != nil {
		t.Fatal(err)
	}
	return c, random, secret
}

func gcm(key []byte) cipher.AEAD {
	block, _ := aes.NewCipher(key)
	aead, _ := cipher.NewGCM(block)
	return aead
}

// renegotiate completes a handshake of TLS 1.2 and begins another (RFC 5246, 6.3; RFC 5288).
func renegotiate(t *testing.T, nc net.Conn) {
	tap := &tapped{Conn: nc}
	_, random, master := handshake(t, tap, tls.VersionTLS12, "CLIENT_RANDOM")
	mac := func(parts ...[]byte) []byte {
		h := hmac.New(sha256.New, master)
		h.Write(bytes.Join(parts, nil))
		return h.Sum(nil)
	}
	seed := slices.Concat([]byte("key expansion"), tap.read[11:43], random)
	key, salt := mac(mac(seed), seed)[:16], mac(mac(mac(seed)), seed)[:4]
	hello := slices.Concat([]byte{1, 0, 0, 41, 3, 3}, random, []byte{0, 0, 2, 0xc0, 0x2b, 1, 0})
	number := []byte{7: 1}
	sealed := gcm(key).Seal(nil, slices.Concat(salt, number), hello, append(number, 0x16, 3, 3, 0, byte(len(hello))))
	nc.Write(slices.Concat([]byte{0x16, 3, 3, 0, byte(8 + len(sealed))}, number, sealed))
}

// withKeyUpdates completes a handshake of TLS 1.3 and sends data. After each byte it
// updates its key and asks the server to do the same (RFC 8446, 7.2). The result can only read.
func withKeyUpdates(t *testing.T, nc net.Conn, data []byte) *tls.Conn {
	c, _, secret := handshake(t, nc, tls.VersionTLS13, "CLIENT_TRAFFIC_SECRET_0")
	expand := func(label string, n int) []byte {
		b, _ := hkdf.Expand(sha256.New, secret, fmt.Sprintf("\x00%c%ctls13 %s\x00", n, 6+len(label), label), n)
		return b
	}
	var out []byte
	for _, b := range data {
		aead, nonce := gcm(expand("key", 16)), expand("iv", 12)
		for _, content := range [][]byte{{b, 0x17}, {24, 0, 0, 1, 1, 0x16}} {
			header := []byte{0x17, 3, 3, 0, byte(len(content) + aead.Overhead())}
			out = aead.Seal(append(out, header...), nonce, content, header)
			nonce[11] ^= 1
		}
		secret = expand("traffic upd", 32)
	}
	nc.Write(out)
	return c
}
