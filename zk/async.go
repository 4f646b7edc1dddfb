// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"errors"
	"sync"

	"paddock/proto"
)

// A Future is the result of a call that has been started. Its methods are safe for
// concurrent use. A caller that does not need the result may drop the Future.
type Future[T any] struct {
	c      *Client
	r      *request
	decode func() (T, error) // runs once, after r has finished

	once  sync.Once
	value T
	err   error
}

// Wait waits until the call has finished or its context is done. It returns the
// same result each time.
func (f *Future[T]) Wait() (T, error) {
	f.once.Do(func() {
		f.c.wait(f.r)
		f.value, f.err = f.decode()
	})
	return f.value, f.err
}

// Done returns a channel that is closed when Wait would not block.
func (f *Future[T]) Done() <-chan struct{} {
	c, r := f.c, f.r
	c.mu.Lock()
	defer c.mu.Unlock()
	if !r.finished && r.stop == nil {
		r.stop = context.AfterFunc(r.ctx, func() { c.abandon(r) })
	}
	return r.done
}

// unsent returns the Future of a call that ends with err and needs no request.
func unsent[T any](c *Client, err error) *Future[T] {
	r := &request{finished: true, done: make(chan struct{})}
	close(r.done)
	return &Future[T]{c: c, r: r, decode: func() (zero T, _ error) { return zero, err }}
}

// Async starts op and returns at once, without starting a goroutine. The server
// runs calls in the order in which they were started, whether they are asynchronous
// or not. The context applies to the whole call, as it does for [Client.Get].
//
// Async copies op's data, so the caller may reuse the buffer. It does not limit the
// number of unfinished calls; a few hundred keep a connection busy. Every Op but
// [CheckOp] is valid.
func (c *Client) Async(ctx context.Context, op Op) *Future[OpResult] {
	r, events, err := c.begin(ctx, &op)
	if err != nil {
		return unsent[OpResult](c, err)
	}
	return &Future[OpResult]{c: c, r: r, decode: func() (OpResult, error) { return c.result(r, events) }}
}

// do is like Async and Wait, without the allocation of a Future.
func (c *Client) do(ctx context.Context, op Op) (OpResult, error) {
	r, events, err := c.begin(ctx, &op)
	if err != nil {
		return OpResult{}, err
	}
	c.wait(r)
	return c.result(r, events)
}

// begin validates a single Op and queues its request.
func (c *Client) begin(ctx context.Context, op *Op) (r *request, events <-chan Event, err error) {
	if op.code == proto.OpCheck {
		return nil, nil, op.invalid(errors.New("a check is valid only in a multi"))
	}
	rec, err := c.record(op)
	if err != nil {
		return nil, nil, err
	}
	if r = newRequest(op.code, rec); op.watch {
		events = c.oneShot(r, joinChroot(c.chroot, op.path))
	}
	c.start(ctx, r, op.path)
	return r, events, nil
}

// result decodes the reply to a single Op.
func (c *Client) result(r *request, events <-chan Event) (OpResult, error) {
	if r.op == proto.OpExists && r.code == proto.ErrNoNode {
		return OpResult{Events: events}, nil
	}
	if err := r.failure(); err != nil {
		return OpResult{}, err
	}
	res := OpResult{Events: events}
	res.decode(r.decoder(), r.op)
	if err := r.decodeErr(); err != nil {
		return OpResult{}, err
	}
	res.Path = c.rel(res.Path)
	if r.op == proto.OpListRecursive {
		for i, path := range res.Names {
			res.Names[i] = c.rel(path)
		}
	}
	return res, nil
}

// AsyncMulti starts a [Client.Multi] and returns at once. It accepts the same operations,
// including [CheckOp], and [Future.Wait] returns the same results and errors. See
// [Client.Async] for the order of calls and the scope of ctx.
func (c *Client) AsyncMulti(ctx context.Context, ops ...Op) *Future[[]OpResult] {
	return c.multi(ctx, proto.OpMulti, ops)
}

// AsyncMultiRead is the asynchronous form of [Client.MultiRead]; see [Client.Async].
func (c *Client) AsyncMultiRead(ctx context.Context, ops ...Op) *Future[[]OpResult] {
	return c.multi(ctx, proto.OpMultiRead, ops)
}
