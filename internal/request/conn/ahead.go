// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"bytes"
	"errors"
	"net"
	"os"
	"time"

	"paddock/internal/request/pipeline"
)

// While the pipeline holds a client's request, it asks for the input behind that request, and for the
// signs of life that only the system sees.

// ReadAhead implements pipeline.Link.
func (c *conn) ReadAhead() (b pipeline.Backlog) {
	pooled := takeBuffer(longStep)
	defer putBuffer(pooled)
	var err error
	room := c.roomAhead()
	if room > 0 {
		err = c.decode(nil, c.keepAhead) // TLS may have records of the last read, which must come before new ones
		room = c.roomAhead()
	}
	read, drained := 0, false
	for room > 0 && err == nil && !drained {
		buf := (*pooled)[:min(room, longStep)]
		var n int
		n, err = c.readArrived(buf)
		read += n
		drained = n < len(buf)
		err = errors.Join(err, c.decode(buf[:n], c.keepAhead))
		room = c.roomAhead()
	}
	// If the socket had much, it may have been full, and the peer sends the rest only now.
	b.Flowing = read >= longStep
	b.Whole = drained && !b.Flowing
	if err != nil { // the reader meets it again, behind what was read
		b.Whole = true
		b.Ended = true
	}
	b.Pieces = append([][]byte{c.in.partial, c.in.rest}, c.in.ahead...)
	return b
}

// roomAhead counts what is read ahead, and returns how many more bytes may be. With TLS, one byte can complete a
// whole record.
func (c *conn) roomAhead() int {
	room := c.client.SetReadAhead(c.in.aheadBytes)
	if c.secured != nil && room < c.secured.records.longest {
		return 0
	}
	return room
}

func (c *conn) keepAhead(data []byte) {
	if len(data) > 0 {
		c.in.ahead = append(c.in.ahead, bytes.Clone(data))
		c.in.aheadBytes += len(data)
	}
}

// takeAhead removes and returns the oldest piece that was read ahead.
func (c *conn) takeAhead() []byte {
	in := &c.in
	piece := in.ahead[0]
	in.ahead[0] = nil
	in.ahead = in.ahead[1:]
	if len(in.ahead) == 0 {
		in.ahead = nil
	}
	in.aheadBytes -= len(piece)
	c.client.SetReadAhead(in.aheadBytes)
	return piece
}

// backedUp is how many unread bytes show that a sender may be held up by the socket. Linux takes twice as many.
const backedUp = 32 << 10

// senderWaits reports whether the peer has sent as much of the current frame as it can.
func (c *conn) senderWaits(length int) bool {
	unread := 0
	if tcp, ok := c.tcp.(*net.TCPConn); ok {
		unread = tcpUnread(tcp)
	}
	arrived := len(c.in.partial) + len(c.in.rest) + c.in.aheadBytes + unread
	if c.secured != nil {
		arrived += c.secured.records.longest // the tls.Conn may have that much
	}
	return arrived >= 4+length || unread >= backedUp
}

// glance is how long readArrived waits where every read may block.
const glance = 200 * time.Microsecond

// readArrived reads the socket's bytes without waiting for any.
func (c *conn) readArrived(b []byte) (int, error) {
	if r := c.socketReader(); r != nil {
		return r.Try(b)
	}
	c.setReadDeadline(time.Now().Add(glance))
	defer c.setReadDeadline(time.Time{})
	n, err := c.tcp.Read(b)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return n, nil
	}
	return n, err
}

// setReadDeadline leaves a connection that is shut its own deadline.
func (c *conn) setReadDeadline(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.isShut() {
		c.tcp.SetReadDeadline(t)
	}
}

// unansweredProbes ends a connection. That takes twice its session's timeout, or longer.
const unansweredProbes = 16

// Silence implements pipeline.Link. The probes are those of TCP's keepalive, which no client sees.
func (c *conn) Silence(period time.Duration) time.Duration {
	tcp, ok := c.tcp.(*net.TCPConn)
	if !ok {
		return 0
	}
	probing := c.probing.Swap(true)
	if !probing {
		period = max(time.Second, period) // the system's least
		probes := net.KeepAliveConfig{Enable: true, Idle: period, Interval: period, Count: unansweredProbes}
		tcp.SetKeepAliveConfig(probes)
	}
	return tcpSilence(tcp)
}
