// SPDX-License-Identifier: Apache-2.0

package api

import (
	"cmp"
	"context"

	"paddock/internal/observe/audit"
	"paddock/proto"
	"paddock/zk"
)

// callKey is the key in a context of the Call for which its writes are made.
type callKey struct{}

// LogWrites returns a context whose writes are logged with the caller's login. Callers share
// sessions, so only the context of a request tells whose it is.
func (c *Call) LogWrites(ctx context.Context) context.Context {
	return context.WithValue(ctx, callKey{}, c)
}

// observe is the session's hook for calls. It logs the writes that a server has applied, or may have.
func (s *Session) observe(ctx context.Context, op proto.OpCode, path string) func(zk.CallInfo) {
	c, ok := ctx.Value(callKey{}).(*Call)
	if !ok || !isWrite(op) {
		return nil
	}
	path = cmp.Or(path, c.Subject)
	return func(info zk.CallInfo) {
		replyLost := info.Sent > 0 && info.Received == 0
		if info.Zxid != 0 || replyLost {
			c.logWrite(s, op, path, info.Zxid)
		}
	}
}

func isWrite(op proto.OpCode) bool {
	switch op {
	case proto.OpCreate, proto.OpCreate2, proto.OpCreateContainer, proto.OpCreateTTL,
		proto.OpSetData, proto.OpSetACL, proto.OpDelete, proto.OpMulti:
		return true
	}
	return false
}

// LogClose calls end, which closes a session of Pool.Open. That deletes ephemeral znodes, so it is logged as a write.
func (c *Call) LogClose(s *Session, end func()) {
	before := s.client.LastZxid()
	end()
	closed := s.client.LastZxid()
	if closed == before { // no server has answered
		closed = 0
	}
	c.logWrite(s, proto.OpCloseSession, "", closed)
}

func (c *Call) logWrite(s *Session, op proto.OpCode, path string, z proto.Zxid) {
	c.Writes.Record(c.Log, audit.Write{
		Caller: c.Caller, Ensemble: s.ensemble.Name, Request: c.Route, Op: op, Path: path, Session: s.client.SessionID(), Zxid: z,
	})
}
