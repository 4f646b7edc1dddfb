// SPDX-License-Identifier: Apache-2.0

package testnet

import (
	"bytes"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"paddock/internal/sys/sock"
)

// window is how many unread bytes block a writer, as the buffers of two sockets do.
const window = 256 << 10

// link is the state that the two ends of a connection share.
type link struct {
	mu      sync.Mutex // also guards the fields of both ends
	changed sync.Cond
	freezes int
	parted  bool // a partition lies between the ends
	reset   bool
}

func (l *link) held() bool { return l.freezes > 0 || l.parted }

func (l *link) update(change func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change()
	l.changed.Broadcast()
}

// wait waits for a change, or for the deadline unless that is zero. mu is held.
func (l *link) wait(deadline time.Time) {
	if !deadline.IsZero() {
		defer time.AfterFunc(time.Until(deadline), func() { l.update(func() {}) }).Stop()
	}
	l.changed.Wait()
}

// Conn is one end of a connection in memory. Unlike net.Pipe it has buffers, and its
// directions end separately.
type Conn struct {
	*link
	peer *Conn
	host *Host
	addr net.Addr

	unread          bytes.Buffer
	ended, closed   bool // by CloseWrite or Close; by Close
	readBy, writeBy time.Time
}

func (c *Conn) failure(deadline time.Time) error {
	switch {
	case c.closed:
		return net.ErrClosed
	case c.reset:
		return sock.ErrReset
	case !deadline.IsZero() && time.Until(deadline) <= 0:
		return os.ErrDeadlineExceeded
	}
	return nil
}

func (c *Conn) opError(op string, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Source: c.addr, Addr: c.peer.addr, Err: err}
}

func (c *Conn) Read(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for ; ; c.wait(c.readBy) {
		switch err := c.failure(c.readBy); {
		case err != nil:
			return 0, c.opError("read", err)
		case c.held():
		case c.unread.Len() > 0 || len(b) == 0:
			c.changed.Broadcast()
			return c.unread.Read(b)
		case c.peer.ended:
			return 0, io.EOF
		}
	}
}

// Write takes all of b or nothing, so concurrent writes do not mix.
func (c *Conn) Write(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for ; ; c.wait(c.writeBy) {
		switch err := c.failure(c.writeBy); {
		case err != nil:
			return 0, c.opError("write", err)
		case c.ended || c.peer.closed && !c.held():
			return 0, c.opError("write", sock.ErrBroken)
		case c.peer.unread.Len() < window:
			c.changed.Broadcast()
			return c.peer.unread.Write(b)
		}
	}
}

// CloseWrite ends the outgoing stream.
func (c *Conn) CloseWrite() error {
	c.update(func() { c.ended = true })
	return nil
}

// Close closes this end. The peer can still read what was written.
func (c *Conn) Close() error {
	c.update(func() { c.ended, c.closed = true, true })
	c.host.net.forget(c)
	return nil
}

// AwaitPeer waits until the other end is closed, or until deadline. It does not wait on a
// connection that is held back.
func (c *Conn) AwaitPeer(deadline time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for !c.peer.closed && !c.held() && time.Until(deadline) > 0 {
		c.wait(deadline)
	}
}

// Reset breaks the connection at both ends. Unread bytes are lost.
func (c *Conn) Reset() {
	c.update(func() { c.reset = true })
	c.host.net.forget(c)
}

// Freeze holds back the bytes and the end of both directions until thaw is called.
func (c *Conn) Freeze() (thaw func()) {
	c.update(func() { c.freezes++ })
	return sync.OnceFunc(func() { c.update(func() { c.freezes-- }) })
}

// Flows reports whether bytes can pass between the two ends now.
func (c *Conn) Flows() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.held() && !c.reset && !c.ended && !c.peer.ended
}

func (c *Conn) LocalAddr() net.Addr  { return c.addr }
func (c *Conn) RemoteAddr() net.Addr { return c.peer.addr }

func (c *Conn) SetDeadline(t time.Time) error {
	c.update(func() { c.readBy, c.writeBy = t, t })
	return nil
}

func (c *Conn) SetReadDeadline(t time.Time) error {
	c.update(func() { c.readBy = t })
	return nil
}

func (c *Conn) SetWriteDeadline(t time.Time) error {
	c.update(func() { c.writeBy = t })
	return nil
}
