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
	"paddock/proto"
	"paddock/zk"
)

// at is a client that begins at one server and may go to all.
func (c *cluster) at(sid int, timeout time.Duration, more ...zk.Option) *zk.Client {
	c.t.Helper()
	var addrs []string
	for _, n := range c.Servers {
		addrs = append(addrs, fmt.Sprintf("127.0.0.1:%d", n.Port()))
	}
	home, first := addrs[sid-1], true
	dial := func(ctx context.Context, addr string) (net.Conn, error) {
		if first {
			addr, first = home, false
		}
		return c.dialer(ctx, addr)
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	cl, err := zk.Connect(ctx, strings.Join(addrs, ","), append(more, zk.WithSessionTimeout(timeout), zk.WithDialer(dial))...)
	c.must(err)
	c.t.Cleanup(func() { cl.Detach() })
	return cl
}

// clients is how many connections a server has.
func (c *cluster) clients(sid int) (n int) {
	c.Server(sid).Local().Port().Each(func(*pipelineClient) { n++ })
	return n
}

// An isolated follower disconnects a client, not at once, but in time for it to resume its
// session on another server.
func TestIsolatedFollowerDisconnectsInTime(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		const timeout = 8 * time.Second
		c, net := newCluster(t, "ppp", "maxSessionTimeout=60000"), testnet.Of(t)
		c.Start(1, 2, 3)
		lead := c.Leader()
		isolated := others(lead)[0]
		cl := c.at(isolated, timeout)
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		_, err := cl.Create(ctx, "/mine", nil, zk.OpenACL, zk.Ephemeral)
		c.must(err)
		id := cl.SessionID()
		// One with a longer timeout stays for longer.
		patient := c.at(isolated, 60*time.Second)
		c.await("two clients there", func() bool { return c.clients(isolated) == 2 })

		began := time.Now()
		net.Partition(isolated)
		c.await("the client disconnected", func() bool { return c.clients(isolated) == 1 })
		kept := time.Since(began)
		// Its last ping may have been a third of the timeout ago.
		if kept < timeout/3 || kept > timeout {
			t.Errorf("disconnected after %v, with a timeout of %v", kept, timeout)
		}
		c.create(cl, "/elsewhere")
		if took := time.Since(began); took > timeout {
			t.Errorf("served elsewhere after %v", took)
		}
		if cl.SessionID() != id {
			t.Errorf("session %v became %v", id, cl.SessionID())
		}
		if stat, there, err := cl.Exists(ctx, "/mine"); err != nil || !there || stat.EphemeralOwner != int64(id) {
			t.Errorf("the ephemeral znode: %t, %v", there, err)
		}
		t.Logf("disconnected after %v, served elsewhere after %v", kept.Round(time.Millisecond), time.Since(began).Round(time.Millisecond))

		// The other one is kept until the server is back.
		net.Partition()
		c.must(patient.Sync(ctx, "/"))
		if n := c.clients(isolated); n != 1 {
			t.Errorf("%d clients are left", n)
		}
		for sid := 1; sid <= 3; sid++ {
			if n := c.Server(sid).Local().Pipe().Counts().Expired.Load(); n != 0 {
				t.Errorf("server %d expired %d sessions", sid, n)
			}
		}
	})
}

// A leader that was deposed and does not know it shows old data; behind a sync
// it shows none, and neither does a follower of it.
func TestSyncIsABarrier(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, net := newCluster(t, "ppppp", "maxSessionTimeout=60000"), testnet.Of(t)
		// Servers 4 and 5 are slow to find out.
		c.Extra = "maxSessionTimeout=60000\nsyncLimit=400"
		c.load(4)
		c.load(5)
		c.Extra = "maxSessionTimeout=60000"
		c.Start(5, 1, 2)
		if c.Leader() != 5 {
			t.Fatal("the server with the highest id does not lead")
		}
		c.Start(3, 4)
		c.Leader()
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		writer := c.connect(1)
		_, err := writer.Create(ctx, "/x", []byte("old"), zk.OpenACL, 0)
		c.must(err)
		old := map[int]*zk.Client{4: c.at(4, 60*time.Second), 5: c.at(5, 60*time.Second)}
		for sid, cl := range old {
			c.must(cl.Sync(ctx, "/"))
			if data, _, err := cl.Get(ctx, "/x"); err != nil || string(data) != "old" {
				t.Fatalf("server %d: %q, %v", sid, data, err)
			}
		}

		net.Partition(4, 5)
		c.await("another leader", func() bool {
			for sid := 1; sid <= 3; sid++ {
				if h := c.Server(sid).Local().Health(); h.Serving && h.Mode == "leader" {
					return true
				}
			}
			return false
		})
		for {
			if _, err := writer.Set(ctx, "/x", []byte("new"), -1); err == nil {
				break
			} else if ctx.Err() != nil {
				t.Fatal(err)
			}
		}

		if h := c.Server(5).Local().Health(); !h.Serving || h.Mode != "leader" {
			t.Fatalf("the old leader knows: %+v", h)
		}
		type answer struct {
			sid  int
			data string
			err  error
		}
		answers := make(chan answer, 2)
		for sid, cl := range old {
			if data, _, err := cl.Get(ctx, "/x"); err != nil || string(data) != "old" {
				t.Fatalf("server %d does not show how things were: %q, %v", sid, data, err)
			}
			go func() {
				err := cl.Sync(ctx, "/x")
				var data []byte
				if err == nil {
					data, _, err = cl.Get(ctx, "/x")
				}
				answers <- answer{sid, string(data), err}
			}()
		}
		select {
		case a := <-answers:
			t.Errorf("server %d, isolated, answers %q, %v", a.sid, a.data, a.err)
		case <-time.After(5 * c.Server(5).Local().Config().TickTime): // ten pings
		}
		net.Partition()
		for range old {
			if a := <-answers; a.err != nil || a.data != "new" {
				t.Errorf("server %d: %q, %v", a.sid, a.data, a.err)
			}
		}
		c.agree()
	})
}

// The server that keeps its clients through an election answers pings at once
// and everything else when there is a leader again.
func TestFollowerKeepsItsClients(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "maxSessionTimeout=60000")
		c.Start()
		lead := c.Leader()
		keep, third := others(lead)[0], others(lead)[1]
		cl := c.at(keep, 60*time.Second)
		raw := c.dial(keep)
		c.create(cl, "/before")
		handshakes := c.Server(keep).Local().Pipe().Counts().Connections.Load()

		c.Kill(lead)
		c.Kill(third)
		c.await("the end of its service", func() bool { return !c.Server(keep).Local().Health().Serving })
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		answers := make(chan error, 20)
		for i := range 10 {
			go func() {
				_, err := cl.Create(ctx, fmt.Sprintf("/during-%d", i), nil, zk.OpenACL, 0)
				answers <- err
			}()
			go func() {
				_, _, err := cl.Get(ctx, "/before")
				answers <- err
			}()
		}
		for range 3 {
			raw.request(proto.XidPing, proto.OpPing)
			if xid, code := raw.reply(); xid != proto.XidPing || code != proto.OK {
				t.Fatalf("a ping is answered %d, %v", xid, code)
			}
		}
		select {
		case err := <-answers:
			t.Fatalf("a request is answered without a leader: %v", err)
		default:
		}

		c.Start(third)
		for range cap(answers) {
			c.must(<-answers)
		}
		if now := c.Server(keep).Local().Pipe().Counts().Connections.Load(); now != handshakes {
			t.Errorf("its clients connected %d times more", now-handshakes)
		}
		raw.request(proto.XidPing, proto.OpPing)
		if _, code := raw.reply(); code != proto.OK {
			t.Errorf("a ping afterwards: %v", code)
		}
		c.agree()
	})
}

func TestPartitionedFollowerStopsPromptly(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		c.Start()
		follower := c.Leader()%3 + 1
		client := c.connect(follower)
		testnet.Of(t).Partition(follower)
		go client.Set(t.Context(), "/", nil, -1)
		time.Sleep(100 * time.Millisecond)
		began := time.Now()
		c.Stop(follower)
		if took := time.Since(began); took > 2*time.Second {
			t.Errorf("the shutdown took %v", took)
		}
	})
}
