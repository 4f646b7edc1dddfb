// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"paddock/proto"
)

func mustLease(t *testing.T, c *Client) context.Context {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel() // the lease outlives it
	lease, release, err := c.Lease(ctx)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return lease
}

func wantLeaseEnd(t *testing.T, lease context.Context, at time.Time) {
	t.Helper()
	<-lease.Done()
	if d := time.Since(at); d != 0 {
		t.Errorf("the lease ended %v late", d)
	}
	wantErr(t, "cause", context.Cause(lease), ErrLeaseExpired)
}

// moveWallClock makes the client find that the wall clock has gained d on the monotonic one.
func moveWallClock(c *Client, d time.Duration) {
	c.clock.mu.Lock()
	defer c.clock.mu.Unlock()
	c.clock.lead -= d
}

func TestLeaseLasts(t *testing.T) {
	bubble(t, "across a reconnect", func(t *testing.T, f *fake, c *Client, fc *fakeConn) {
		go fc.answer(proto.OpPing, proto.OpMulti)
		time.Sleep(10 * fakeTimeout)
		begun := time.Now()
		lease := mustLease(t, c)
		if d := time.Since(begun); d != 0 {
			t.Errorf("an idle client waited %v for a lease", d)
		}
		time.Sleep(10 * fakeTimeout)
		fc.Close()
		time.Sleep(fakeTimeout / 2)
		go f.accept().welcome().answer(proto.OpPing, proto.OpMulti)
		time.Sleep(10 * fakeTimeout)
		wantErr(t, "lease", context.Cause(lease), nil)
	})
	bubble(t, "after the wall clock was set forward", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		go fc.answer(proto.OpPing, proto.OpMulti)
		moveWallClock(c, time.Hour)
		lease := mustLease(t, c)
		time.Sleep(10 * fakeTimeout)
		wantErr(t, "lease", context.Cause(lease), nil)
	})
	// The audit log shows each refused probe as a failed write.
	bubble(t, "and a refused probe is not repeated", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		lease := mustLease(t, c)
		for _, step := range []struct {
			path string
			code proto.Code
		}{{proto.ConfigPath, proto.OK}, {proto.ConfigPath, ErrNoAuth}, {"/", proto.OK}, {"/", ErrNoAuth}, {proto.ConfigPath, ErrNoNode}, {"/", proto.OK}} {
			var check proto.PathVersion
			xid := fc.request(proto.OpMulti, &multiRequest{[]subRequest{{rec: &check}}})
			if check.Path != step.path {
				t.Errorf("the probe checks %s, want %s", check.Path, step.path)
			}
			fc.reply(xid, 1, 0, checkResult(step.code))
		}
		wantErr(t, "lease", context.Cause(lease), nil)
	})
	bubble(t, "no probe after its release", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		lease, release, _ := c.Lease(t.Context())
		release()
		wantErr(t, "lease", lease.Err(), context.Canceled)
		fc.request(proto.OpPing, nil)
	})
}

func TestLeaseEnds(t *testing.T) {
	const length = fakeTimeout * 2 / 3
	bubble(t, "the server has lost its leader", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		go fc.answer(proto.OpPing)
		lease := mustLease(t, c)
		if left := c.LeaseLeft(); left != length {
			t.Errorf("%v are left", left)
		}
		wantLeaseEnd(t, lease, time.Now().Add(length))
		ctx, cancel := context.WithTimeout(t.Context(), fakeTimeout)
		defer cancel()
		_, _, err := c.Lease(ctx)
		wantErr(t, "a new lease", err, context.DeadlineExceeded)
	})
	bubble(t, "a late reply counts from its request", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		lease := mustLease(t, c)
		xid, sent := fc.request(proto.OpMulti, nil), time.Now()
		time.Sleep(fakeTimeout / 4)
		fc.reply(xid, 1, 0, checkResult(ErrNoAuth))
		wantLeaseEnd(t, lease, sent.Add(length))
	})
	bubble(t, "a probe fails", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		lease, begun := mustLease(t, c), time.Now()
		fc.reply(fc.request(proto.OpMulti, nil), 1, 0, checkResult(ErrSessionExpired))
		wantLeaseEnd(t, lease, begun.Add(length))
	})
	bubble(t, "a replaced leader resumes the session and answers sync", func(t *testing.T, f *fake, c *Client, fc *fakeConn) {
		lease, begun := mustLease(t, c), time.Now()
		fc.Close()
		go f.accept().welcome().answer(proto.OpPing, proto.OpSync)
		wantLeaseEnd(t, lease, begun.Add(length))
	})
	bubble(t, "the machine was suspended", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		asked, unasked := mustLease(t, c), mustLease(t, c).Done()
		fc.request(proto.OpMulti, nil)
		moveWallClock(c, -time.Hour)
		wantErr(t, "after the clock was set back", asked.Err(), nil)
		moveWallClock(c, length)
		wantErr(t, "Err", asked.Err(), context.Canceled)
		woke := time.Now()
		if <-unasked; time.Since(woke) > fakeTimeout/8 {
			t.Errorf("the lease ended %v after the machine woke", time.Since(woke))
		}
	})
	bubble(t, "the server is read-only", func(t *testing.T, f *fake, c *Client, fc *fakeConn) {
		lease, begun := mustLease(t, c), time.Now()
		fc.Close()
		f.accept().record(&proto.ConnectResponse{TimeOut: 9000, SessionID: fakeSession, Passwd: fakePasswd, ReadOnly: true})
		wantLeaseEnd(t, lease, begun.Add(length))
	})
	bubble(t, "the timer is late, as in a stopped process", func(t *testing.T, f *fake, c *Client, fc *fakeConn) {
		go fc.answer(proto.OpPing)
		asked, unasked := mustLease(t, c), mustLease(t, c)
		c.mu.Lock()
		c.leases.timer.Stop()
		c.mu.Unlock()
		time.Sleep(length)
		wantErr(t, "Err", asked.Err(), context.Canceled)
		fc.Close()
		go f.accept().welcome().answer(proto.OpMulti)
		wantErr(t, "a new lease", mustLease(t, c).Err(), nil)
		wantErr(t, "after the reconnect", unasked.Err(), context.Canceled)
	})
	bubble(t, "the timer is later than the news of the expiry", func(t *testing.T, f *fake, c *Client, fc *fakeConn) {
		lease := mustLease(t, c)
		fc.Close()
		fc = f.accept()
		moveWallClock(c, length)
		fc.record(&proto.ConnectResponse{})
		<-c.Done()
		synctest.Wait()
		wantErr(t, "lease", context.Cause(lease), ErrLeaseExpired)
	})
	bubble(t, "before Close reaches the server", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		lease := mustLease(t, c)
		go c.Close()
		synctest.Wait()
		wantErr(t, "lease", context.Cause(lease), ErrClosed)
		_, _, err := c.Lease(t.Context())
		wantErr(t, "a new lease", err, ErrClosed)
	})
	bubble(t, "the session has expired", func(t *testing.T, f *fake, c *Client, fc *fakeConn) {
		lease := mustLease(t, c)
		fc.Close()
		f.accept().record(&proto.ConnectResponse{})
		<-c.Done()
		wantErr(t, "lease", context.Cause(lease), ErrSessionExpired)
	})
}

// A probe after a long silence may be answered just before the session expires,
// because the follower has not reported the touch yet.
func TestUnreportedTouchDoesNotCount(t *testing.T) {
	const s, timeout = time.Second, 12 * time.Second
	var ts touches
	for _, step := range []struct{ probe, want time.Duration }{{10 * s, 11 * s}, {12 * s, 11 * s}, {13 * s, 21 * s}} {
		ts.add(step.probe, step.probe, timeout)
		if got := ts.safeUntil(step.probe, timeout); got != step.want {
			t.Errorf("probe at %v: safe until %v, want %v", step.probe, got, step.want)
		}
	}
}
