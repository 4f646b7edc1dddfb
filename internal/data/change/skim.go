// SPDX-License-Identifier: Apache-2.0

package change

import (
	"encoding/binary"

	"paddock/jute"
	"paddock/proto"
)

// A Glimpse is what Skim reads of a Change. Its Path is valid only during the call that gets it.
type Glimpse struct {
	Op        Op
	Path      string
	Ephemeral bool // of Create
}

// The layout of an encoded transaction (docs/protocol/storage-format.md#transactions).
const (
	zxidAt     = 12
	timeAt     = 20
	typeAt     = 28
	bodyAt     = 32
	digestSize = 12
	createTail = 5 // the flag of an ephemeral znode, and the parent's counter
)

// Skim reports whether an encoded transaction has changes, and wanted refuses all of them. It then has set the zxid,
// the time, the type and the digest of t. Otherwise, the caller must decode the transaction.
//
// Only the body shows for sure where a digest begins. So Skim accepts only a transaction that looks like the previous
// one, which hasDigest describes.
func Skim(t *proto.Txn, b []byte, hasDigest bool, wanted func(Glimpse) bool) (skimmed bool) {
	if len(b) < bodyAt {
		return false
	}
	be, body := binary.BigEndian, b[bodyAt:]
	t.Zxid, t.Time = proto.Zxid(be.Uint64(b[zxidAt:])), int64(be.Uint64(b[timeAt:]))
	t.Type, t.Digest = proto.OpCode(be.Uint32(b[typeAt:])), proto.TxnDigest{}
	if n := len(body) - digestSize; n >= 0 && int32(be.Uint32(body[n:])) == proto.DigestVersion {
		t.Digest = proto.TxnDigest{Version: proto.DigestVersion, Tree: be.Uint64(body[n+4:])}
		body = body[:n]
	}
	if hasDigest != (t.Digest.Version != 0) {
		return false
	}
	if t.Type != proto.OpMulti {
		return isUnwanted(t.Type, body, wanted)
	}
	c := jute.RawDecoder(body)
	var steps, op int32
	for c.Int(&steps); steps > 0; steps-- {
		c.Int(&op)
		c.Buffer(&body)
		if c.Err() != nil {
			return false
		}
		if proto.OpCode(op) == proto.OpCheck {
			continue
		}
		if !isUnwanted(proto.OpCode(op), body, wanted) {
			return false
		}
		skimmed = true
	}
	return skimmed
}

// isUnwanted reports whether body is one change, which wanted refuses.
func isUnwanted(op proto.OpCode, body []byte, wanted func(Glimpse) bool) bool {
	var g Glimpse
	switch op {
	case proto.OpSetData:
		g.Op = SetData
	case proto.OpSetACL:
		g.Op = SetACL
	case proto.OpDelete, proto.OpDeleteContainer:
		g.Op = Delete
	case proto.OpCreateContainer, proto.OpCreateTTL:
		g.Op = Create
	case proto.OpCreate, proto.OpCreate2:
		g.Op, g.Ephemeral = Create, len(body) < createTail || body[len(body)-createTail] != 0
	default:
		return false
	}
	c := jute.RawAliasDecoder(body)
	c.String(&g.Path)
	return c.Err() == nil && !wanted(g)
}
