// SPDX-License-Identifier: Apache-2.0

package proto

import "paddock/jute"

// ConnectRequest is the first frame of a client; no header precedes it.
type ConnectRequest struct {
	ProtocolVersion int32
	LastZxidSeen    int64
	TimeOut         int32 // ms
	SessionID       int64 // 0 asks for a new session
	Passwd          []byte
	ReadOnly        bool
	OldClient       bool // the readOnly byte was left out (clients before 3.4, go-zookeeper/zk)
}

// Fields implements [jute.Record].
func (r *ConnectRequest) Fields(c *jute.Coder) {
	c.Int(&r.ProtocolVersion)
	c.Long(&r.LastZxidSeen)
	c.Int(&r.TimeOut)
	c.Long(&r.SessionID)
	c.Buffer(&r.Passwd)
	readOnlyField(c, &r.ReadOnly, &r.OldClient)
}

// ConnectResponse is the first frame of a server. A TimeOut of 0 means that the
// session has expired.
type ConnectResponse struct {
	ProtocolVersion int32
	TimeOut         int32 // ms
	SessionID       int64
	Passwd          []byte
	ReadOnly        bool
	OldClient       bool // leave the readOnly byte out
}

// Fields implements [jute.Record].
func (r *ConnectResponse) Fields(c *jute.Coder) {
	c.Int(&r.ProtocolVersion)
	c.Int(&r.TimeOut)
	c.Long(&r.SessionID)
	c.Buffer(&r.Passwd)
	readOnlyField(c, &r.ReadOnly, &r.OldClient)
}

// readOnlyField encodes or decodes the last byte, which old peers omit.
func readOnlyField(c *jute.Coder, readOnly, missing *bool) {
	if c.Decoding() {
		*missing = c.Err() == nil && len(c.Rest()) == 0
	}
	if !*missing {
		c.Bool(readOnly)
	}
}

// RequestHeader precedes every request after the handshake.
type RequestHeader struct {
	Xid  int32
	Type OpCode
}

// Fields implements [jute.Record].
func (r *RequestHeader) Fields(c *jute.Coder) {
	c.Int(&r.Xid)
	c.Int((*int32)(&r.Type))
}

// ReplyHeader precedes every reply and every watch event: 16 bytes.
type ReplyHeader struct {
	Xid  int32
	Zxid Zxid
	Err  Code
}

// Fields implements [jute.Record].
func (r *ReplyHeader) Fields(c *jute.Coder) {
	c.Int(&r.Xid)
	c.Long((*int64)(&r.Zxid))
	c.Int((*int32)(&r.Err))
}

// WatcherEvent follows a ReplyHeader with xid -1.
type WatcherEvent struct {
	Type  EventType
	State int32
	Path  string
}

// Fields implements [jute.Record].
func (r *WatcherEvent) Fields(c *jute.Coder) {
	c.Int((*int32)(&r.Type))
	c.Int(&r.State)
	c.String(&r.Path)
}

// Auth is the request of auth. Servers ignore Type.
type Auth struct {
	Type   int32
	Scheme string
	Auth   []byte
}

// Fields implements [jute.Record].
func (r *Auth) Fields(c *jute.Coder) {
	c.Int(&r.Type)
	c.String(&r.Scheme)
	c.Buffer(&r.Auth)
}

// SASLToken is the request and the response of sasl.
type SASLToken struct{ Token []byte }

// Fields implements [jute.Record].
func (r *SASLToken) Fields(c *jute.Coder) { c.Buffer(&r.Token) }
