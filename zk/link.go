// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"runtime"
	"sync"
	"time"

	"paddock/jute"
	"paddock/proto"
)

// serve runs one connection and returns the error that ended it. It reads on this
// goroutine and writes on another.
func (c *Client) serve(conn net.Conn, server string, resp *proto.ConnectResponse) error {
	timeout := time.Duration(resp.TimeOut) * time.Millisecond
	ctx, cancel := context.WithCancelCause(c.life)
	closed := make(chan struct{})
	context.AfterFunc(ctx, func() {
		conn.Close()
		close(closed)
	})
	var running sync.WaitGroup
	running.Go(func() { cancel(c.write(ctx, conn, min(timeout/3, maxPing))) })
	if resp.ReadOnly {
		c.background.Go(func() { c.seekReadWrite(ctx, cancel) })
	}
	cancel(c.read(&heardConn{c, conn, timeout * 2 / 3}))
	running.Wait()
	<-closed
	why := context.Cause(ctx)
	c.lost(server, why)
	return why
}

// maxPing is the longest idle time before a ping.
const maxPing = 10 * time.Second

var pingFrame = func() []byte {
	r := newRequest(proto.OpPing, nil)
	r.setXid(proto.XidPing)
	return r.frame
}()

// write sends queued requests in batches. It sends a ping after it has been idle
// for the duration ping.
func (c *Client) write(ctx context.Context, conn net.Conn, ping time.Duration) error {
	timer := time.NewTimer(ping)
	defer timer.Stop()
	var buf []byte
	for {
		if ctx.Err() != nil {
			return ctx.Err() // leave the queue for the next connection
		}
		var err error
		if buf, err = c.take(buf[:0]); err != nil {
			return err
		}
		if len(buf) == 0 {
			select {
			case <-c.kick:
				// After several replies their callers are ready to run. If they run first,
				// their next requests share one write.
				if c.replies.Swap(0) > 1 {
					runtime.Gosched()
				}
				continue
			case <-timer.C:
				c.mu.Lock()
				c.pings = append(c.pings, c.clock.at(c.now()))
				c.mu.Unlock()
				buf = append(buf, pingFrame...)
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		if _, err := conn.Write(buf); err != nil {
			return err
		}
		timer.Reset(ping)
		if cap(buf) > 2*sendBatch {
			buf = nil
		}
	}
}

// heardConn records when bytes last arrived. A read fails if none arrive within
// the duration silence.
type heardConn struct {
	c       *Client
	conn    net.Conn
	silence time.Duration
}

func (h *heardConn) Read(b []byte) (int, error) {
	h.conn.SetReadDeadline(time.Now().Add(h.silence))
	n, err := h.conn.Read(b)
	if n > 0 {
		h.c.hear()
	}
	if e, ok := err.(net.Error); ok && e.Timeout() {
		err = fmt.Errorf("%w for %v", errSilence, h.silence)
	}
	return n, err
}

const replyHeader = 16

// read reads and handles frames until the connection ends.
func (c *Client) read(conn io.Reader) error {
	br := bufio.NewReaderSize(conn, 32<<10)
	for {
		head, err := br.Peek(4)
		if err != nil {
			return err
		}
		n := int(int32(binary.BigEndian.Uint32(head)))
		if n < replyHeader {
			return &errProtocol{fmt.Sprintf("frame of %d bytes is out of range", n)}
		}
		if n > c.opts.maxReply {
			return &ReplyTooLargeError{Size: n, Max: c.opts.maxReply}
		}
		if head, err = br.Peek(4 + replyHeader); err != nil {
			return err
		}
		var h proto.ReplyHeader
		d := jute.RawDecoder(head[4:])
		h.Fields(&d)
		br.Discard(4 + replyHeader)
		var body []byte
		if n > replyHeader {
			body = make([]byte, n-replyHeader)
			if _, err := io.ReadFull(br, body); err != nil {
				return err
			}
		}
		if err := c.received(&h, body); err != nil {
			return err
		}
	}
}

func (c *Client) received(h *proto.ReplyHeader, body []byte) error {
	c.mu.Lock()
	defer c.unlock()
	switch h.Xid {
	case proto.XidPing:
		unasked := h.Zxid < 0 // paddock sends these while a limit holds the client
		if !unasked && len(c.pings) > 0 {
			c.touched(c.pings[0])
			c.pings = c.pings[1:]
		}
		return nil
	case proto.XidEvent:
		var ev proto.WatcherEvent
		d := jute.RawDecoder(body)
		ev.Fields(&d)
		if d.Err() != nil {
			return &errProtocol{"watch event: " + d.Err().Error()}
		}
		// Do not record an event's zxid as seen: more events of the same transaction may
		// be in flight (docs/protocol/libraries.md#watchers).
		fired := c.watches.fire(&ev, h.Zxid)
		c.watches.childChanged(&ev, h.Zxid)
		queueHook(c, c.opts.hooks.Event, fired)
		return nil
	case proto.XidAuth:
		return c.authAnswered(h.Err)
	}
	return c.reply(h, body)
}

// reply completes the oldest request in flight.
func (c *Client) reply(h *proto.ReplyHeader, body []byte) error {
	r := c.inFlight.front()
	if r == nil {
		return &errProtocol{fmt.Sprintf("unexpected reply to xid %d: no request is pending", h.Xid)}
	}
	if r.xid != h.Xid {
		return &errProtocol{fmt.Sprintf("reply to xid %d, xid %d is due", h.Xid, r.xid)}
	}
	c.inFlight.pop()
	c.replies.Add(1)
	if h.Zxid > 0 {
		c.lastZxid = h.Zxid
	}
	c.touched(r.sentAt)
	var err error
	if !r.finished {
		r.code, r.zxid, r.body = h.Err, h.Zxid, body
		if r.arm != nil {
			err = r.arm(h.Err)
		}
	}
	if r.watch != "" { // also if the caller has given up
		c.mendWatchers(r.watch, Persistent, Recursive)
	}
	if c.unset == 0 {
		c.watchZxid = c.lastZxid
	}
	c.finish(r, nil)
	if c.moving {
		c.wake()
	}
	return err
}

// touched records that the server has answered a request from the time sent.
func (c *Client) touched(sent time.Duration) {
	c.leases.touches.add(sent, c.clock.at(time.Duration(c.heard.Load())), c.timeout)
}
