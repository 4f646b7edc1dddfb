// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/request/query"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

// sendInBackground serves requests on another goroutine. done reports whether all are served.
func (w *peer) sendInBackground(requests ...step) (done func() bool) {
	var served atomic.Bool
	go func() {
		for _, q := range requests {
			w.send(q.op, q.rec)
			w.end()
		}
		served.Store(true)
	}()
	return served.Load
}

// The client port cannot close while a reader waits for a write that is never committed.
func TestDrainReleasesReaders(t *testing.T) {
	for _, tc := range []struct {
		name   string
		limit  func(*Options)
		behind step
	}{
		{"queued reads", nil, get("/", false)},
		{"bytes of writes", func(o *Options) { o.WritingMax = 1 }, mk("/b", 0)},
		{"outstanding requests", func(o *Options) { o.OutstandingMax = 1 }, mk("/b", 0)},
		{"throttle", func(o *Options) { o.ThrottleMax = 1 }, get("/", false)},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			w := newRig(t, tc.limit).connect()
			w.send(proto.OpCreate, mk("/a", 0).rec)
			w.end()
			done := w.sendInBackground(slices.Repeat([]step{tc.behind}, 3*readsQueued)...)
			testutil.Await(t, "the reader to wait", func() bool { return w.yields.Load() > 0 })
			ctx, cancel := context.WithCancel(t.Context())
			cancel()
			w.p.Drain(ctx)
			testutil.Await(t, "the reader to return", done)
			if n := w.c.Waiting(); n > readsQueued+2 {
				t.Errorf("%d requests are queued", n)
			}
		})
	}
}

// A small write waits for one large write, not for the next one too.
func TestSmallWritesPassBetweenLargeOnes(t *testing.T) {
	r := newRig(t, func(o *Options) { o.WritingMax = 1000 })
	much, little := r.connect(), r.connect()
	large, small := set("/", strings.Repeat("x", 1001), -1), set("/", "", -1)
	for _, s := range []struct {
		*peer
		step
	}{{little, small}, {much, large}, {little, small}} { // a single large write does not wait
		s.send(s.op, s.rec)
		s.end()
	}
	r.commit(2)
	done := much.sendInBackground(large)
	testutil.Await(t, "the reader to wait", func() bool {
		return done() || r.p.admission.outstanding.waiters.Load() > 0 && much.c.admission.blocked.Load()
	})
	if done() {
		t.Fatal("the second large write is prepared before the small one is applied")
	}
	r.commit(1)
	testutil.Await(t, "the second large write", done)
	r.commitAll()
	r.nothingInFlight()
}

// After a large write of a client, the others get as much time as it has waited for that.
func TestLargeWritesLeaveAGap(t *testing.T) {
	value, small := set("/", strings.Repeat("x", 10_001), -1), set("/", "", -1)
	long := all(slices.Repeat([]step{small}, freeSteps+40)...) // far fewer bytes
	for _, tc := range []struct {
		name      string
		large     step
		others    bool
		took, gap time.Duration
	}{
		{"alone", value, false, 20 * time.Millisecond, 0},
		{"beside others", value, true, 20 * time.Millisecond, 20 * time.Millisecond},
		{"a long multi", long, true, 20 * time.Millisecond, 20 * time.Millisecond},
		{"a slow disk", value, true, 2 * time.Second, longestGap},
	} {
		testutil.VirtualTime(t, func(t *testing.T) {
			r := newRig(t, func(o *Options) { o.WritingMax = 10_000 })
			much, little := r.connect(), r.connect()
			if much.ask(small.op, small.rec); tc.others {
				little.ask(small.op, small.rec)
			}
			done := much.sendInBackground(tc.large, small)
			time.Sleep(tc.took)
			r.commitAll()
			began := time.Now()
			for synctest.Wait(); !done() && time.Since(began) < time.Minute; synctest.Wait() {
				time.Sleep(time.Millisecond)
			}
			if gap := time.Since(began); gap != tc.gap {
				t.Errorf("%s: the second write follows after %v, want %v", tc.name, gap, tc.gap)
			}
			r.commitAll()
			r.nothingInFlight()
		})
	}
}

func TestTurnIgnoresLaterRequests(t *testing.T) {
	var g inflightCounter
	g.decreased.L = &g.mu
	g.n.Add(2)
	var done atomic.Bool
	go func() {
		g.waitTurn(func() bool { return false })
		done.Store(true)
	}()
	testutil.Await(t, "the wait", func() bool { return g.waiters.Load() > 0 })
	g.n.Add(5)
	g.sub(2)
	testutil.Await(t, "its end", done.Load)
}

// No later role sends the writes of a pipeline that drains, so Drain does not wait for one.
func TestElectionEndsDrain(t *testing.T) {
	t.Parallel()
	w := newRig(t, nil).connect()
	w.send(proto.OpCreate, mk("/a", 0).rec)
	w.end()
	var drained atomic.Bool
	go func() {
		w.p.Drain(t.Context())
		drained.Store(true)
	}()
	testutil.Await(t, "Drain to begin", w.p.closed.Load)
	w.p.Suspend()
	testutil.Await(t, "Drain to return", drained.Load)
}

// A write that is refused without a transaction still waits in the queue for its turn.
func TestRefusedWritesAreBounded(t *testing.T) {
	for _, tc := range []struct {
		name       string
		data, most int
	}{
		{"by number", 0, readsQueued + 1},
		{"by bytes", 4000, 3},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := newRig(t, func(o *Options) { o.WritingMax = 10_000 })
			w := r.connect()
			r.p.Suspend()
			refused := step{proto.OpCreateTTL, &proto.CreateTTL{Path: "/a", Data: make([]byte, tc.data), ACL: everyone, TTL: -1}}
			const sent = 3 * readsQueued
			done := w.sendInBackground(slices.Repeat([]step{refused}, sent)...)
			testutil.Await(t, "the reader to wait", func() bool { return w.yields.Load() > 0 || done() })
			if n := w.c.Waiting(); n != tc.most {
				t.Errorf("%d requests are queued, want %d", n, tc.most)
			}
			r.p.changeRole(newLeader(r.p, r, r.p.adoptTree(false)), 0, func() {})
			testutil.Await(t, "all replies", func() bool { r.commitAll(); return done() && len(w.read()) == sent && w.c.Waiting() == 0 })
			if n := w.c.queue.writeBytes.Load(); n != 0 {
				t.Errorf("%d bytes are still counted", n)
			}
		})
	}
}

// A session is kept alive while its reader waits. The requests that were received
// before the wait must not take that time back.
func TestOldRequestKeepsDeadline(t *testing.T) {
	r := newRig(t, nil)
	w := r.connect()
	w.c.touch(r.p.now() + time.Minute)
	want := w.c.session.Deadline()
	w.send(proto.OpGetData, get("/", false).rec) // received a minute before that touch
	if got := w.c.session.Deadline(); got != want {
		t.Errorf("the deadline has moved from %d to %d ms", want, got)
	}
}

// A client may leave hundreds of requests behind when its connection breaks.
func TestNoLargeRepliesForBrokenConnection(t *testing.T) {
	w := newRig(t, nil).connect()
	w.populate("/a", 2*query.LongList)
	w.ask(proto.OpSetData, set("/a", strings.Repeat("x", 500_000), -1).rec)
	w.c.out.Discard()
	for _, op := range []proto.OpCode{proto.OpGetData, proto.OpGetChildren} {
		var v viewer
		var rest deferredWork
		w.c.serveRead(&v, &request{op: op, operation: lookup(op), body: frameOf(1, op, get("/a", false).rec)[headerLen:]}, &rest)
		if v.close(); rest.needs > 0 || rest.build != nil {
			t.Errorf("the reply to %v is built", op)
		}
	}
}
