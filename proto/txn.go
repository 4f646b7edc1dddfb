// SPDX-License-Identifier: Apache-2.0

package proto

import (
	"encoding/binary"
	"errors"
	"fmt"

	"paddock/jute"
)

// A Txn is a transaction: the outcome of a write, which servers propose, log and
// apply. It is encoded as a 32-byte header, the body and an optional 12-byte
// digest (docs/protocol/storage-format.md#transactions).
type Txn struct {
	Session int64
	Cxid    int32 // the client's xid
	Zxid    Zxid
	Time    int64 // ms since 1970, the leader's clock
	Type    OpCode
	Body    jute.Record // nil for a closeSession without a path list
	Digest  TxnDigest
}

// TxnDigest is the digest of the whole tree after a transaction. Version 0
// means that there is none.
type TxnDigest struct {
	Version int32
	Tree    uint64
}

// DigestVersion is the only digest algorithm of 3.9.
const DigestVersion int32 = 2

// CreateTxn is the body of create and create2. ParentCversion is the parent's
// stored cversion after the create. In old logs it is -1, which means to add 1.
type CreateTxn struct {
	Path           string
	Data           []byte
	ACL            []ACL
	Ephemeral      bool
	ParentCversion int32
}

// Fields implements [jute.Record].
func (t *CreateTxn) Fields(c *jute.Coder) {
	c.String(&t.Path)
	c.Buffer(&t.Data)
	ACLs(c, &t.ACL)
	c.Bool(&t.Ephemeral)
	c.Int(&t.ParentCversion)
}

// createTxnV0 is CreateTxn as servers before 3.4 wrote it.
type createTxnV0 struct{ *CreateTxn }

func (t createTxnV0) Fields(c *jute.Coder) {
	c.String(&t.Path)
	c.Buffer(&t.Data)
	ACLs(c, &t.ACL)
	c.Bool(&t.Ephemeral)
	t.ParentCversion = -1
}

// CreateContainerTxn is the body of createContainer.
type CreateContainerTxn struct {
	Path           string
	Data           []byte
	ACL            []ACL
	ParentCversion int32
}

// Fields implements [jute.Record].
func (t *CreateContainerTxn) Fields(c *jute.Coder) {
	c.String(&t.Path)
	c.Buffer(&t.Data)
	ACLs(c, &t.ACL)
	c.Int(&t.ParentCversion)
}

// CreateTTLTxn is the body of createTTL.
type CreateTTLTxn struct {
	Path           string
	Data           []byte
	ACL            []ACL
	ParentCversion int32
	TTL            int64 // ms
}

// Fields implements [jute.Record].
func (t *CreateTTLTxn) Fields(c *jute.Coder) {
	c.String(&t.Path)
	c.Buffer(&t.Data)
	ACLs(c, &t.ACL)
	c.Int(&t.ParentCversion)
	c.Long(&t.TTL)
}

// DeleteTxn is the body of delete and deleteContainer.
type DeleteTxn struct{ Path string }

// Fields implements [jute.Record].
func (t *DeleteTxn) Fields(c *jute.Coder) { c.String(&t.Path) }

// SetDataTxn is the body of setData and reconfig. Version is the new version.
type SetDataTxn struct {
	Path    string
	Data    []byte
	Version int32
}

// Fields implements [jute.Record].
func (t *SetDataTxn) Fields(c *jute.Coder) {
	c.String(&t.Path)
	c.Buffer(&t.Data)
	c.Int(&t.Version)
}

// SetACLTxn is the body of setACL. Version is the new aversion.
type SetACLTxn struct {
	Path    string
	ACL     []ACL
	Version int32
}

// Fields implements [jute.Record].
func (t *SetACLTxn) Fields(c *jute.Coder) {
	c.String(&t.Path)
	ACLs(c, &t.ACL)
	c.Int(&t.Version)
}

// CheckTxn is the body of a check inside a multi. It changes nothing.
type CheckTxn struct {
	Path    string
	Version int32
}

// Fields implements [jute.Record].
func (t *CheckTxn) Fields(c *jute.Coder) {
	c.String(&t.Path)
	c.Int(&t.Version)
}

// ErrorTxn is the body of the transaction for a failed write.
type ErrorTxn struct{ Err Code }

// Fields implements [jute.Record].
func (t *ErrorTxn) Fields(c *jute.Coder) { c.Int((*int32)(&t.Err)) }

// CreateSessionTxn is the body of createSession.
type CreateSessionTxn struct{ TimeOut int32 }

// Fields implements [jute.Record].
func (t *CreateSessionTxn) Fields(c *jute.Coder) { c.Int(&t.TimeOut) }

// CloseSessionTxn is the body of closeSession. It lists the ephemeral znodes to
// delete.
type CloseSessionTxn struct{ Paths []string }

// Fields implements [jute.Record].
func (t *CloseSessionTxn) Fields(c *jute.Coder) { c.Strings(&t.Paths) }

// SubTxn is one operation of a multi.
type SubTxn struct {
	Type OpCode
	Body jute.Record
}

// MultiTxn is the body of multi. Its operations share one header. A failed multi
// contains an operation of type OpError and changes nothing.
type MultiTxn struct{ Ops []SubTxn }

// Failed reports whether the multi failed.
func (t *MultiTxn) Failed() bool {
	for i := range t.Ops {
		if t.Ops[i].Type == OpError {
			return true
		}
	}
	return false
}

// Fields implements [jute.Record].
func (t *MultiTxn) Fields(c *jute.Coder) {
	jute.Vector(c, &t.Ops, 8, func(c *jute.Coder, s *SubTxn) {
		c.Int((*int32)(&s.Type))
		if c.Decoding() {
			if s.Body = newTxnBody(s.Type); s.Body == nil || s.Type == OpMulti || s.Type == OpCreateSession || s.Type == OpCloseSession {
				c.Fail(fmt.Errorf("multi holds a transaction of type %d", int32(s.Type)))
				return
			}
		}
		c.Nested(s.Body)
	})
}

func newTxnBody(op OpCode) jute.Record {
	switch op {
	case OpCreateSession:
		return new(CreateSessionTxn)
	case OpCloseSession:
		return new(CloseSessionTxn)
	case OpError:
		return new(ErrorTxn)
	case OpCreate, OpCreate2:
		return new(CreateTxn)
	case OpCreateContainer:
		return new(CreateContainerTxn)
	case OpCreateTTL:
		return new(CreateTTLTxn)
	case OpDelete, OpDeleteContainer:
		return new(DeleteTxn)
	case OpSetData, OpReconfig:
		return new(SetDataTxn)
	case OpSetACL:
		return new(SetACLTxn)
	case OpCheck:
		return new(CheckTxn)
	case OpMulti:
		return new(MultiTxn)
	}
	return nil
}

// Append appends the encoding of t to b and returns the extended slice.
func (t *Txn) Append(b []byte) []byte {
	c := jute.Encoder(b)
	t.Encode(&c)
	return c.Bytes()
}

// Encode writes t to the encoder c. Reusing c avoids an allocation.
func (t *Txn) Encode(c *jute.Coder) {
	t.header(c)
	if t.Body != nil {
		t.Body.Fields(c)
	}
	if t.Digest.Version != 0 {
		c.Int(&t.Digest.Version)
		tree := int64(t.Digest.Tree)
		c.Long(&tree)
	}
}

func (t *Txn) header(c *jute.Coder) {
	c.Long(&t.Session)
	c.Int(&t.Cxid)
	c.Long((*int64)(&t.Zxid))
	c.Long(&t.Time)
	c.Int((*int32)(&t.Type))
}

// ErrTxnType means that a transaction has an unknown type.
var ErrTxnType = errors.New("unknown transaction type")

const digestSize = 12

// DecodeTxn decodes a transaction in any format of releases 3.4 to 3.9. Byte
// slices in the result share b's memory.
func DecodeTxn(b []byte) (Txn, error) { return decodeTxn(b, jute.RawDecoder) }

// AliasTxn is like [DecodeTxn], but strings share b's memory too. The caller must
// not modify b while the result is in use.
func AliasTxn(b []byte) (Txn, error) { return decodeTxn(b, jute.RawAliasDecoder) }

func decodeTxn(b []byte, decoder func([]byte) jute.Coder) (Txn, error) {
	var t Txn
	c := decoder(b)
	t.header(&c)
	if c.Err() != nil {
		return t, fmt.Errorf("transaction header: %w", c.Err())
	}
	body := newTxnBody(t.Type)
	if body == nil || t.Type == OpCheck {
		return t, fmt.Errorf("%w %d", ErrTxnType, int32(t.Type))
	}
	rest := c.Rest()
	if t.Type == OpCloseSession && (len(rest) == 0 || isDigest(rest)) {
		// Written without a path list: by 3.5, or with closeSessionTxn.enabled=false.
		t.digest(rest)
		return t, nil
	}
	d := decodeBody(body, decoder(rest))
	if d.Err() != nil && t.Type == OpCreate {
		d = decodeBody(createTxnV0{body.(*CreateTxn)}, decoder(rest))
	}
	if d.Err() != nil {
		return t, fmt.Errorf("%s transaction: %w", t.Type, d.Err())
	}
	t.Body = body
	t.digest(d.Rest())
	return t, nil
}

// decodeBody decodes body with d, and returns the decoder's final state.
func decodeBody(body jute.Record, d jute.Coder) jute.Coder {
	// A call through the interface moves the decoder to the heap, so the most common type gets a direct call.
	if set, ok := body.(*SetDataTxn); ok {
		set.Fields(&d)
		return d
	}
	onHeap := d
	body.Fields(&onHeap)
	return onHeap
}

// isDigest reports whether b is a digest and nothing else. A list of one path
// of four bytes has the same length, but begins with the count 1.
func isDigest(b []byte) bool {
	return len(b) == digestSize && int32(binary.BigEndian.Uint32(b)) == DigestVersion
}

// digest reads the digest, if b holds one.
func (t *Txn) digest(b []byte) {
	if len(b) < digestSize {
		return
	}
	c := jute.RawDecoder(b)
	c.Int(&t.Digest.Version)
	var tree int64
	c.Long(&tree)
	t.Digest.Tree = uint64(tree)
}
