// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"bytes"
	"slices"
	"time"

	"paddock/internal/request/pipeline"
	"paddock/jute"
	"paddock/proto"
)

// conn is a connection to the client port, and the pipeline.Link of its server. Each
// direction delivers in order. The server's kernel receives while the process is
// paused.
type conn struct {
	id       int64
	client   *client
	v        *service
	hello    proto.ConnectRequest
	known    *moment       // what the server had applied when the client dialed
	up, down time.Duration // arrival of the last bytes at the server, and at the client

	// The server's end.
	pc               *pipeline.Client // nil until the handshake is read
	in               [][]byte         // frames that have arrived
	eof              bool             // the client's close has arrived
	reading, writing bool             // a turn is scheduled
	ready            bool             // the handshake is answered
	hungUp, closed   bool
	abandoned        bool // eof was set when the server last took up the handshake
}

// queuedMax is how many requests of a connection may wait in the pipeline. With more,
// Serve could block, and the run has only one goroutine.
const queuedMax = 32

func frame(records ...jute.Record) []byte {
	b := make([]byte, 4, 64)
	for _, r := range records {
		b = jute.Append(b, r)
	}
	be.PutUint32(b, uint32(len(b)-4))
	return b
}

// toServer sends a frame. nil closes the client's end.
func (c *conn) toServer(frame []byte) {
	r := c.client.r
	c.up = max(c.up, r.now+r.delay())
	r.at(c.up, func() {
		if frame == nil {
			c.eof = true
		} else {
			c.in = append(c.in, frame)
		}
		c.wake()
	})
}

// toClient runs arrive after a delay, unless the client has left by then.
func (c *conn) toClient(arrive func()) {
	r := c.client.r
	c.down = max(c.down, r.now+r.delay())
	r.at(c.down, func() {
		if c.client.conn == c {
			arrive()
		}
	})
}

func (c *conn) wake() {
	if !c.reading && (c.eof || len(c.in) > 0) {
		c.reading = true
		c.v.soon(c.read)
	}
}

// read is a turn of the connection's reader. Like internal/request/conn, it reads nothing
// while the handshake waits.
func (c *conn) read() {
	c.reading = false
	switch {
	case c.hungUp:
	case c.pc == nil:
		c.handshake()
	case !c.ready:
	case len(c.in) > 0:
		c.serve()
	case c.eof:
		c.Hangup("")
	}
}

func (c *conn) handshake() {
	v := c.v
	v.s.r.trace("handshake", v.s.id, c.id, c.hello.SessionID)
	c.pc, c.abandoned = v.pipe.NewClient(c, "client", "127.0.0.1"), c.eof
	v.newest[c.hello.SessionID] = c
	v.noteSign(c.hello.SessionID) // the connection may end before the next check
	first := c.in[0]
	c.in = c.in[1:]
	if ok, why := v.pipe.Connect(c.pc, first[4:]); !ok {
		c.Hangup(why)
	}
	c.poll()
}

// poll notices that the pipeline has answered the handshake.
func (c *conn) poll() {
	if c.pc == nil || c.ready {
		return
	}
	select {
	case <-c.pc.Ready():
		c.ready = true
		c.checkWelcome()
		c.Flush()
		c.wake()
	default:
	}
}

// resuming reports whether a handshake for an existing session waits in the pipeline.
func (c *conn) resuming() bool { return c.pc != nil && !c.ready && !c.hungUp && c.hello.SessionID != 0 }

func (c *conn) serve() {
	v := c.v
	n := min(len(c.in), queuedMax-c.pc.Waiting())
	if n <= 0 {
		return // the next reply or frame wakes the reader
	}
	v.s.r.trace("serves", v.s.id, c.id, int64(n))
	v.hear(c.pc.Session().ID())
	frames := slices.Concat(c.in[:n]...)
	pings := slices.ContainsFunc(c.in[:n], func(f []byte) bool { return int32(be.Uint32(f[4:])) == proto.XidPing })
	c.in = c.in[n:]
	v.reader.Serve(c.pc, frames)
	c.checkLease(pings)
	c.checkReplaced()
	clear(frames) // a real reader uses its buffer again
	v.reader.SubmitWrites()
	c.Flush()
}

// write is a turn of the connection's writer.
func (c *conn) write() {
	if c.pc == nil || c.closed {
		return
	}
	out, history := c.pc.Out(), c.v.applied
	for b := out.Take(); b != nil; b = out.Take() {
		data := bytes.Clone(b.Bytes)
		out.Put(b)
		c.toClient(func() { c.client.receive(data, history) })
	}
}

func (c *conn) Flush() {
	if c.writing {
		return
	}
	c.writing = true
	c.v.soon(func() {
		c.writing = false
		c.write()
		if c.hungUp {
			c.close()
		} else {
			c.wake()
		}
	})
}

func (c *conn) Hangup(why string) {
	c.Last(why)
	c.Flush()
}

func (c *conn) Last(why string) {
	if !c.hungUp {
		c.hungUp = true
		c.client.r.trace("hangs up: "+why, c.v.s.id, c.id)
	}
}

func (c *conn) Alive() bool { return !c.eof }

func (c *conn) Silence(time.Duration) time.Duration { return 0 }
func (c *conn) ReadAhead() pipeline.Backlog         { return pipeline.Backlog{Whole: true} }
func (c *conn) Socket() pipeline.SocketState        { return pipeline.SocketState{} }
func (c *conn) Reset(why string)                    { c.Hangup(why) }

// close ends the server's side. The pipeline learns of it when the reader has ended.
func (c *conn) close() {
	if c.closed {
		return
	}
	c.closed = true
	c.toClient(c.client.disconnect)
	v := c.v
	v.later(v.s.r.delay(), func() {
		v.conns = slices.DeleteFunc(v.conns, func(o *conn) bool { return o == c })
		v.pipe.Detach(c.pc)
	})
}
