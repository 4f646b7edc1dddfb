// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/jute"
	"paddock/proto"
	"paddock/zk"
)

// newSpread is newCluster with an address of its own for each server: the port
// of observer masters is the same on all of them.
func newSpread(t *testing.T, roles, extra string) *cluster {
	t.Helper()
	if testnet.Of(t) == nil {
		ln, err := net.Listen("tcp", "127.0.0.2:0")
		if err != nil {
			t.Skipf("this system has one loopback address only: %v", err)
		}
		ln.Close()
	}
	c := newCluster(t, roles, fmt.Sprintf("observerMasterPort=%d\n%s", freePort(t), extra))
	for i := range c.Members {
		c.Members[i] = strings.Replace(c.Members[i], "127.0.0.1", fmt.Sprintf("127.0.0.%d", i+1), 1)
	}
	return c
}

// master is the server that another one learns from.
func (c *cluster) master(sid int) int { return int(c.Server(sid).Local().Health().Master) }

// Observers can learn from followers. Clients that write or sync through them see no
// difference, even when that follower or the leader stops.
func TestObserversBehindFollowers(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newSpread(t, "pppoo", "")
		c.Start()
		lead := c.Leader()
		for sid := 4; sid <= 5; sid++ {
			if m := c.master(sid); m == lead || m < 1 || m > 3 {
				t.Errorf("observer %d learns from %d, and %d leads", sid, m, lead)
			}
		}
		c.await("the followers counting the observers, and the leader none", func() bool {
			n := 0
			for sid := 1; sid <= 3; sid++ {
				if h := c.Server(sid).Local().Health(); sid != lead {
					n += h.SyncedObservers
				} else if h.SyncedObservers != 0 || h.SyncedFollowers != 2 || h.Learners != 2 {
					return false
				}
			}
			return n == 2
		})
		if got := c.ask(c.master(4), "mntr"); !strings.Contains(got, "zk_synced_observers\t") || strings.Contains(got, "zk_synced_observers\t0\n") {
			t.Errorf("mntr of an observer master: %q", got)
		}
		if got, want := c.ask(4, "mntr"), fmt.Sprintf("zk_observer_master_id\t%d\n", c.master(4)); !strings.Contains(got, want) {
			t.Errorf("mntr of an observer: %q, want %q", got, want)
		}
		var paths []string
		write := func(what string, through ...int) {
			for _, sid := range through {
				cl := c.connect(sid)
				paths = append(paths, c.fill(cl, fmt.Sprintf("%s-%d", what, sid), 5)...)
				cl.Close()
			}
			for _, n := range c.Servers {
				if n.Running() {
					c.has(n.ID, paths...)
				}
			}
			c.agree()
		}
		write("all", 1, 2, 3, 4, 5)

		// A follower relays at once, and not with its next answer to a ping.
		cl := c.connect(4)
		begun := time.Now()
		c.fill(cl, "quick", 5)
		if took := time.Since(begun); took != 0 {
			t.Errorf("writes through an observer waited %v for timers", took)
		}
		cl.Close()

		gone := c.master(4)
		c.Kill(gone)
		c.Leader()
		write("without-master", 4, 5)
		c.Start(gone)
		c.Leader()
		lead = c.Leader()
		c.Kill(lead)
		c.Leader()
		write("without-leader", 4, 5)
		c.Start(lead)
		c.Leader()

		c.Kill(5)
		late := c.fill(c.connect(4), "late", 5)
		c.Start(5)
		c.Leader()
		c.said(5, "observing - synchronization - diff")
		c.wipeAndReturn(4)
		paths = append(paths, late...)
		write("again", 4, 5)
	})
}

// wipeAndReturn takes a server's data away.
func (c *cluster) wipeAndReturn(sid int) {
	c.t.Helper()
	c.Stop(sid)
	c.wipe(sid)
	c.Start(sid)
	c.Leader()
}

// A session lives for as long as its client pings an observer behind a follower,
// and moves between servers like any other.
func TestSessionsBehindAFollower(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newSpread(t, "ppoo", "")
		c.Start()
		c.Leader()
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		idle := c.brief(3)
		_, err := idle.Create(ctx, "/idle", nil, zk.OpenACL, zk.Ephemeral)
		c.must(err)

		// Through the two observers, which are behind one follower, and that follower,
		// in turns: no server may answer for another.
		mover := c.brief(3)
		_, err = mover.Create(ctx, "/moves", nil, zk.OpenACL, zk.Ephemeral)
		c.must(err)
		id, passwd := mover.SessionID(), mover.Passwd()
		for i := range 16 { // four timeouts
			to := []int{4, c.master(4), 3}[i%3]
			mover.Detach() // or it would take its session back
			mover = c.brief(to, zk.WithSession(id, passwd))
			if _, err := mover.Set(ctx, "/moves", fmt.Append(nil, i), int32(i)); err != nil {
				t.Fatalf("write %d, through server %d: %v", i, to, err)
			}
			time.Sleep(shortest / 4)
		}
		for sid := 1; sid <= 4; sid++ {
			own := c.connect(sid)
			c.must(own.Sync(ctx, "/"))
			for _, path := range []string{"/idle", "/moves"} {
				if _, there, err := own.Exists(ctx, path); err != nil || !there {
					t.Errorf("server %d shows the ephemeral znode %s of a live session: %t, %v", sid, path, there, err)
				}
			}
			own.Close()
		}
		c.must(mover.Close())
		idle.Detach()
		own := c.connect(4)
		defer own.Close()
		c.await("the ephemeral znodes gone with their sessions", func() bool {
			kids, err := own.Children(ctx, "/")
			return err == nil && len(kids) == 1 // /zookeeper
		})
	})
}

// An observer may leave out the log: it has everything until it restarts, and
// then gets it again.
func TestObserverWithoutALog(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppo", "syncEnabled=false")
		c.Start()
		c.Leader()
		cl := c.connect(3)
		paths := c.fill(cl, "first", 10)
		c.has(3, paths...)
		c.agree()
		voters, own := c.logs(1), c.logs(3)
		if len(voters) == 0 || len(own) != 0 {
			t.Errorf("logs of a voter: %v, of the observer: %v", voters, own)
		}
		cl.Detach()
		c.Kill(3)
		paths = append(paths, c.fill(c.connect(1), "second", 10)...)
		c.Start(3)
		c.Leader()
		c.has(3, paths...)
		c.agree()
		lead := c.Leader()
		c.Kill(lead)
		c.Start(lead)
		c.Leader()
		paths = append(paths, c.fill(c.connect(3), "third", 10)...)
		c.has(3, paths...)
		c.agree()
	})
}

// A client of an observer that comes to another follower is heard there, also if it
// has been a client of that follower. Its session is still the first one's for the
// leader, so it may have to connect again, but not to wait until it gives up.
func TestObserverComesWhereItsClientWas(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newSpread(t, "pppo", "maxSessionTimeout=120000")
		c.Start()
		lead, first := c.Leader(), c.master(4)
		next := 1 + 2 + 3 - lead - first
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		connect := func(sid int, opts ...zk.Option) *zk.Client {
			return servertest.Connect(t, c.Addr(sid), append(opts, zk.WithSessionTimeout(2*time.Minute))...)
		}
		before := connect(next)
		_, err := before.Create(ctx, "/a", nil, zk.OpenACL, zk.Ephemeral)
		c.must(err)
		before.Detach()
		cl := connect(4, zk.WithSession(before.SessionID(), before.Passwd()))
		defer cl.Close()
		c.Kill(first)
		c.await("the observer behind the other follower", func() bool { return c.master(4) == next })
		if _, err = cl.Set(ctx, "/a", nil, -1); err != nil {
			t.Log(err)
			_, err = cl.Set(ctx, "/a", nil, -1)
		}
		c.must(err)
	})
}

// A follower whose address changes serves observers where they look for it.
func TestObserverMasterMoves(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newSpread(t, "ppo", "reconfigEnabled=true\nskipACL=yes")
		c.Start()
		lead, follower := c.Leader(), c.master(3)
		line := strings.Replace(c.Members[follower-1], fmt.Sprintf("127.0.0.%d", follower), "127.0.0.9", 1)
		line = fmt.Sprintf("%s;127.0.0.1:%d", line, c.Server(follower).Port())
		null := jute.Null()
		if _, code := c.reconfig(lead, proto.Reconfig{Joining: line, Leaving: null, NewMembers: null, CurConfigID: -1}); code != proto.OK {
			t.Fatal(code)
		}
		c.with("the new address", func(text string) bool { return strings.Contains(text, "127.0.0.9") })
		c.Kill(3)
		c.Start(3)
		if now := c.Leader(); now != lead || c.master(3) != follower {
			t.Errorf("%d leads and the observer learns from %d", now, c.master(3))
		}
	})
}

// A server that follows and is no member yet does not complain that no observer can be
// served: none looks for it. Once it is a member, they do.
func TestObserverMasterJoins(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newSpread(t, "pp", "reconfigEnabled=true\nskipACL=yes")
		c.Start()
		c.Leader()
		line := strings.Replace(c.Add('p'), "127.0.0.1", "127.0.0.3", 1)
		c.Members = append(c.Members, line)
		c.Start(3)
		lead := c.Leader()
		if got := c.Server(3).Log.String(); strings.Contains(got, "level=ERROR") {
			t.Errorf("it said %s", got)
		}
		null := jute.Null()
		if _, code := c.reconfig(lead, proto.Reconfig{Joining: fmt.Sprintf("%s;127.0.0.1:%d", line, c.Server(3).Port()), Leaving: null, NewMembers: null, CurConfigID: -1}); code != proto.OK {
			t.Fatal(code)
		}
		port := c.load(lead).Ensemble.ObserverMasterPort // the new member's own file may not have it as a member yet
		c.await("the new member's port for observers", func() bool { return c.listens(fmt.Sprintf("127.0.0.3:%d", port)) })
	})
}

// The follower does not take the request for a late one, though the session is its own.
func TestAnObserverEndsASessionOfItsMaster(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newSpread(t, "pppo", "")
		c.Start()
		c.Leader()
		victim := c.connect(c.master(4))
		if err := c.connect(4).Sync(t.Context(), "/"); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), testutil.Patience)
		defer cancel()
		if _, err := c.Server(4).Local().EndSession(ctx, victim.SessionID()); err != nil {
			t.Fatal(err)
		}
		c.await("the client's expiry", func() bool { return victim.State() == zk.Expired })
	})
}
