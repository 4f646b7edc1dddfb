// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"bytes"
	"fmt"
	"os"
	"testing"

	"paddock/internal/test/consistency"
	"paddock/internal/test/servertest"
	"paddock/jute"
	"paddock/proto"
)

const keeperKey = "keeper.features"

// withKeeper switches Keeper's operations on, before the first start.
func withKeeper(c *cluster) *cluster {
	for _, s := range c.Servers {
		s.Settings[keeperKey], s.Settings["maxSessionTimeout"] = "true", "60000" // raw connections send no pings
	}
	return c
}

// discover connects as ClickHouse does, and reports whether the server offers Keeper's operations.
func (c *cluster) discover(sid int) (conn *consistency.Conn, offered bool) {
	c.t.Helper()
	var f consistency.Frame
	c.await(fmt.Sprint("a discovery at server ", sid), func() bool {
		var err error
		conn, err = consistency.Open(mustDial(c.t, c.Addr(sid)), proto.ConnectRequest{TimeOut: 60000})
		if err != nil {
			return false
		}
		f, err = conn.Call(proto.OpGetData, &proto.PathWatch{Path: proto.FeaturesPath})
		return err == nil
	})
	return conn, f.Err == proto.OK
}

// offer waits until the servers offer Keeper's operations, or do not.
func (c *cluster) offer(want bool, sids ...int) {
	c.t.Helper()
	for _, sid := range sids {
		c.await(fmt.Sprintf("server %d with the offer %t", sid, want), func() bool { return c.Server(sid).Local().Pipe().OffersKeeper() == want })
	}
}

// useKeeper sends each of Keeper's writes, alone and in a multi.
func (c *cluster) useKeeper(conn *consistency.Conn, top string) {
	c.t.Helper()
	ensure := func(path string) consistency.MultiOp {
		return consistency.MultiOp{Type: proto.OpCreateIfNotExists, Body: &proto.Create{Path: path, ACL: consistency.OpenACL}}
	}
	stat := proto.Stat{Czxid: -1, Mzxid: -1, Pzxid: -1, Ctime: -1, Mtime: -1, Cversion: 1, NumChildren: 1}
	writes := consistency.Multi{ensure(top), ensure(top), ensure(top + "/a"), ensure(top + "/a/b"), ensure(top + "/a/c"),
		{Type: proto.OpTryRemove, Body: &proto.PathVersion{Path: top + "/a/c"}},
		{Type: proto.OpCheckStat, Body: &proto.CheckStat{Path: top, Stat: stat}},
		{Type: proto.OpRemoveRecursive, Body: &proto.PathLimit{Path: top, Limit: 3}},
		{Type: proto.OpCheckNotExists, Body: &proto.PathVersion{Path: top, Version: -1}}}
	var results []byte
	for _, w := range writes {
		f, err := conn.Call(w.Type, w.Body)
		if err != nil || f.Err != proto.OK {
			c.t.Fatalf("%v: %v, %v", w.Type, err, f.Err)
		}
		results = append(jute.Append(results, &proto.MultiHeader{Type: w.Type}), f.Body...)
	}
	if f, err := conn.Call(proto.OpMulti, writes); err != nil || string(f.Body) != string(jute.Append(results, &proto.MultiEnd)) {
		c.t.Fatalf("in a multi: %v, %v, %x", err, f.Err, f.Body)
	}
}

// closed waits until the server closes a connection.
func (c *cluster) closed(conn *consistency.Conn) {
	c.t.Helper()
	c.await("the end of a connection", func() bool {
		_, err := conn.Call(proto.OpExists, &proto.PathWatch{Path: "/"})
		return err != nil
	})
}

// Every kind of member serves the operations. Neither a new leader nor a voter that is down ends
// the offer, even if the new leader has never heard that voter.
func TestKeeperOnEveryMember(t *testing.T) {
	for name, build := range map[string]func(*testing.T) *cluster{
		"observer of the leader":    func(t *testing.T) *cluster { return newCluster(t, "pppo", "") },
		"observer behind followers": func(t *testing.T) *cluster { return newSpread(t, "pppo", "") },
	} {
		runInBubble(t, name, func(t *testing.T) {
			c := withKeeper(build(t))
			c.Start()
			c.offer(true, 1, 2, 3, 4)
			for sid := 1; sid <= 4; sid++ {
				conn, _ := c.discover(sid)
				c.useKeeper(conn, fmt.Sprint("/at", sid))
			}
			c.agree()

			c.Kill(1)
			for _, sid := range []int{2, 3} {
				c.Stop(sid)
				c.Start(sid)
				conn, offered := c.discover(sid)
				if !offered {
					t.Fatalf("server %d has restarted and offers nothing", sid)
				}
				c.useKeeper(conn, "/again")
			}
		})
	}
}

// A voter without the key ends the offer on every member. An observer without it does not.
func TestKeeperNeedsEveryVoter(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := withKeeper(newCluster(t, "pppoo", ""))
		c.Server(5).Settings[keeperKey] = "false"
		c.Start(1, 2, 4, 5)
		if _, offered := c.discover(1); offered {
			t.Error("offered before the third voter was heard")
		}
		c.said(c.Leader(), "server 3 lacks keeper.features, or has not reported its features yet")
		c.Start(3)
		c.offer(true, 1, 2, 3, 4)
		if _, offered := c.discover(5); offered {
			t.Error("offered by the observer without the key")
		}

		c.Stop(3)
		var relying []*consistency.Conn
		for _, sid := range []int{1, 2, 4} {
			conn, _ := c.discover(sid)
			relying = append(relying, conn)
		}
		text, err := os.ReadFile(c.Server(3).ConfigFile())
		c.must(err)
		c.must(os.WriteFile(c.Server(3).ConfigFile(), bytes.Replace(text, []byte(keeperKey), []byte("#"), 1), 0o644))
		c.Start(3)
		for i, sid := range []int{1, 2, 4} {
			c.closed(relying[i])
			c.said(sid, "no longer confirmed on every voter")
			if _, offered := c.discover(sid); offered {
				t.Errorf("server %d goes on offering", sid)
			}
		}
	})
}

// A reconfig keeps the offer and its clients if the new voter has the key, and ends it if not. It
// begins again when that voter leaves.
func TestKeeperThroughReconfig(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := withKeeper(newCluster(t, "ppp", "reconfigEnabled=true\nskipACL=yes"))
		c.Start()
		c.offer(true, 1, 2, 3)
		change := func(joining, leaving string) {
			t.Helper()
			c.await("a reconfig", func() bool {
				_, code := c.reconfig(c.Leader(), proto.Reconfig{Joining: joining, Leaving: leaving, NewMembers: jute.Null(), CurConfigID: -1})
				return code == proto.OK
			})
		}
		join := func(key string) {
			t.Helper()
			line, id := c.Add('p'), len(c.Servers)
			c.Members, c.Server(id).Settings[keeperKey] = append(c.Members, line), key
			c.Start(id)
			change(fmt.Sprintf("%s;127.0.0.1:%d", line, c.Server(id).Port()), jute.Null())
		}
		before := len(c.Server(1).Log.Lines("operations are not offered"))
		join("true")
		c.offer(true, 4)
		conn, _ := c.discover(4)
		c.useKeeper(conn, "/four")
		if ended := c.Server(1).Log.Lines("operations are not offered")[before:]; len(ended) > 0 {
			t.Errorf("an able voter has joined: %s", ended)
		}
		join("false")
		c.closed(conn)
		c.offer(false, 1, 2, 3, 4)
		change(jute.Null(), "5")
		c.offer(true, 1, 2, 3, 4)
	})
}
