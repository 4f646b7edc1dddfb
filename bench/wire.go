// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/binary"
	"fmt"
	"time"
)

// The part of the client protocol that the loads need. A frame is a big-endian length
// of four bytes and that many bytes of records.
const (
	opCreate        = 1
	opDelete        = 2
	opExists        = 3
	opGetData       = 4
	opSetData       = 5
	opSetACL        = 7
	opGetChildren   = 8
	opPing          = 11
	opGetChildren2  = 12
	opCheck         = 13
	opMulti         = 14
	opMultiRead     = 22
	opSetWatches    = 101
	opGetEphemerals = 103
	opAddWatch      = 106
	opError         = -1
	opClose         = -11

	xidEvent = -1
	xidPing  = -2

	persistent          = 0
	ephemeral           = 1
	ephemeralSequential = 3

	anyVersion = -1

	replyHeaderSize = 16 // xid, zxid, error code
	multiHeaderSize = 9  // type, done, error code
	statSize        = 68
	maxFrame        = 2 << 20
)

// A code is the error code of a reply.
type code int32

const (
	errNoNode        code = -101
	errNoAuth        code = -102
	errNodeExists    code = -110
	errQuotaExceeded code = -125
)

func (c code) Error() string { return fmt.Sprintf("the server answered with error %d", int32(c)) }

// A session is the id and the password of one, as a handshake has them. A zero id asks
// for a new session, or refuses one.
type session struct {
	id       uint64
	password [16]byte
}

// parseSession reads the reply to a handshake.
func parseSession(frame []byte) session {
	if len(frame) < 36 {
		return session{}
	}
	return session{binary.BigEndian.Uint64(frame[8:]), [16]byte(frame[20:])}
}

func getInt(b []byte) int32    { return int32(binary.BigEndian.Uint32(b)) }
func getBytes(b []byte) []byte { return b[4 : 4+getInt(b)] }

// nextFrame splits the first frame off b, and reports whether b holds all of it.
func nextFrame(b []byte) (frame, rest []byte, ok bool) {
	if len(b) < 4 || uint32(len(b)-4) < uint32(getInt(b)) {
		return nil, b, false
	}
	frame = getBytes(b)
	return frame, b[4+len(frame):], true
}

// A buffer collects frames. Its methods append to it.
type buffer []byte

func (b buffer) int(v int32) buffer    { return binary.BigEndian.AppendUint32(b, uint32(v)) }
func (b buffer) long(v uint64) buffer  { return binary.BigEndian.AppendUint64(b, v) }
func (b buffer) bytes(s []byte) buffer { return append(b.int(int32(len(s))), s...) }
func (b buffer) zeros(n int) buffer    { return append(b, make([]byte, n)...) }

func (b buffer) bool(v bool) buffer {
	if v {
		return append(b, 1)
	}
	return append(b, 0)
}

// begin starts a frame.
func (b buffer) begin() buffer { return b.int(0) }

// end fills in the length of the frame that was begun at offset at.
func (b buffer) end(at int) buffer {
	binary.BigEndian.PutUint32(b[at:], uint32(len(b)-at-4))
	return b
}

func (b buffer) request(xid, op int32) buffer { return b.begin().int(xid).int(op) }

func (b buffer) handshake(timeout time.Duration, s session) buffer {
	return b.begin().int(0).long(0).int(int32(timeout.Milliseconds())).long(s.id).bytes(s.password[:]).bool(false).end(len(b))
}

// bare appends a request without a body.
func (b buffer) bare(xid, op int32) buffer { return b.request(xid, op).end(len(b)) }

// read appends an exists, a getData or a getChildren2.
func (b buffer) read(xid, op int32, path []byte, watch bool) buffer {
	return b.request(xid, op).bytes(path).bool(watch).end(len(b))
}

func (b buffer) set(xid int32, path, data []byte) buffer {
	return b.request(xid, opSetData).bytes(path).bytes(data).int(anyVersion).end(len(b))
}

var openACL = buffer{}.int(1).int(31).bytes([]byte("world")).bytes([]byte("anyone"))

// ownerACL gives all permissions to the identities of the connection that sets it.
var ownerACL = buffer{}.int(1).int(31).bytes([]byte("auth")).bytes(nil)

func (b buffer) setACL(xid int32, path []byte, acl buffer) buffer {
	return append(b.request(xid, opSetACL).bytes(path), acl...).int(anyVersion).end(len(b))
}

func (b buffer) create(xid int32, path, data []byte, flags int32) buffer {
	return b.request(xid, opCreate).znode(path, data, flags).end(len(b))
}

// znode appends the body of a create.
func (b buffer) znode(path, data []byte, flags int32) buffer {
	return append(b.bytes(path).bytes(data), openACL...).int(flags)
}

func (b buffer) delete(xid int32, path []byte) buffer {
	return b.request(xid, opDelete).bytes(path).int(anyVersion).end(len(b))
}

func (b buffer) multiPart(op int32) buffer { return b.int(op).bool(false).int(-1) }
func (b buffer) multiEnd() buffer          { return b.int(-1).bool(true).int(-1) }

// multiError returns the error of a multi, which is in the results of its steps and not in the header.
func multiError(body []byte) code {
	for ; len(body) > multiHeaderSize && getInt(body) == opError; body = body[multiHeaderSize+4:] {
		if err := code(getInt(body[multiHeaderSize:])); err != 0 {
			return err
		}
	}
	return 0
}
