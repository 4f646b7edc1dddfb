// SPDX-License-Identifier: Apache-2.0

//go:build unix

package differ

import (
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"paddock/jute"
	"paddock/proto"
)

// slots is the maximum number of open connections.
const slots = 3

// A step runs on both servers. The next step waits for all of its replies and events.
type step struct {
	slot    int
	open    *opening  // connect, replacing the slot's connection
	hangUp  bool      // close the socket without closeSession
	restart bool      // kill the server and start it again
	reqs    []request // sent in one write
	login   *login

	transport int // of a connection that the step opens
}

// An opening is a ConnectRequest.
type opening struct {
	session   int // the slot whose last session to resume, or -1 for a new session
	wrong     bool
	timeout   int32
	lastZxid  int64
	oldClient bool
}

type request struct {
	xid  int32
	op   proto.OpCode
	body []byte
}

// A player is one server as the clients of a sequence see it.
type player struct {
	addr     string
	clients  map[int]*tls.Config
	conns    [slots]*conn
	last     [slots]session // of each slot
	sessions map[int64]int  // numbers the session ids in order of creation
	manyIDs  bool           // a connection has authenticated more than once
}

type session struct {
	id     int64
	passwd []byte
}

type conn struct {
	net.Conn
	buf []byte
	id  int64
}

const patience = time.Minute

// frame returns the next frame without its length, or nil at the end of the connection.
func (c *conn) frame() ([]byte, error) {
	for {
		if len(c.buf) >= 4 {
			if n := int(binary.BigEndian.Uint32(c.buf)) + 4; len(c.buf) >= n {
				f := c.buf[4:n:n]
				c.buf = c.buf[n:]
				return f, nil
			}
		}
		chunk := make([]byte, 64<<10)
		c.SetReadDeadline(time.Now().Add(patience))
		n, err := c.Read(chunk)
		c.buf = append(c.buf, chunk[:n]...)
		if err != nil && n == 0 {
			if e, ok := err.(net.Error); ok && e.Timeout() {
				return nil, err
			}
			return nil, io.EOF
		}
	}
}

// play runs a step and returns its results as lines of text.
func (p *player) play(s step) []string {
	var out []string
	say := func(slot int, format string, args ...any) {
		out = append(out, fmt.Sprintf("%d: ", slot)+fmt.Sprintf(format, args...))
	}
	switch {
	case s.open != nil:
		p.drop(s.slot)
		p.connect(s.slot, s.transport, *s.open, say)
	case s.hangUp:
		p.drop(s.slot)
	default:
		if p.conns[s.slot] == nil {
			p.connect(s.slot, s.transport, opening{session: -1, timeout: 1 << 30}, say)
		}
		if c := p.conns[s.slot]; c != nil && s.login != nil {
			p.logIn(s.slot, c, *s.login, say)
		} else if c != nil {
			p.exchange(s.slot, c, s.reqs, say)
		}
	}
	p.settle(say)
	return out
}

func (p *player) drop(slot int) {
	if c := p.conns[slot]; c != nil {
		c.Close()
		p.conns[slot] = nil
	}
}

type sayer = func(slot int, format string, args ...any)

func (p *player) connect(slot, transport int, o opening, say sayer) {
	nc, err := net.DialTimeout("tcp", p.addr, patience)
	if err != nil {
		say(slot, "does not connect")
		return
	}
	if config := p.clients[transport]; config != nil {
		nc.SetDeadline(time.Now().Add(patience))
		nc = tls.Client(nc, config)
	}
	c := &conn{Conn: nc}
	r := proto.ConnectRequest{LastZxidSeen: o.lastZxid, TimeOut: o.timeout, Passwd: make([]byte, 16), OldClient: o.oldClient}
	if o.session >= 0 {
		r.SessionID, r.Passwd = p.last[o.session].id, append([]byte(nil), p.last[o.session].passwd...)
		live := false
		for _, other := range p.conns {
			live = live || other != nil && other.id == r.SessionID
		}
		if o.wrong && !live && len(r.Passwd) > 0 { // Apache's server would disconnect a live session
			r.Passwd[3] ^= 1
		}
	}
	send(c, jute.Marshal(&r))
	f, err := c.frame()
	if err != nil {
		say(slot, "refused: %v", err)
		c.Close()
		return
	}
	var a proto.ConnectResponse
	if err := jute.Unmarshal(f, &a); err != nil {
		say(slot, "connected: %x", f)
		c.Close()
		return
	}
	if a.SessionID != 0 && o.session >= 0 {
		// The session has left its other connection.
		for i, other := range p.conns {
			if other != nil && other.id == a.SessionID {
				for {
					f, err := other.frame()
					if err != nil {
						say(i, "left by its session: %v", err)
						break
					}
					say(i, "%s", p.event(f))
				}
				p.drop(i)
			}
		}
	}
	say(slot, "session %d, timeout %d, passwd %d, %d bytes", p.number(a.SessionID), a.TimeOut, len(a.Passwd), len(f))
	if a.SessionID == 0 {
		_, err := c.frame()
		say(slot, "then %v", err)
		c.Close()
		return
	}
	c.id = a.SessionID
	p.conns[slot], p.last[slot] = c, session{a.SessionID, a.Passwd}
}

// number names a session id in a way that is the same for both servers.
func (p *player) number(id int64) int {
	if id == 0 {
		return 0
	}
	if _, ok := p.sessions[id]; !ok {
		p.sessions[id] = len(p.sessions) + 1
	}
	return p.sessions[id]
}

func send(c *conn, payloads ...[]byte) {
	var b []byte
	for _, p := range payloads {
		b = binary.BigEndian.AppendUint32(b, uint32(len(p)))
		b = append(b, p...)
	}
	c.SetWriteDeadline(time.Now().Add(patience))
	c.Write(b) // the next read reports any failure
}

func (r request) payload() []byte {
	return append(jute.Marshal(&proto.RequestHeader{Xid: r.xid, Type: r.op}), r.body...)
}

// exchange sends the requests and reads a reply to each, and the events before the last.
func (p *player) exchange(slot int, c *conn, reqs []request, say sayer) {
	var frames [][]byte
	for _, r := range reqs {
		frames = append(frames, r.payload())
		p.manyIDs = p.manyIDs || r.op == proto.OpAuth
	}
	send(c, frames...)
	got, err := c.replies(len(reqs))
	for _, f := range got {
		if !isEvent(f) {
			say(slot, "%s", p.reply(reqs[0], f))
			reqs = reqs[1:]
		} else {
			say(slot, "%s", p.event(f))
		}
	}
	if err != nil {
		say(slot, "no reply: %v", err)
		p.drop(slot)
	} else if len(got) > 0 && endsConnection(got[len(got)-1]) {
		// No ping here: Apache's server sometimes answers one before it closes the connection.
		f, err := c.frame()
		say(slot, "then %x, %v", f, err)
		p.drop(slot)
	}
}

// endsConnection reports whether f is the reply to an unknown operation.
func endsConnection(f []byte) bool {
	var h proto.ReplyHeader
	return jute.Unmarshal(f, &h) == nil && h.Err == proto.ErrUnimplemented && h.Zxid == -1
}

// replies returns the next n replies and the events before the last.
func (c *conn) replies(n int) (frames [][]byte, err error) {
	for n > 0 {
		f, err := c.frame()
		if err != nil {
			return frames, err
		}
		if frames = append(frames, f); !isEvent(f) {
			n--
		}
	}
	return frames, nil
}

var ping = request{xid: -2, op: proto.OpPing}

// settle pings every connection and collects the events that arrive before the reply.
func (p *player) settle(say sayer) {
	for _, c := range p.conns {
		if c != nil {
			send(c, ping.payload())
		}
	}
	for i, c := range p.conns {
		for c != nil {
			f, err := c.frame()
			if err != nil {
				say(i, "ended: %v", err)
				p.drop(i)
				break
			}
			if !isEvent(f) {
				say(i, "ping %x", f)
				break
			}
			say(i, "%s", p.event(f))
		}
	}
}

func (p *player) hangUp() {
	for i := range p.conns {
		p.drop(i)
	}
}

// String describes the step in enough detail to repeat it in a test.
func (s step) String() string {
	switch transport := s.transport; {
	case transport != 0:
		s.transport = 0
		return fmt.Sprintf("%s (transport %d)", s.String(), transport)
	case s.login != nil:
		return fmt.Sprintf("%d: log in %+v", s.slot, *s.login)
	case s.open != nil:
		return fmt.Sprintf("%d: connect %+v", s.slot, *s.open)
	case s.hangUp:
		return fmt.Sprintf("%d: hang up", s.slot)
	case s.restart:
		return "restart"
	}
	var out []string
	for _, r := range s.reqs {
		out = append(out, fmt.Sprintf("%d: xid %d %v %q", s.slot, r.xid, r.op, r.body))
	}
	return strings.Join(out, "\n   ")
}
