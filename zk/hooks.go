// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"time"

	"paddock/jute"
	"paddock/proto"
)

// Hooks are functions that observe a client, for metrics and traces. A nil hook adds no
// allocations or clock reads.
//
// Hooks must be safe for concurrent use. They may run on the goroutines that serve
// the connection, so they must return quickly. They may use methods such as
// [Client.State], but must not wait for a call or close the client.
type Hooks struct {
	// Call runs on the caller's goroutine before a request is queued. If it returns a
	// non-nil function, that function runs once when the call finishes, before the caller
	// sees the result. Call does not run for invalid arguments, for credentials, or for the
	// client's own requests, such as pings.
	Call func(ctx context.Context, op proto.OpCode, path string) func(CallInfo)
	// Event runs once for each watch event from a server.
	Event func(Event)
	// Session runs for each change of the session's state, in order.
	Session func(SessionEvent)
}

// CallInfo describes a finished call.
type CallInfo struct {
	Duration time.Duration // includes the wait for a connection
	Sent     int           // bytes; 0 if the request was not sent
	Received int           // bytes; 0 if there was no reply
	// Err is an [*Error] if there was no reply, or if the reply header has an error code. It
	// can differ from the error that the caller sees: it is ErrNoNode when Exists finds no
	// znode, and nil when an operation in a Multi fails.
	Err error
	// Zxid is the zxid in the reply, which for a write identifies its transaction. It is 0
	// if the call failed, or if an operation in a Multi did.
	Zxid proto.Zxid
}

// WithHooks sets the client's hooks.
func WithHooks(h Hooks) Option { return func(o *options) { o.hooks = h } }

// observe runs the Call hook for r.
func (c *Client) observe(r *request) {
	end := c.opts.hooks.Call(r.ctx, r.op, r.path)
	if end == nil {
		return
	}
	begun := time.Now()
	r.report = func() {
		info := CallInfo{Duration: time.Since(begun), Sent: r.sent, Err: r.failure()}
		if r.err == nil {
			info.Received = 4 + replyHeader + len(r.body)
		}
		if info.Err == nil && !r.isRefusedMulti() {
			info.Zxid = r.zxid
		}
		end(info)
		close(r.done)
	}
}

// isRefusedMulti reports whether r is a multi whose reply has errors for its results.
func (r *request) isRefusedMulti() bool {
	if r.op != proto.OpMulti {
		return false
	}
	var first proto.MultiHeader
	d := jute.RawDecoder(r.body)
	first.Fields(&d)
	return first.Type == proto.OpError
}

// queueHook makes c.unlock call hook with v. The caller must hold c.mu.
func queueHook[T any](c *Client, hook func(T), v T) {
	if hook != nil {
		c.dueHooks = append(c.dueHooks, func() { hook(v) })
	}
}

// unlock unlocks c.mu and runs the hooks that became due under it. Code that may
// finish a request or change the state must unlock in this way.
func (c *Client) unlock() {
	due := c.dueHooks
	c.dueHooks = nil
	c.mu.Unlock()
	for _, hook := range due {
		hook()
	}
}
