// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"strings"
	"testing"
	"time"

	"paddock/internal/consensus/zab"
	"paddock/internal/test/consistency"
	"paddock/jute"
	"paddock/proto"
)

// The checks that no mutant reaches reject what is wrong, too. Each case starts with
// session 7, opened at 1:1, and its ephemeral /0, created at 1:2.
func TestSessionJudgeRejects(t *testing.T) {
	var (
		c *client
		s *server
	)
	commit := func(session int64, op proto.OpCode, body jute.Record) {
		txn := proto.Txn{Session: session, Zxid: proto.NewZxid(1, uint32(s.decided.depth+1)), Type: op, Body: body}
		s.applies(t, zab.Entry{Zxid: txn.Zxid, Data: txn.Append(nil)})
	}
	create := func(session int64, path string) {
		commit(session, proto.OpCreate, &proto.CreateTxn{Path: path, Data: []byte("1"), Ephemeral: true})
	}
	end := func() { commit(7, proto.OpCloseSession, &proto.CloseSessionTxn{}) }
	watch := func() { c.watches[0] = s.decided.state[0] }
	event := func() {
		c.take(consistency.Frame{Xid: proto.XidEvent, Zxid: s.decided.zxid, Body: jute.Marshal(&proto.WatcherEvent{Path: "/0"})}, s.decided)
	}
	answer := func(op proto.OpCode, code proto.Code) {
		c.take(consistency.Frame{Xid: c.ask(consistency.Op{Type: op}).xid, Zxid: s.decided.zxid, Err: code}, s.decided)
	}
	for _, row := range []struct {
		name string
		do   func()
		want string // in the failure; "" is none
	}{
		{"an event and then the change", func() { watch(); end(); event(); answer(proto.OpGetData, proto.ErrNoNode) }, ""},
		{"a lost event", func() { watch(); end(); answer(proto.OpSync, proto.OK) }, "before the event"},
		{"an event twice", func() { watch(); end(); event(); event() }, "no watch waits for"},
		{"a wrong read", func() { answer(proto.OpGetData, proto.ErrNoNode) }, "where /0 is"},
		{"a reply out of order", func() { c.ask(consistency.Op{}); answer(proto.OpSync, proto.OK) }, "before that to"},
		{"a write without a quorum", func() { c.readOnly = true; answer(proto.OpDelete, proto.OK) }, "read-only: true"},
		{"read-only unasked", func() { c.checkSession(&proto.ConnectResponse{TimeOut: 1, SessionID: 7, ReadOnly: true}) }, "does not accept"},
		{"an ephemeral znode without a session", func() { create(8, "/1") }, "does not exist"},
		{"a close without effect", func() { answer(proto.OpCloseSession, proto.OK) }, "still exists"},
		{"a false expiry", func() { answer(proto.OpDelete, proto.ErrSessionExpired) }, "no leader has ended it"},
		{"a resume after the end", func() {
			end()
			c.conn.known = s.decided
			c.checkSession(&proto.ConnectResponse{TimeOut: 1, SessionID: 7})
		}, "resumed after its end"},
		{"no reply", func() { c.ask(consistency.Op{}); c.r.now += time.Hour; c.checkAnswered() }, "has no reply"},
		{"a dirty read", func() {
			s.decided = s.decided.with(entry(proto.NewZxid(1, 3), 7, 1, "2"))
			answer(proto.OpSync, proto.OK)
			c.r.verdict()
		}, "1:3, which is not committed"},
	} {
		var r *run
		r, s, _ = bench()
		c = &client{r: r}
		c.session, c.conn = 7, &conn{client: c, v: &service{s: s, mode: leading}}
		commit(7, proto.OpCreateSession, &proto.CreateSessionTxn{})
		create(7, "/0")
		row.do()
		if (r.failed == nil) != (row.want == "") || r.failed != nil && !strings.Contains(r.failed.text, row.want) {
			t.Errorf("%s: %v, want %q", row.name, r.failed, row.want)
		}
	}
}
