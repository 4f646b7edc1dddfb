// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"fmt"
	"strconv"
	"time"

	"paddock/internal/test/consistency"
	"paddock/jute"
	"paddock/proto"
)

// request is one request of a client and its reply. Xids count through the whole run,
// so the xid of a transaction identifies its request.
type request struct {
	client        int
	conn          int64
	session       int64
	xid           int32
	op            consistency.Op
	synced, watch bool // of a read: it follows a sync; it sets a watch
	discovery     bool // it reads the server's features
	result        consistency.Result
	call, back    time.Duration
}

func (q *request) String() string {
	return fmt.Sprintf("request %d of session %v", q.xid, proto.SessionID(q.session))
}

// askSomething sends a random operation.
func (c *client) askSomething() {
	r := c.r
	if c.usesKeeper() && r.chance(0.7) && c.askKeeper() {
		return
	}
	op := consistency.Op{Node: r.rng.Intn(consistency.Nodes), Version: -1, Value: int32(len(r.requests) + 1)}
	if r.chance(0.3) {
		op.Version = int32(r.rng.Intn(4))
	}
	path, data := pathOf(op.Node), strconv.AppendInt(nil, int64(op.Value), 10)
	switch n := r.rng.Intn(11); n {
	case 0, 1:
		op.Type = proto.OpCreate
		create := proto.Create{Path: path, Data: data, ACL: consistency.OpenACL}
		if r.chance(0.5) {
			op.Session, create.Flags = proto.SessionID(c.session), proto.FlagEphemeral
		}
		c.ask(op, &create)
	case 2:
		op.Type = proto.OpDelete
		c.ask(op, &proto.PathVersion{Path: path, Version: op.Version})
	case 3, 4, 5:
		synced, watch := n < 5, r.chance(r.set.watches)
		if synced {
			c.ask(consistency.Op{Type: proto.OpSync}, &proto.Path{Path: path})
		}
		op.Type = proto.OpGetData
		q := c.ask(op, &proto.PathWatch{Path: path, Watch: watch})
		q.synced, q.watch = synced && !c.readOnly, watch
	default:
		op.Type = proto.OpSetData
		c.ask(op, &proto.SetData{Path: path, Data: data, Version: op.Version})
	}
}

func (c *client) ask(op consistency.Op, body ...jute.Record) *request {
	r := c.r
	q := &request{client: c.number, conn: c.conn.id, session: c.session, xid: int32(len(r.requests) + 1), op: op, result: consistency.Result{Unknown: true}, call: r.now}
	r.requests, c.open = append(r.requests, q), append(c.open, q)
	r.trace("asks", q.conn, q.session, int64(q.xid), int64(op.Type))
	c.order.Sent(q.xid)
	c.send(frame(append([]jute.Record{&proto.RequestHeader{Xid: q.xid, Type: op.Type}}, body...)...))
	return q
}

// receive takes whole frames. history is what the server had applied when it sent them.
func (c *client) receive(data []byte, history *moment) {
	c.r.hash.Write(data)
	for len(data) > 0 && c.conn != nil && c.r.failed == nil {
		end := 4 + be.Uint32(data)
		b := data[4:end]
		data = data[end:]
		if c.welcomed {
			c.take(consistency.Frame{Xid: int32(be.Uint32(b)), Zxid: proto.Zxid(be.Uint64(b[4:])), Err: proto.Code(be.Uint32(b[12:])), Body: b[16:]}, history)
		} else {
			var a proto.ConnectResponse
			c.decode(b, &a)
			c.welcome(&a, history)
		}
	}
}

func (c *client) decode(b []byte, into jute.Record) {
	if err := jute.Unmarshal(b, into); err != nil {
		c.fail("gets a %T that it cannot read: %v", into, err)
	}
}

// take judges a reply or an event, and records it.
func (c *client) take(f consistency.Frame, history *moment) {
	if f.Xid == proto.XidPing {
		return // it may overtake other replies
	}
	if err := c.order.Received(f); err != nil {
		c.fail("gets %v", err)
		return
	}
	shown := history.upTo(f.Zxid)
	if f.Xid == proto.XidEvent {
		c.event(f, shown)
		return
	}
	for i, was := range c.watches {
		if was.exists && was != shown.state[i] {
			c.fail("is shown %s before the event for %s", short(f.Zxid), pathOf(i))
		}
	}
	if !c.readOnly { // a server without a quorum may show what is never committed
		c.seen = c.order.Last
		c.r.shown = append(c.r.shown, shown)
	}
	q := c.open[0]
	c.open = c.open[1:]
	q.result, q.back = consistency.Result{Zxid: f.Zxid, Code: f.Err}, c.r.now
	c.r.trace("answer", q.session, int64(q.xid), int64(f.Zxid), int64(f.Err))
	c.reply(q, f, shown)
}

func (c *client) event(f consistency.Frame, shown *moment) {
	var e proto.WatcherEvent
	c.decode(f.Body, &e)
	n := nodeOf(e.Path)
	if was := c.watches[n]; !was.exists || was == shown.state[n] || was != shown.prev.state[n] {
		c.fail("gets an event for %s at %s that no watch waits for", e.Path, short(f.Zxid))
	}
	c.r.trace("watch-fired", c.conn.id)
	c.watches[n] = znode{}
}

func (c *client) reply(q *request, f consistency.Frame, shown *moment) {
	r := c.r
	switch t := q.op.Type; {
	case q.discovery:
		c.discovered(f)
	case t == proto.OpGetData:
		c.read(q, f, shown)
		c.keeper.Note(q.op, f)
	case t == proto.OpCloseSession:
		if f.Err == proto.OK && shown.has(q.session) {
			c.fail("has closed its session, which still exists at %s", short(f.Zxid))
		}
		r.trace("session-closed", q.session)
	case c.readOnly != (f.Err == proto.ErrNotReadOnly), t == proto.OpSync && !c.readOnly && f.Err != proto.OK,
		f.Err == proto.ErrEphemeralOnLocal && (!ephemeral(q.op) || !r.set.local || r.set.upgrades):
		c.fail("gets %q for %v (read-only: %v)", f.Err, t, c.readOnly)
	case f.Err == proto.ErrSessionExpired:
		c.checkExpired()
	case c.readOnly:
		r.trace("write-refused", q.session)
	case t != proto.OpSync && !refusal(f.Err):
		r.acknowledged++
		if t != proto.OpReconfig {
			c.record(q, f)
		}
	}
}

// record keeps what a reply says, for the verdict.
func (c *client) record(q *request, f consistency.Frame) {
	var err error
	if q.result, err = q.op.Result("", f); err != nil {
		c.fail("gets a reply to %v that it cannot read: %v", q.op.Type, err)
	}
	c.traceKeeper(q)
}

// read checks that a getData shows the znode as it was at the reply's zxid.
func (c *client) read(q *request, f consistency.Frame, shown *moment) {
	var got znode
	if f.Err == proto.OK {
		var a proto.DataStat
		c.decode(f.Body, &a)
		got = znodeOf(a.Data, a.Stat)
	}
	if want := shown.state[q.op.Node]; got != want || shown.zxid != f.Zxid || !got.exists && f.Err != proto.ErrNoNode {
		c.fail("reads %+v (%v) at %s, where %s is %+v (read-only: %v)", got, f.Err, short(f.Zxid), pathOf(q.op.Node), want, c.readOnly)
	}
	q.result.Value, q.result.Version, q.result.Owner = got.value, got.version, proto.SessionID(got.owner)
	if q.watch {
		c.watches[q.op.Node] = got
	}
}

func (c *client) fail(format string, args ...any) {
	c.r.fail("session %v at server %d %s", proto.SessionID(c.session), c.conn.v.s.id, fmt.Sprintf(format, args...))
}
