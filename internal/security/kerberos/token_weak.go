// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"bytes"
	"crypto/cipher"
	"crypto/des"
	"crypto/hmac"
	"crypto/rand"
	"encoding/binary"
	"slices"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/crypto/rfc4757"
	"github.com/jcmturner/gokrb5/v8/types"
)

// A weakFormat describes the wrap token of a weak type, which gokrb5 lacks (RFC 1964, 1.2.2;
// RFC 4757, 7.3). The token is a frame with a header, the encrypted sequence field, a checksum
// and the body: a confounder, the payload and padding.
type weakFormat struct {
	header             string // a wrap token, its checksum's algorithm, no encryption, filler
	sumSize, blockSize int
	order              binary.AppendByteOrder // of the sequence number
}

var weakFormats = map[int32]weakFormat{
	rc4:  {"\x02\x01\x11\x00\xff\xff\xff\xff", 8, 1, binary.BigEndian},
	des3: {"\x02\x01\x04\x00\xff\xff\xff\xff", 20, des.BlockSize, binary.LittleEndian},
}

const (
	sequenceSize   = 8 // the number and the sender's direction
	confounderSize = 8
	weakSignUsage  = 23
)

func (f weakFormat) wrap(s sender, key types.EncryptionKey, sequence uint32, payload string) ([]byte, error) {
	padding := f.blockSize - len(payload)%f.blockSize
	body := slices.Concat(make([]byte, confounderSize), []byte(payload), bytes.Repeat([]byte{byte(padding)}, padding))
	rand.Read(body[:confounderSize])
	sum, err := f.checksum(key, body)
	if err != nil {
		return nil, err
	}
	field, err := cryptSequence(key, sum, append(f.order.AppendUint32(nil, sequence), s.direction...), cipher.NewCBCEncrypter)
	if err != nil {
		return nil, err
	}
	return frame(mechanismOID+f.header, slices.Concat(field, sum, body)), nil
}

func (f weakFormat) unwrap(s sender, key types.EncryptionKey, token []byte) ([]byte, error) {
	message, err := unframe(mechanismOID+f.header, token)
	start := sequenceSize + f.sumSize
	if err != nil || len(message) <= start+confounderSize {
		return nil, errMalformed
	}
	sum, body := message[sequenceSize:start], message[start:]
	if want, err := f.checksum(key, body); err != nil || !hmac.Equal(sum, want) {
		return nil, errChecksum
	}
	field, err := cryptSequence(key, sum, message[:sequenceSize], cipher.NewCBCDecrypter)
	end := len(body) - int(body[len(body)-1])
	if err != nil || !bytes.HasSuffix(field, []byte(s.direction)) || end < confounderSize {
		return nil, errMalformed
	}
	return body[confounderSize:end], nil
}

func (f weakFormat) checksum(key types.EncryptionKey, body []byte) ([]byte, error) {
	kind, err := crypto.GetEtype(key.KeyType)
	if err != nil || len(key.KeyValue) != kind.GetKeyByteSize() {
		return nil, errMalformed
	}
	sum, err := kind.GetChecksumHash(key.KeyValue, append([]byte(f.header), body...), weakSignUsage)
	if err != nil {
		return nil, err
	}
	return sum[:f.sumSize], nil
}

// cryptSequence encrypts or decrypts a sequence field, according to mode. With RC4 the two are the same.
func cryptSequence(key types.EncryptionKey, sum, field []byte, mode func(cipher.Block, []byte) cipher.BlockMode) ([]byte, error) {
	if key.KeyType == rc4 {
		return rfc4757.EncryptData(rfc4757.HMAC(rfc4757.HMAC(key.KeyValue, make([]byte, 4)), sum), field, crypto.RC4HMAC{})
	}
	block, err := des.NewTripleDESCipher(key.KeyValue)
	if err != nil {
		return nil, err
	}
	out := make([]byte, sequenceSize)
	mode(block, sum[:des.BlockSize]).CryptBlocks(out, field)
	return out, nil
}
