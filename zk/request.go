// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"paddock/jute"
	"paddock/proto"
)

// A request holds one outgoing frame and its reply. Client.mu guards its fields
// until done is closed. After that the waiting caller owns the reply.
type request struct {
	ctx   context.Context
	op    proto.OpCode
	xid   int32
	path  string // the caller's, for errors and hooks
	frame []byte // length, xid (filled in when sent), opcode, record
	auth  *auth  // set for an auth packet, whose reply has a special xid
	watch string // the server path on which the request sets a one-shot watch, or ""
	// arm runs under Client.mu after the reply arrives and before the next frame is
	// read, unless the request was abandoned. An error closes the connection.
	arm    func(proto.Code) error
	report func()      // if set, runs the hook and closes done
	stop   func() bool // if set, ends the wait for ctx that Future.Done began

	needs proto.Features // what the server must offer; see Client.take

	sent     int // bytes; 0 while the request is queued
	sentAt   time.Duration
	finished bool // answered, failed or abandoned

	done chan struct{}
	code proto.Code
	zxid proto.Zxid
	body []byte
	err  error // set if the request finished without a reply

	// These are fields to save their allocations.
	coder jute.Coder
	small [64]byte // holds a short frame
}

// frameHeader is the size of the length and the RequestHeader.
const frameHeader = 12

func newRequest(op proto.OpCode, rec jute.Record) *request {
	r := &request{ctx: context.Background(), op: op, needs: featuresOf(op), done: make(chan struct{})}
	r.coder = jute.Encoder(r.small[:frameHeader])
	if rec != nil {
		rec.Fields(&r.coder)
	}
	r.frame, r.coder = r.coder.Bytes(), jute.Coder{}
	binary.BigEndian.PutUint32(r.frame, uint32(len(r.frame)-4))
	binary.BigEndian.PutUint32(r.frame[8:], uint32(op))
	return r
}

func (r *request) setXid(xid int32) {
	r.xid = xid
	binary.BigEndian.PutUint32(r.frame[4:], uint32(xid))
}

// failure returns the error of a finished request, or nil.
func (r *request) failure() error {
	switch {
	case r.err != nil:
		return fail(r.op, r.path, r.err)
	case r.code != proto.OK:
		return &Error{Op: r.op.String(), Path: r.path, Code: r.code}
	}
	return nil
}

// decode returns the error of a finished request, or decodes its reply into resp,
// which may be nil.
func (r *request) decode(resp jute.Record) error {
	if err := r.failure(); err != nil || resp == nil {
		return err
	}
	resp.Fields(r.decoder())
	return r.decodeErr()
}

func (r *request) decoder() *jute.Coder {
	r.coder = jute.RawDecoder(r.body)
	return &r.coder
}

func (r *request) decodeErr() error {
	if err := r.coder.Err(); err != nil {
		return &Error{Op: r.op.String(), Path: r.path, Code: ErrMarshalling, Cause: fmt.Errorf("reply: %w", err)}
	}
	return nil
}

// call sends one request, waits for its reply and decodes it into resp, which
// may be nil.
func (c *Client) call(ctx context.Context, op proto.OpCode, path string, req, resp jute.Record, arm func(proto.Code) error) error {
	r := newRequest(op, req)
	r.arm = arm
	c.start(ctx, r, path)
	c.wait(r)
	return r.decode(resp)
}

// start queues the request of a call, or finishes it with an error.
func (c *Client) start(ctx context.Context, r *request, path string) {
	r.ctx, r.path = ctx, path
	if c.opts.hooks.Call != nil {
		c.observe(r)
	}
	err := ctx.Err()
	if size, limit := len(r.frame)-4, c.opts.maxRequest; limit > 0 && size > limit {
		err = &RequestTooLargeError{size, limit}
	}
	c.mu.Lock()
	defer c.unlock()
	if err == nil {
		err = c.stopped()
	}
	if err != nil {
		c.finish(r, err)
		return
	}
	c.enqueue(r)
}

// stopped returns the reason that the client accepts no more calls, or nil. The
// caller must hold c.mu.
func (c *Client) stopped() error {
	if c.dead == nil && c.closing {
		return ErrClosed
	}
	return c.dead
}

func (c *Client) enqueue(r *request) {
	c.pending = append(c.pending, r)
	c.wake()
}

// sendFirst queues r ahead of the calls, and only for the current connection.
func (c *Client) sendFirst(r *request) {
	c.control = append(c.control, r)
	c.wake()
}

func (c *Client) wake() {
	select {
	case c.kick <- struct{}{}:
	default:
	}
}

// wait blocks until r is answered, r fails or its context is done.
func (c *Client) wait(r *request) {
	select {
	case <-r.done: // cheaper than the select below, and common for a Future
		return
	default:
	}
	select {
	case <-r.done:
	case <-r.ctx.Done():
		c.abandon(r)
		<-r.done
	}
}

// abandon finishes r with the error of its context, unless r has finished.
func (c *Client) abandon(r *request) {
	err := c.because(r.ctx.Err())
	c.mu.Lock()
	defer c.unlock()
	queued := !r.finished && r.sent == 0
	c.finish(r, err)
	if !queued {
		return
	}
	// Abandoned requests must not pile up during a long outage.
	if c.dropped++; c.dropped > 16 && c.dropped > len(c.pending)/2 {
		c.pending, c.dropped = slices.DeleteFunc(c.pending, func(r *request) bool { return r.finished }), 0
	}
}

// finish ends r, unless it has finished. The error is nil if r has a reply. The
// caller must hold c.mu.
func (c *Client) finish(r *request, err error) {
	if r.finished {
		return
	}
	r.finished, r.err = true, err
	if r.stop != nil {
		r.stop()
	}
	if r.report != nil {
		c.dueHooks = append(c.dueHooks, r.report)
		return
	}
	close(r.done)
}
