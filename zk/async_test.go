// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"runtime"
	"testing"
	"testing/synctest"

	"paddock/proto"
)

func waitErr[T any](f *Future[T]) error {
	_, err := f.Wait()
	return err
}

func TestFuture(t *testing.T) {
	bubble(t, "needs no goroutine, and ends with the client", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		fc.Close()
		synctest.Wait()
		before := runtime.NumGoroutine()
		var calls []*Future[OpResult]
		for i := range 1000 {
			calls = append(calls, c.Async(t.Context(), GetOp("/a")))
			calls[i].Done()
		}
		if n := runtime.NumGoroutine() - before; n > 10 {
			t.Errorf("%d more goroutines", n)
		}
		c.Detach()
		for _, call := range calls {
			wantErr(t, "call", waitErr(call), ErrClosed)
		}
	})
	bubble(t, "cancelled in flight", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		ctx, cancel := context.WithCancel(t.Context())
		call := c.Async(ctx, ExistsOp("/a"))
		xid, done := fc.request(proto.OpExists, nil), call.Done()
		cancel()
		<-done
		fc.reply(xid, 1, ErrNoNode, nil)
		synctest.Wait()
		wantErr(t, "first Wait", waitErr(call), context.Canceled)
		wantErr(t, "second Wait", waitErr(call), context.Canceled)
	})
	bubble(t, "cancelled in the queue", func(t *testing.T, f *fake, c *Client, fc *fakeConn) {
		fc.Close()
		fc = f.accept()
		ctx, cancel := context.WithCancel(t.Context())
		call := c.Async(ctx, DeleteOp("/a", -1))
		cancel()
		fc.welcome().request(proto.OpPing, nil)
		wantErr(t, "call", waitErr(call), context.Canceled)
	})
	bubble(t, "short reply", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		call := c.Async(t.Context(), GetOp("/a"))
		fc.reply(fc.request(proto.OpGetData, nil), 1, 0, nil)
		wantErr(t, "call", waitErr(call), ErrMarshalling)
	})
	bubble(t, "invalid operations", func(t *testing.T, _ *fake, c *Client, _ *fakeConn) {
		for _, op := range []Op{{}, GetOp("a"), CheckOp("/a", 1), DeleteOp("/a", 1).Watch()} {
			call := c.Async(t.Context(), op)
			<-call.Done()
			wantErr(t, op.code.String(), waitErr(call), ErrBadArguments)
		}
		wantErr(t, "empty ACL", waitErr(c.Async(t.Context(), SetACLOp("/a", nil, 0))), ErrInvalidACL)
		wantErr(t, "sync in a multi", waitErr(c.AsyncMulti(t.Context(), SyncOp("/"))), ErrBadArguments)
		wantErr(t, "watch in a multi", waitErr(c.AsyncMultiRead(t.Context(), GetOp("/").Watch())), ErrBadArguments)
	})
}
