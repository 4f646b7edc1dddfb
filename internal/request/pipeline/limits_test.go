// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"context"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/test/testutil"
	"paddock/proto"
)

// TestDrain: Drain accepts no new requests and waits for those in flight, unless its
// context ends or the log fails.
func TestDrain(t *testing.T) {
	for _, tc := range []struct {
		name string
		end  func(r *rig, cancel func())
	}{
		{"the last is applied", func(r *rig, _ func()) { r.commit(1) }},
		{"the context ends", func(_ *rig, cancel func()) { cancel() }},
		{"the log fails", func(r *rig, _ func()) { r.p.Abandon() }},
	} {
		t.Run(tc.name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				r := newRig(t, nil)
				w := r.connect()
				for _, p := range []string{"/a", "/b"} {
					s := mk(p, 0)
					w.send(s.op, s.rec)
				}
				w.end()
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				done := false
				go func() { r.p.Drain(ctx); done = true }()
				synctest.Wait()
				r.commit(1)
				synctest.Wait()
				if done {
					t.Fatal("it ended with a request in flight")
				}
				s := mk("/c", 0)
				w.send(s.op, s.rec)
				w.end()
				if len(r.flight) != 1 {
					t.Fatalf("%d requests are in flight, want only the one that was sent before", len(r.flight))
				}
				tc.end(r, cancel)
				synctest.Wait()
				if !done {
					t.Fatal("it still waits")
				}
			})
		})
	}
	t.Run("nothing is in flight", func(t *testing.T) {
		newRig(t, nil).p.Drain(t.Context())
	})
}

// TestAbandon: after the log fails, nothing is proposed, all clients are disconnected, and
// no reader stays blocked.
func TestAbandon(t *testing.T) {
	r := newRig(t, nil)
	w := r.connect()
	w.send(proto.OpCreate, mk("/a", 0).rec)
	w.end()
	done := make(chan struct{})
	go func() {
		defer close(done)
		for range 2 * readsQueued {
			w.send(proto.OpGetData, get("/", false).rec)
		}
		w.send(proto.OpCreate, mk("/b", 0).rec)
		w.end()
	}()
	testutil.Await(t, "the queue to fill", func() bool { return w.c.Waiting() == 1+readsQueued+1 })
	r.p.Abandon()
	<-done
	if !w.hung || len(r.flight) != 1 || !w.c.Gone() {
		t.Errorf("hung up on %t, %d proposed, read no further %t", w.hung, len(r.flight), w.c.Gone())
	}
}

// TestLargeRequests: those in flight have a limit. Whatever has become of one, it is
// not in flight when it is answered.
func TestLargeRequests(t *testing.T) {
	large := func(path string) step { return set(path, strings.Repeat("x", 600), -1) }
	short := step{proto.OpSetData, &proto.Path{Path: strings.Repeat("x", 600)}}
	for _, tc := range []struct {
		name string
		ask  step
		wait time.Duration // longer is throttled
		code proto.Code
	}{
		{"executed", large("/"), 0, proto.OK},
		{"declined", large("/none"), 0, proto.ErrNoNode},
		{"not read", short, 0, proto.ErrMarshalling},
		{"throttled", large("/"), 1, proto.ErrThrottled},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := newRig(t, func(o *Options) {
				o.LargeThreshold, o.LargeMax, o.ThrottledOpWait = 500, 1000, tc.wait
			})
			w := r.connect()
			for range 3 {
				if a := w.ask(tc.ask.op, tc.ask.rec); a.code != tc.code {
					t.Fatalf("%v, want %v", a.code, tc.code)
				}
			}
			if a := r.connect().ask(proto.OpCloseSession, new(proto.Path)); a.code != proto.OK {
				t.Errorf("the end of a session: %v", a.code)
			}
			r.p.opt.ThrottledOpWait = 0
			r.p.SetLimits(r.p.opt)
			w.send(large("/").op, large("/").rec)
			w.end()
			if w.hung {
				t.Error("refused with none in flight")
			}
			w.send(large("/").op, large("/").rec)
			w.end()
			if !w.hung || r.p.Outstanding() != 1 {
				t.Error("two are in flight, and one is allowed")
			}
		})
	}
}

// TestTooManyRequests checks which clients wait while two requests are in flight, and
// which are disconnected afterwards.
func TestTooManyRequests(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*Options)
		own    bool // one of them is the client's
		xid    int32
		waits  bool
		quits  bool
	}{
		{"more than may be outstanding", func(o *Options) { o.OutstandingMax = 2 }, true, 9, true, false},
		{"none of its own", func(o *Options) { o.OutstandingMax = 2 }, false, 9, false, false},
		{"a ping", func(o *Options) { o.OutstandingMax = 2 }, true, proto.XidPing, false, false},
		{"one more may be", func(o *Options) { o.OutstandingMax = 3 }, true, 9, false, false},
		{"throttled", func(o *Options) { o.ThrottleMax = 2 }, false, 9, true, false},
		{"not for too long", func(o *Options) { o.ThrottleMax, o.ThrottleLate = 2, true }, false, 9, true, false},
		{"not throttled yet", func(o *Options) { o.ThrottleMax = 3 }, false, 9, false, false},
		{"gone meanwhile", func(o *Options) { o.ThrottleMax, o.ThrottleStale = 2, true }, false, 9, true, true},
		{"longer than its session may wait", func(o *Options) { o.ThrottleMax, o.ThrottleLate = 2, true }, false, 9, true, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				r := newRig(t, tc.change)
				other, w := r.connect(), r.connect()
				w.c.link = goneLink{w}
				if tc.quits {
					w.c.timeoutMs = 500
				}
				first := other
				if tc.own {
					first = w
				}
				for _, from := range []*peer{first, other} {
					from.send(proto.OpSetData, set("/", "", -1).rec)
					from.end()
				}
				done := false
				go func() {
					w.reader.viewer.enter(w.c) // by a read that came with it
					w.reader.Serve(w.c, withLengths(frameOf(tc.xid, proto.OpPing, new(proto.Names))))
					w.end()
					done = true
				}()
				synctest.Wait()
				if done == tc.waits || w.yields.Load() > 0 != tc.waits {
					t.Errorf("its request waits: %t, it yielded %d times", !done, w.yields.Load())
				}
				time.Sleep(time.Second)
				r.commitAll()
				synctest.Wait()
				if !done || w.hung != tc.quits {
					t.Errorf("served %t, disconnected %t", done, w.hung)
				}
			})
		})
	}
}

// goneLink is that of a client that is not there any more.
type goneLink struct{ *peer }

func (goneLink) Alive() bool { return false }

func TestTokenBucket(t *testing.T) {
	const ms = time.Millisecond
	type take struct {
		at    time.Duration // since the first
		renew bool
		luck  float64
		want  bool
	}
	for _, tc := range []struct {
		name   string
		bucket *TokenBucket
		takes  []take
	}{
		{"empty, then filled one by one", &TokenBucket{Capacity: 2, FillCount: 1, FillTime: 10 * ms, NewCost: 1, RenewCost: 1}, []take{
			{0, false, 0, true}, {0, true, 0, true}, {0, false, 0, false}, {9 * ms, false, 0, false}, {10 * ms, false, 0, true},
			{19 * ms, false, 0, false}, {20 * ms, false, 0, true}}},
		{"never above its capacity", &TokenBucket{Capacity: 2, FillCount: 1, FillTime: 10 * ms, NewCost: 1, RenewCost: 1}, []take{
			{0, false, 0, true}, {time.Hour, false, 0, true}, {time.Hour, false, 0, true}, {time.Hour, false, 0, false}}},
		{"nor by an overflow", &TokenBucket{Capacity: 2, FillCount: math.MaxInt32, FillTime: time.Nanosecond, NewCost: 1, RenewCost: 1}, []take{
			{0, false, 0, true}, {0, false, 0, true}, {0, false, 0, false}, {100000 * time.Hour, false, 0, true}, {100000 * time.Hour, false, 0, true},
			{100000 * time.Hour, false, 0, false}}},
		{"several at a time", &TokenBucket{Capacity: 5, FillCount: 3, FillTime: 10 * ms, NewCost: 1, RenewCost: 1}, []take{
			{0, false, 0, true}, {0, false, 0, true}, {0, false, 0, true}, {0, false, 0, true}, {0, false, 0, true}, {0, false, 0, false},
			{10 * ms, false, 0, true}, {10 * ms, false, 0, true}, {10 * ms, false, 0, true}, {10 * ms, false, 0, false}}},
		{"fractions of the time are kept", &TokenBucket{Capacity: 1, FillCount: 1, FillTime: 10 * ms, NewCost: 1, RenewCost: 1}, []take{
			{0, false, 0, true}, {15 * ms, false, 0, true}, {20 * ms, false, 0, true}, {29 * ms, false, 0, false}, {30 * ms, false, 0, true}}},
		{"weights", &TokenBucket{Capacity: 6, FillCount: 3, FillTime: 10 * ms, NewCost: 3, RenewCost: 2}, []take{
			{0, false, 0, true}, {0, true, 0, true}, {0, true, 0, false}, {0, false, 0, false}, // one left
			{10 * ms, true, 0, true}, {10 * ms, true, 0, true}, {10 * ms, true, 0, false}}},
		{"never refilled", &TokenBucket{Capacity: 1, FillCount: 0, FillTime: 10 * ms, NewCost: 1, RenewCost: 1}, []take{
			{0, false, 0, true}, {time.Hour, false, 0, false}}},
		{"dropped at random after it was empty", &TokenBucket{Capacity: 1, FillCount: 1, FillTime: 100 * ms, NewCost: 1, RenewCost: 1,
			FreezeTime: 10 * ms, Increase: 0.5, Decrease: 0.25}, []take{
			{0, false, 0, true},            // empty
			{5 * ms, false, 0.49, false},   // no token
			{10 * ms, false, 0.49, false},  // no token; probability 0.5 from here on
			{100 * ms, false, 0.99, true},  // full at the change: 0.25, by luck a token
			{105 * ms, false, 0.0, false},  // frozen
			{110 * ms, false, 0.0, false},  // empty: 0.75
			{120 * ms, false, 0.0, false},  // 1 at most
			{130 * ms, false, 0.0, false},  // still 1
			{200 * ms, false, 0.74, false}, // full: 0.75, dropped with a token at hand
			{200 * ms, false, 0.75, true}}},
		{"less often again while few are missing", &TokenBucket{Capacity: 4, FillCount: 4, FillTime: 100 * ms, NewCost: 1, RenewCost: 1,
			FreezeTime: 10 * ms, Increase: 1, Decrease: 0.5, Margin: 0.5}, []take{
			{0, false, 0, true}, {0, false, 0, true}, {0, false, 0, true}, {0, false, 0, true},
			{10 * ms, false, 0.9, false}, // 1
			{100 * ms, false, 0.5, true}, // full: 0.5
			{100 * ms, false, 0.4, false},
			{110 * ms, false, 0, true},   // one is missing: 0
			{111 * ms, false, 0, true},   // two left
			{120 * ms, false, 0, true}}}, // one left
		{"no random drop without a freeze time", &TokenBucket{Capacity: 1, FillCount: 1, FillTime: 100 * ms, NewCost: 1, RenewCost: 1, Increase: 1, FreezeTime: -1}, []take{
			{0, false, 0, true}, {50 * ms, false, 0, false}, {100 * ms, false, 0, true}}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			start := time.Unix(1700000000, 0)
			b := tc.bucket
			for i, k := range tc.takes {
				if got := b.take(k.renew, start.Add(k.at), k.luck); got != k.want {
					t.Fatalf("connection %d at %v: %t, with %d tokens and probability %g", i+1, k.at, got, b.tokens, b.drop)
				}
			}
		})
	}
}
