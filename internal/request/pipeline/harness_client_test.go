// SPDX-License-Identifier: Apache-2.0

package pipeline_test

import (
	"cmp"
	"encoding/binary"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/request/pipeline"
	"paddock/jute"
	"paddock/proto"
)

// client is one connection: the pipeline's Link, and what was sent and received.
type client struct {
	server   *server
	conn     *pipeline.Client
	reader   *pipeline.Reader
	xid      int32 // of the last request
	requests map[int32]request
	closed   bool

	// Filled by receive.
	hello    *proto.ConnectResponse // nil until the handshake is answered
	received []reply                // replies and events, in order
	replies  map[int32]reply

	gaveUp       atomic.Bool // the client has closed its socket, and the server has not read that yet
	disconnected atomic.Bool // by the server

	mu     sync.Mutex
	unread []byte
}

type reply struct {
	xid  int32
	zxid proto.Zxid
	code proto.Code
	body []byte
}

func (s *server) newClient() *client {
	c := &client{server: s, reader: s.p.NewReader(nil), requests: map[int32]request{}, replies: map[int32]reply{}}
	c.conn = s.p.NewClient(c, "127.0.0.1:1", "127.0.0.1")
	return c
}

// connect sends a handshake over a new connection.
func (s *server) connect(q proto.ConnectRequest) *client {
	c := s.newClient()
	c.handshake(q)
	return c
}

// openSession connects and settles the ensemble.
func (s *server) openSession() *client {
	s.e.t.Helper()
	c := s.connect(proto.ConnectRequest{})
	if s.e.settle(); !c.established() {
		s.e.t.Fatalf("server %d has not opened a session", s.id)
	}
	return c
}

func (c *client) handshake(q proto.ConnectRequest) {
	q.TimeOut = cmp.Or(q.TimeOut, 30000)
	if ok, why := c.server.p.Connect(c.conn, jute.Marshal(&q)); !ok {
		c.Hangup(why)
	}
}

// established reports whether the server has accepted the handshake.
func (c *client) established() bool {
	select {
	case <-c.conn.Ready():
		c.receive()
		return c.session() != 0
	default:
		return false
	}
}

// session returns the id that the client has received, or 0.
func (c *client) session() int64 {
	if c.hello == nil {
		return 0
	}
	return c.hello.SessionID
}

// close ends the connection, as its reader does at the end of the stream.
func (c *client) close() {
	if !c.closed {
		c.closed = true
		c.server.p.Detach(c.conn)
	}
}

func (c *client) Flush() {
	for {
		b := c.conn.Out().Take()
		if b == nil {
			return
		}
		c.mu.Lock()
		c.unread = append(c.unread, b.Bytes...)
		c.mu.Unlock()
		if !c.conn.Out().Put(b) {
			return
		}
	}
}

func (c *client) Hangup(string)   { c.Flush(); c.disconnected.Store(true) }
func (c *client) Last(why string) { c.Hangup(why) }
func (c *client) Alive() bool     { return !c.gaveUp.Load() }

func (c *client) Silence(time.Duration) time.Duration { return 0 }
func (c *client) ReadAhead() pipeline.Backlog         { return pipeline.Backlog{Whole: true} }
func (c *client) Socket() pipeline.SocketState        { return pipeline.SocketState{} }
func (c *client) Reset(why string)                    { c.Hangup(why) }

// serve hands the server requests in one packet. Its writes are not proposed yet.
func (c *client) serve(list ...request) {
	var packet []byte
	for _, q := range list {
		header := proto.RequestHeader{Type: q.op}
		switch q.op {
		case proto.OpPing:
			header.Xid = proto.XidPing
		case proto.OpAuth:
			header.Xid = proto.XidAuth
		default:
			c.xid++
			header.Xid = c.xid
		}
		c.requests[header.Xid] = q
		frame := append(jute.Marshal(&header), q.body...)
		packet = append(binary.BigEndian.AppendUint32(packet, uint32(len(frame))), frame...)
	}
	c.reader.Serve(c.conn, packet)
}

// send sends requests in one packet, and returns the last xid.
func (c *client) send(list ...request) int32 {
	c.serve(list...)
	c.reader.SubmitWrites()
	c.Flush()
	return c.xid
}

// receive decodes what the server has sent.
func (c *client) receive() {
	c.Flush()
	c.mu.Lock()
	defer c.mu.Unlock()
	e, be := c.server.e, binary.BigEndian
	for len(c.unread) > 0 {
		size := be.Uint32(take(&c.unread, 4))
		frame := slices.Clone(take(&c.unread, int(size)))
		if c.hello == nil {
			c.hello = new(proto.ConnectResponse)
			e.must(jute.Unmarshal(frame, c.hello))
			continue
		}
		r := reply{int32(be.Uint32(frame)), proto.Zxid(be.Uint64(frame[4:])), proto.Code(be.Uint32(frame[12:])), frame[16:]}
		if _, twice := c.replies[r.xid]; twice && r.xid >= 0 {
			e.t.Errorf("xid %d is answered twice", r.xid)
		}
		c.received, c.replies[r.xid] = append(c.received, r), r
	}
}

// replyTo returns the reply to a request, if it has arrived.
func (c *client) replyTo(xid int32) (reply, bool) {
	c.receive()
	r, ok := c.replies[xid]
	return r, ok
}
