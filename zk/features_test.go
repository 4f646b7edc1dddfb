// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"testing"
	"time"

	"paddock/proto"
)

// offers answers the next request, which must be a discovery.
func (fc *fakeConn) offers(code proto.Code, f proto.Features, stat Stat) {
	fc.t.Helper()
	var q proto.PathWatch
	xid := fc.request(proto.OpGetData, &q)
	if q != (proto.PathWatch{Path: proto.FeaturesPath}) {
		fc.t.Errorf("the client reads %+v", q)
	}
	fc.reply(xid, 1, code, &proto.DataStat{Data: f.Bytes(), Stat: stat})
}

func errOf[T any](f *Future[T]) error {
	_, err := f.Wait()
	return err
}

func TestSendsOnlyWhatIsOffered(t *testing.T) {
	try := TryDeleteOp("/a", AnyVersion)
	for name, row := range map[string]struct {
		code     proto.Code
		features proto.Features
		stat     Stat
		want     error
	}{
		"Apache's server":              {code: ErrNoNode, want: ErrUnimplemented},
		"other features":               {features: proto.FeatureCheckStat, want: ErrUnimplemented},
		"a znode that a client stored": {features: proto.FeatureTryRemove, stat: Stat{Czxid: 7}, want: ErrUnimplemented},
		"a throttled discovery":        {code: ErrThrottled, want: ErrThrottled},
	} {
		bubble(t, name, func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
			refused, behind := c.AsyncMulti(t.Context(), CheckOp("/a", 1), try), c.Async(t.Context(), SyncOp("/"))
			fc.offers(row.code, row.features, row.stat)
			fc.reply(fc.request(proto.OpSync, nil), 1, 0, &proto.Path{})
			wantErr(t, "multi", errOf(refused), row.want)
			wantErr(t, "the call behind it", errOf(behind), nil)
		})
	}
	bubble(t, "one discovery, and calls keep their order", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		for _, op := range []Op{try, SyncOp("/"), try} {
			c.Async(t.Context(), op)
		}
		fc.offers(0, proto.FeatureTryRemove, Stat{})
		for _, op := range []proto.OpCode{proto.OpTryRemove, proto.OpSync, proto.OpTryRemove} {
			fc.request(op, nil)
		}
	})
	bubble(t, "a call that waited for another server", func(t *testing.T, f *fake, c *Client, fc *fakeConn) {
		first := c.Async(t.Context(), try)
		fc.offers(0, proto.FeatureTryRemove, Stat{})
		fc.request(proto.OpTryRemove, nil)
		fc.Close()
		wantErr(t, "in flight", errOf(first), ErrConnectionLoss)
		queued := c.Async(t.Context(), try)
		fc = f.accept().welcome()
		fc.request(proto.OpGetData, nil)
		fc.Close() // the call outlives a lost discovery
		f.accept().welcome().offers(ErrNoNode, 0, Stat{})
		wantErr(t, "queued", errOf(queued), ErrUnimplemented)
	})
	bubble(t, "a call that gives up holds up no other", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		ctx, cancel := context.WithCancel(t.Context())
		gone, behind := c.Async(ctx, try), c.Async(t.Context(), try)
		xid := fc.request(proto.OpGetData, nil)
		cancel()
		wantErr(t, "cancelled", errOf(gone), context.Canceled)
		fc.reply(xid, 1, ErrNoNode, nil)
		wantErr(t, "behind it", errOf(behind), ErrUnimplemented)
	})
	bubble(t, "a server that begins to offer", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		first := c.Async(t.Context(), try)
		fc.offers(ErrNoNode, 0, Stat{})
		wantErr(t, "first", errOf(first), ErrUnimplemented)
		wantErr(t, "second, without asking", errOf(c.Async(t.Context(), try)), ErrUnimplemented)
		for begun := time.Now(); time.Since(begun) < lackLasts; {
			fc.reply(fc.request(proto.OpPing, nil), 1, 0, nil)
		}
		c.Async(t.Context(), try)
		fc.offers(0, proto.FeatureTryRemove, Stat{})
		fc.request(proto.OpTryRemove, nil)
	})
	bubble(t, "bad arguments", func(t *testing.T, _ *fake, c *Client, _ *fakeConn) {
		for _, op := range []Op{
			TryDeleteOp("/", AnyVersion), DeleteRecursiveOp("/", 9), DeleteRecursiveOp("/a", 0), DescendantsOp("/a", -1), DescendantsOp("/a", 1).Watch(),
			CreateIfNotExistsOp("/a", nil, OpenACL, Sequential), ListOp("/a", ListOptions{Kind: 3}), CheckStatOp("a", AnyStat()),
		} {
			wantErr(t, op.code.String(), errOf(c.Async(t.Context(), op)), ErrBadArguments)
		}
		wantErr(t, "a list in a multi", errOf(c.AsyncMulti(t.Context(), ListOp("/a", ListOptions{}))), ErrBadArguments)
	})
}
