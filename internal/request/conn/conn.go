// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"cmp"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/request/pipeline"
	"paddock/internal/request/reply"
	"paddock/internal/security/acl"
	"paddock/internal/sys/sock"
)

// conn is one client's connection. It implements pipeline.Link.
//
// A connection is open, then closing (input is dropped, queued replies are still
// written), then shut (the outgoing stream has ended). Any goroutine may write:
// the client's reply queue hands its bytes to one at a time.
type conn struct {
	tcp       stream    // for deadlines and state; bytes go through transport
	transport transport // replaced under mu by the TLS handshake, before any reply
	secured   *secured  // the transport if it is TLS, or nil
	client    *pipeline.Client
	memory    *pipeline.Memory
	in        input       // owned by the reader
	counted   int64       // likewise; see countMemory
	probing   atomic.Bool // Silence has switched keepalive on

	mu       sync.Mutex // held to change the state, and the deadlines with it
	why      string     // the first reason for closing that is worth a log line
	closing  atomic.Bool
	shut     chan struct{} // closed when the connection is shut
	nClosing *atomic.Int64 // the port's count of connections that are past open

	closeTimeout time.Duration // see Options.CloseTimeout
}

// defaultCloseTimeout is the usual Options.CloseTimeout.
const defaultCloseTimeout = 3 * time.Second

func newConn(tcp stream, opt *Options, nClosing *atomic.Int64) *conn {
	c := &conn{tcp: tcp, in: input{limit: opt.MaxFrame}, shut: make(chan struct{}), nClosing: nClosing}
	c.closeTimeout = cmp.Or(opt.CloseTimeout, defaultCloseTimeout)
	c.memory = opt.Pipeline.Memory()
	peer := tcp.RemoteAddr()
	c.client = opt.Pipeline.NewClient(c, peer.String(), acl.PeerIP(peer))
	c.in.tight = c.client.InputIsTight
	// A client that reads its replies is alive, though its pings may go unread.
	c.transport = newTransport(tcp, c.client.RecordProgress)
	if tcp, ok := tcp.(*net.TCPConn); ok && opt.KeepAlive {
		tcp.SetKeepAlive(true)
	}
	return c
}

// Flush writes the queued replies without blocking. A new goroutine writes what
// the transport does not accept at once.
func (c *conn) Flush() {
	out := c.client.Out()
	for more := true; more; {
		b := out.Take()
		if b == nil {
			break
		}
		rest, done := c.tryWrite(b)
		if !done {
			go func() {
				c.write(rest)
				out.Put(b)
				c.writeAll()
			}()
			return
		}
		more = out.Put(b)
	}
	// Every writer checks after its turn, so the last one shuts the connection.
	if c.closing.Load() && out.Idle() {
		c.shutdown()
	}
}

// writeAll is like Flush, but blocks instead of starting a goroutine.
func (c *conn) writeAll() {
	out := c.client.Out()
	for b := out.Take(); b != nil; b = out.Take() {
		rest, done := c.tryWrite(b)
		if !done {
			c.write(rest)
		}
		out.Put(b)
	}
	if c.closing.Load() && out.Idle() {
		c.shutdown()
	}
}

// tryWrite writes what the transport accepts at once. Unless it is done, the caller must write the rest, even if
// that is empty.
func (c *conn) tryWrite(b *reply.Buffer) (rest []byte, done bool) {
	if c.secured != nil {
		c.secured.severalFrames = b.HoldsSeveralFrames()
	}
	n, err := c.transport.Try(b.Bytes)
	switch {
	case err == nil && n == len(b.Bytes):
		return nil, true
	case err != nil && err != errUnsent:
		c.client.Out().Discard()
		return nil, true
	}
	c.countBlocked(b)
	return b.Bytes[n:], false
}

func (c *conn) write(b []byte) {
	if _, err := c.transport.Write(b); err != nil {
		c.client.Out().Discard()
		c.resetOnClose()
	}
}

// resetOnClose makes the kernel free the socket's buffers when it is closed, instead of trying to deliver them.
func (c *conn) resetOnClose() {
	if tcp, ok := c.tcp.(*net.TCPConn); ok {
		tcp.SetLinger(0)
	}
}

// decode calls use with the protocol's bytes in data, which came from the socket.
func (c *conn) decode(data []byte, use func([]byte)) error {
	if c.secured != nil {
		c.secured.records.scan(data)
		c.countRecords()
		return c.secured.decrypt(data, &c.in, use)
	}
	use(data)
	return nil
}

// socketReader returns nil unless the socket can be read without blocking.
func (c *conn) socketReader() *sock.Reader {
	plain := c.transport
	if c.secured != nil {
		plain = c.secured.transport
	}
	if d, ok := plain.(*direct); ok {
		return d.reader
	}
	return nil
}

// Alive reports whether the peer is still connected.
func (c *conn) Alive() bool {
	tcp, ok := c.tcp.(*net.TCPConn)
	return !ok || sock.Alive(tcp)
}

// Socket implements pipeline.Link.
func (c *conn) Socket() pipeline.SocketState {
	tcp, ok := c.tcp.(*net.TCPConn)
	if !ok {
		return pipeline.SocketState{}
	}
	state := pipeline.SocketState{Unread: tcpUnread(tcp) > 0, WindowOpen: tcpWindowOpen(tcp)}
	state.SinceInput, state.Unanswered = tcpContact(tcp)
	return state
}

// Hangup closes the connection after the queued replies are written.
func (c *conn) Hangup(why string) {
	if c.beginClose(why) {
		go c.writeAll() // the caller may hold the pipeline's locks
	}
}

// Reset implements pipeline.Link. It interrupts the writer, which then shuts the connection.
func (c *conn) Reset(why string) {
	c.client.Out().Discard()
	c.Hangup(why)
	c.tcp.SetWriteDeadline(time.Now())
}

// Last is like Hangup, but the caller must flush.
func (c *conn) Last(why string) { c.beginClose(why) }

// beginClose moves an open connection to closing, and reports whether it was open.
func (c *conn) beginClose(why string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.why == "" {
		c.why = why
	}
	if c.closing.Swap(true) {
		return false
	}
	c.nClosing.Add(1)
	c.tcp.SetWriteDeadline(time.Now().Add(c.closeTimeout))
	return true
}

// shutdown moves a closing connection to shut. Its reader stops when the peer
// closes too, or after lingerTime.
func (c *conn) shutdown() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.isShut() {
		c.tcp.SetReadDeadline(time.Now().Add(lingerTime))
		close(c.shut)
		c.transport.CloseWrite()
	}
}

func (c *conn) isShut() bool {
	select {
	case <-c.shut:
		return true
	default:
		return false
	}
}

// linger writes a closing connection's replies, and drops its input until it ends.
func (c *conn) linger() {
	c.writeAll()
	c.shutdown()
	for {
		if _, err := c.transport.Receive(&c.in); err != nil {
			return
		}
	}
}

// abort resets a closing connection, which interrupts its reader and its writer.
func (c *conn) abort() {
	c.resetOnClose()
	c.tcp.Close()
	c.shutdown()
}

// setDeadline sets the deadline of an open connection. A closing one keeps its own.
func (c *conn) setDeadline(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closing.Load() {
		c.tcp.SetDeadline(t)
	}
}

// reason returns why the connection was closed, or "" for an ordinary end.
func (c *conn) reason() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.why
}
