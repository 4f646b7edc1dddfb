// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/request/pipeline"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

// A leader that is not to serve clients lets them go at once, and those that it
// has when it becomes the leader.
func TestLeaderServesNobody(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "leaderServes=no")
		c.Start()
		lead := c.Leader()
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		if _, err := zk.Connect(ctx, c.Addr(lead), zk.WithConnectRounds(2), zk.WithDialer(c.dialer)); err == nil {
			t.Error("a client was let in by the leader")
		}
		nc := mustDial(t, c.Addr(lead))
		_, err := nc.Write(append([]byte{0, 0, 0, 44}, make([]byte, 44)...)) // ConnectRequest, all zero, with an empty password
		c.must(err)
		if n, err := nc.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("a handshake with the leader: %d bytes, %v", n, err)
		}
		if got := c.ask(lead, "srvr"); got != "This ZooKeeper instance is not currently serving requests\n" {
			t.Errorf("srvr: %q", got)
		}
		a := c.Server(lead).Local().Admin()
		if got := fmt.Sprint(a.Command("monitor", nil, nil)); !strings.Contains(got, "server_state leader") {
			t.Errorf("the admin server's monitor is %s, want the state leader", got)
		}

		cl := c.connect()
		paths := c.fill(cl, "before", 5)
		c.Kill(lead)
		next := c.Leader()
		// A client that was connected to the new leader throughout.
		c.await("no client with the new leader", func() bool {
			n := 0
			c.Server(next).Local().Port().Each(func(*pipeline.Client) { n++ })
			return n == 0
		})
		paths = append(paths, c.fill(cl, "after", 5)...)
		c.Start(lead)
		c.Leader()
		for sid := 1; sid <= 3; sid++ {
			if sid != next {
				c.has(sid, paths...)
			}
		}
		c.agree()
	})
}

// A participant that no membership has takes part in everything but decisions.
func TestNonVotingFollower(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		c.Start()
		lead := c.Leader()
		paths := c.fill(c.connect(lead), "before", 5)
		c.Members = append(c.Members, c.Add('p'))
		c.Start(4)
		if l := c.Leader(); l != lead {
			t.Fatalf("server %d leads, it was %d", l, lead)
		}
		c.await("the leader with a follower that has no vote", func() bool {
			h := c.Server(lead).Local().Health()
			return h.SyncedNonVoting == 1 && h.SyncedFollowers == 2 && h.Voters == 3
		})
		paths = append(paths, c.fill(c.connect(4), "through-it", 5)...)
		c.has(4, paths...)
		c.agree()
		for _, sid := range others(lead) {
			c.Kill(sid)
		}
		c.await("no quorum, though half of the servers are there", func() bool {
			return !c.Server(lead).Local().Health().Serving && !c.Server(4).Local().Health().Serving
		})
	})
}

// Votes have weights: one heavy server decides alone, two light ones do not.
func TestWeightsDecide(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "group.1=1:2:3\nweight.1=3\nweight.2=1\nweight.3=1")
		c.Start()
		c.Leader()
		paths := c.fill(c.connect(1), "three", 5)
		c.Kill(2)
		c.Kill(3)
		if lead := c.Leader(); lead != 1 {
			t.Fatalf("server %d leads", lead)
		}
		paths = append(paths, c.fill(c.connect(1), "alone", 5)...)
		c.Start(2, 3)
		c.Leader()
		c.has(3, paths...)
		c.agree()
		c.Kill(1)
		c.await("no quorum of two light servers", func() bool {
			return !c.Server(2).Local().Health().Serving && !c.Server(3).Local().Health().Serving
		})
		c.Start(1)
		c.Leader()
		c.has(2, paths...)
	})
}

// The zxids of an epoch end, again and again: no client notices. Each keeps its
// connection, and each request is executed once.
func TestEpochsEndUnnoticed(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		const last, each = 150, 250
		c := newCluster(t, "ppp", "")
		for _, s := range c.Servers {
			s.Hooks.CounterMax = last
		}
		c.slowDisks() // or so many epochs pass during one election that a follower needs the tree
		c.Start()
		first := c.Server(c.Leader()).Local().Health().Epoch
		connections := func() (n int64) {
			for _, n1 := range c.Servers {
				n += n1.Local().Pipe().Counts().Connections.Load()
			}
			return n
		}
		ctx, cancel := context.WithTimeout(context.Background(), 2*patience)
		defer cancel()
		var clients []*zk.Client
		for sid := 1; sid <= 3; sid++ {
			for range 2 {
				clients = append(clients, c.connect(sid))
			}
		}
		before := connections()
		var longest atomic.Int64
		var wg sync.WaitGroup
		for i, cl := range clients {
			wg.Go(func() {
				path := fmt.Sprintf("/w%d", i)
				if _, err := cl.Create(ctx, path, nil, zk.OpenACL, 0); err != nil {
					t.Errorf("client %d: %v", i, err)
					return
				}
				for v := range int32(each) {
					at := time.Now()
					if _, err := cl.Set(ctx, path, fmt.Append(nil, v), v); err != nil {
						t.Errorf("client %d: write %d: %v", i, v, err)
						return
					}
					longest.Store(max(longest.Load(), int64(time.Since(at))))
				}
			})
		}
		wg.Wait()
		if now := connections(); now != before {
			t.Errorf("%d clients have connected again", now-before)
		}
		lead := c.Leader()
		h := c.Server(lead).Local().Health()
		if h.Epoch-first < int64(len(clients)*each/last) {
			t.Errorf("epoch %d, it was %d: the epochs did not end", h.Epoch, first)
		}
		if got := c.ask(lead, "mntr"); h.ZxidsLeft > last || !strings.Contains(got, "zk_paddock_epoch_zxids_left\t") {
			t.Errorf("%d zxids are left of %d; mntr: %q", h.ZxidsLeft, last, got)
		}
		c.agree()
		if waited := time.Duration(longest.Load()); waited > 2*time.Second {
			t.Errorf("a client waited %v for an answer, which is more than a tick", waited)
		}
	})
}
