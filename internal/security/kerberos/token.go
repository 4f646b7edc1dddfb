// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"bytes"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/types"
)

// The tokens that establish a context begin with the OID of Kerberos 5 and the kind of
// their message (RFC 4121, 4.1).
const (
	mechanismOID  = "\x06\x09\x2a\x86\x48\x86\xf7\x12\x01\x02\x02"
	requestHeader = mechanismOID + "\x01\x00"
	replyHeader   = mechanismOID + "\x02\x00"
)

// An authenticator's checksum holds a length, the channel bindings and the flags of the
// context (RFC 4121, 4.1.1).
const (
	bindingsSize = 16
	flagsOffset  = 4 + bindingsSize
	checksumSize = flagsOffset + 4
)

// noLayer offers or chooses no security layer: its bit, and a buffer size of 0.
const noLayer = "\x01\x00\x00\x00"

var (
	errChecksum = errors.New("the GSSAPI token has a wrong checksum")
	errFinished = errors.New("the GSSAPI exchange is not in progress")
)

func frame(header string, message []byte) []byte {
	return asn1tools.AddASNAppTag(append([]byte(header), message...), 0)
}

func unframe(header string, token []byte) ([]byte, error) {
	var outer asn1.RawValue
	rest, err := asn1.Unmarshal(token, &outer)
	message, ok := bytes.CutPrefix(outer.Bytes, []byte(header))
	if err != nil || !ok || len(rest) > 0 || outer.Class != asn1.ClassApplication || outer.Tag != 0 {
		return nil, errors.New("not a GSSAPI token of Kerberos 5; does the peer use another SASL mechanism?")
	}
	return message, nil
}

// A sender is the side that signs a wrap token (RFC 4121, 4.2.6.2).
type sender struct {
	flags     byte
	usage     uint32
	direction string // in the tokens of the weak types
}

var (
	fromClient = sender{0, keyusage.GSSAPI_INITIATOR_SEAL, "\x00\x00\x00\x00"}
	fromServer = sender{1, keyusage.GSSAPI_ACCEPTOR_SEAL, "\xff\xff\xff\xff"}
)

func (s sender) wrap(key types.EncryptionKey, sequence uint32, payload string) ([]byte, error) {
	if f, ok := weakFormats[key.KeyType]; ok {
		return f.wrap(s, key, sequence, payload)
	}
	cipher, err := crypto.GetEtype(key.KeyType)
	if err != nil {
		return nil, err
	}
	w := gssapi.WrapToken{
		Flags: s.flags, EC: uint16(cipher.GetHMACBitLength() / 8), SndSeqNum: uint64(sequence), Payload: []byte(payload),
	}
	if err := w.SetCheckSum(key, s.usage); err != nil {
		return nil, err
	}
	return w.Marshal()
}

// unwrapLayer checks a token that negotiates the security layer, and returns the
// authorization id after the layers. Each side signs one token, so there is no order to check.
func (s sender) unwrapLayer(key types.EncryptionKey, token []byte) (string, error) {
	payload, err := s.unwrap(key, token)
	if err != nil {
		return "", err
	}
	if len(payload) < len(noLayer) || payload[0]&noLayer[0] == 0 {
		return "", errors.New("the peer requires a SASL security layer, which ZooKeeper's protocol does not have")
	}
	return string(payload[len(noLayer):]), nil
}

func (s sender) unwrap(key types.EncryptionKey, token []byte) ([]byte, error) {
	if f, ok := weakFormats[key.KeyType]; ok {
		return f.unwrap(s, key, token)
	}
	var w gssapi.WrapToken
	if len(token) <= gssapi.HdrLen || w.Unmarshal(unrotate(token), s == fromServer) != nil {
		return nil, errMalformed
	}
	// The library's error contains the right checksum.
	if ok, _ := w.Verify(key, s.usage); !ok {
		return nil, errChecksum
	}
	return w.Payload, nil
}

// unrotate undoes the rotation that a sender may apply to the bytes after the header.
func unrotate(token []byte) []byte {
	header, body := token[:gssapi.HdrLen], token[gssapi.HdrLen:]
	n := int(binary.BigEndian.Uint16(header[6:])) % len(body)
	return slices.Concat(header, body[n:], body[:n])
}
