// SPDX-License-Identifier: Apache-2.0

package pipeline_test

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/request/pipeline"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

// Clients of all servers write, read and sync on their own goroutines, through
// elections and broken links. No request is executed twice, and only a client that
// is disconnected misses a reply.
func TestConcurrentClients(t *testing.T) {
	e := newEnsemble(t, realTime)
	setup := e.leader.openSession()
	const clients = 9
	for i := range clients {
		setup.send(parse(fmt.Sprint("create /c", i)))
	}
	e.settle()
	var finished, replies atomic.Int32
	for i := range clients {
		go func() {
			defer finished.Add(1)
			replies.Add(runBusyClient(t, e.servers[i%3], i))
		}()
	}
	rnd := rand.New(rand.NewPCG(9, 9))
	for finished.Load() < clients {
		for range rnd.IntN(40) {
			s := e.servers[rnd.IntN(3)]
			s.deliverToLeader(rnd.IntN(8))
			e.commit(rnd.IntN(8))
			e.confirmQuorum()
			s.deliverFromLeader(rnd.IntN(8))
		}
		switch k, s := rnd.IntN(100), e.servers[rnd.IntN(3)]; {
		case k < 50:
			e.settle()
		case k < 53:
			e.beginElection(rnd.IntN(e.proposed() - e.committed + 1))
			e.elect(s)
		case k < 56 && s != e.leader:
			s.loseLeader()
			s.join()
		}
	}
	for _, s := range e.servers {
		testutil.Eventually(t, "the last requests", func() bool { e.settle(); return s.p.Outstanding() == 0 && s.p.Unanswered() == 0 })
	}
	e.checkConsistent()
	e.checkExecutedOnce()
	if least := testutil.Sample(334, 1000); int(replies.Load()) < least {
		t.Errorf("want at least %d replies", least)
	}
	t.Logf("%d replies, %d transactions, %d epochs", replies.Load(), e.proposed(), e.epoch>>32)
}

func runBusyClient(t *testing.T, s *server, i int) (replies int32) {
	rnd := rand.New(rand.NewPCG(uint64(i), 1))
	path := fmt.Sprint("/c", i)
	write, sync := parse("setData "+path+` "data"`), parse("sync "+path)
	mix := []request{parse("getData " + path), parse("getData " + path + " watch"), sync, sync, write, write, write, write}
	var c *client
	for range testutil.Sample(100, 300) {
		for c == nil || c.disconnected.Load() {
			if c != nil {
				c.close()
			}
			c = s.connect(proto.ConnectRequest{})
			testutil.Eventually(t, "a session", func() bool { return c.established() || c.disconnected.Load() })
		}
		if t.Failed() {
			break
		}
		first := c.xid + 1
		for range 1 + rnd.IntN(6) {
			c.send(mix[rnd.IntN(len(mix))])
		}
		testutil.Eventually(t, "a reply", func() bool { _, ok := c.replyTo(c.xid); return ok || c.disconnected.Load() })
		if c.disconnected.Load() {
			continue
		}
		for xid := first; xid <= c.xid; xid++ {
			if r, ok := c.replyTo(xid); !ok || r.code != proto.OK {
				t.Errorf("client %d, xid %d: answered %t, %v", i, xid, ok, r.code)
			}
			replies++
		}
	}
	return replies
}

// The leader waits for a follower's reply to its ping, so Touches must not wait for
// a lock that a request or the statistics may hold.
func TestTouchesDoNotBlock(t *testing.T) {
	follower := newEnsemble(t, realTime).servers[1]
	follower.openSession().send(parse("getData /"))
	var got []pipeline.Touch
	follower.p.EachClient(func(c *pipeline.Client) {
		follower.p.WithRequestLocks(c, func() {
			result := make(chan []pipeline.Touch, 1)
			go func() { result <- follower.p.Leases().Touches(follower.p.Now()) }()
			select {
			case got = <-result:
			case <-time.After(testutil.Patience):
				t.Error("Touches waits for a request")
			}
		})
	})
	if len(got) != 1 {
		t.Errorf("touches %v, want one", got)
	}
}

// A session cannot move to a follower while the leader prepares one of its requests.
// The follower's sync, which comes next, would overtake that request.
func TestSessionMovesBetweenRequests(t *testing.T) {
	e := newEnsemble(t, realTime, reconfigEnabled)
	c := e.leader.openSession()
	want := e.proposed() + 1
	moved := make(chan int, 1)
	e.checkReconfig = func() proto.Code {
		go func() {
			e.leader.p.RevalidateRemote(2, c.session(), 30000)
			moved <- e.proposed()
		}()
		select {
		case n := <-moved:
			moved <- n
		case <-time.After(5 * time.Millisecond): // the move waits, as it should
		}
		return proto.ErrNewConfigNoQuorum
	}
	c.send(parse("reconfig"))
	if got := <-moved; got != want {
		t.Errorf("the session moved after %d proposals, want %d", got, want)
	}
	e.checkConsistent()
}

// A leader is elected again while it works through a list of expired sessions. The
// rest of them expire in the new epoch.
func TestElectionWhileSessionsExpire(t *testing.T) {
	log := &logHook{slog.DiscardHandler, func() {}}
	e := newEnsemble(t, func(o *pipeline.Options) {
		if o.ServerID == 1 {
			o.Logger = slog.New(log)
		}
	})
	for range 5 {
		e.servers[1].openSession().send(parse("create /e- ephemeral sequential"))
	}
	e.settle()
	log.onRecord = sync.OnceFunc(func() { e.elect(e.leader) }) // at the first "session expired"
	e.clock.advance(70 * time.Second)
	e.checkConsistent()
	if n, left := e.leader.p.Sessions().Len(), e.leader.znodes(); n != 0 || len(left) != 0 || e.epoch>>32 != 2 {
		t.Errorf("epoch %d has %d sessions and the znodes %q, want epoch 2 with none", e.epoch>>32, n, left)
	}
}

type logHook struct {
	slog.Handler
	onRecord func()
}

func (h *logHook) Enabled(context.Context, slog.Level) bool  { return true }
func (h *logHook) Handle(context.Context, slog.Record) error { h.onRecord(); return nil }

// startBlocked runs f on a goroutine of the synctest bubble, and checks that it blocks.
func startBlocked(t *testing.T, f func()) (done chan struct{}) {
	t.Helper()
	done = make(chan struct{})
	go func() { f(); close(done) }()
	synctest.Wait()
	select {
	case <-done:
		t.Fatal("the call does not block")
	default:
	}
	return done
}

// checkReturned checks that the call of startBlocked blocks no longer.
func checkReturned(t *testing.T, done chan struct{}) {
	t.Helper()
	synctest.Wait()
	select {
	case <-done:
	default:
		t.Fatal("the call still blocks")
	}
}

func TestDrainWaitsForWritesInFlight(t *testing.T) {
	for at, role := range []string{"leader", "follower"} {
		testutil.VirtualTime(t, func(t *testing.T) {
			e := newEnsemble(t, realTime)
			c := e.servers[at].openSession()
			early := c.send(parse("create /early"))
			done := startBlocked(t, func() { c.server.p.Drain(t.Context()) })
			late := c.send(parse("create /late"))
			e.checkConsistent()
			checkReturned(t, done)
			if r, ok := c.replyTo(early); !ok || r.code != proto.OK {
				t.Errorf("%s: the write in flight: answered %t, %v", role, ok, r.code)
			}
			if _, ok := c.replyTo(late); ok {
				t.Errorf("%s: a write after Drain is answered", role)
			}
		})
	}
}

func TestDrainDoesNotWaitForALeader(t *testing.T) {
	e := newEnsemble(t)
	c := e.servers[1].openSession()
	e.beginElection(all)
	c.send(parse("create /a"))
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Patience)
	defer cancel()
	c.server.p.Drain(ctx)
	if n := c.server.p.Outstanding(); n != 0 || !c.disconnected.Load() || ctx.Err() != nil {
		t.Errorf("%d requests are outstanding; disconnected: %t; %v", n, c.disconnected.Load(), ctx.Err())
	}
}

// A reader blocks when too many reads wait behind a write. A disconnect frees it.
func TestDisconnectFreesTheReader(t *testing.T) {
	const maxQueuedReads = 32
	testutil.VirtualTime(t, func(t *testing.T) {
		c := newEnsemble(t, realTime).servers[1].openSession()
		c.send(parse("create /a"))
		done := startBlocked(t, func() {
			for range 2 * maxQueuedReads {
				c.send(parse("getData /"))
			}
		})
		if got, want := c.conn.Waiting(), 1+maxQueuedReads+1; got != want {
			t.Errorf("the reader blocks with %d requests queued, want %d", got, want)
		}
		c.server.p.DisconnectAll()
		checkReturned(t, done)
		if n := c.conn.Waiting(); n != 0 {
			t.Errorf("%d requests are still queued", n)
		}
	})
}
