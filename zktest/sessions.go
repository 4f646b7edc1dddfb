// SPDX-License-Identifier: Apache-2.0

package zktest

import (
	"fmt"
	"slices"
	"time"

	"paddock/internal/request/pipeline"
	"paddock/internal/server"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
)

// Expire expires a session as if it had timed out, and reports whether the session was
// alive. It blocks until the session's ephemeral znodes are gone from the leader and its
// followers. The client learns of the expiry when it reconnects.
func (g *group) Expire(id proto.SessionID) (alive bool) {
	g.t.Helper()
	servertest.Await(g.t, fmt.Sprint("the end of session ", id), func() bool {
		known := false
		for _, run := range g.leader().reaches() {
			alive = run.Pipe().Expire(int64(id)) || alive
			known = known || run.Pipe().Sessions().Get(int64(id)) != nil
		}
		return !known
	})
	return alive
}

// Drop resets a session's connection, discarding any data in transit. The session stays
// alive, so the client can reconnect. If the session is disconnected, Drop first waits
// for it to connect.
func (g *group) Drop(id proto.SessionID) {
	g.t.Helper()
	for _, c := range g.awaitConns(id) {
		c.Reset()
	}
}

// Freeze stalls all traffic on a session's current connection until thaw is called.
// Neither end sees a connection error. The client can still open another connection; use
// a [Route] to prevent that. If the session is disconnected, Freeze first waits for it to
// connect.
func (g *group) Freeze(id proto.SessionID) (thaw func()) {
	g.t.Helper()
	var thaws []func()
	for _, c := range g.awaitConns(id) {
		thaws = append(thaws, c.Freeze())
	}
	return func() {
		for _, thaw := range thaws {
			thaw()
		}
	}
}

// Advance moves the servers' clock forward by d, and blocks until the effects are applied:
//   - New transactions are stamped with the new time.
//   - A session that is frozen, disconnected or partitioned from the leader has d added
//     to its idle time, and expires if the total exceeds its timeout. Other sessions stay
//     alive, because their clients would have sent pings.
//   - Expired TTL znodes, and containers whose last child was deleted, are removed.
//
// A negative d only sets the clock back. Client and election timers are not affected; to
// control those too, see [WithoutSockets].
//
// If an election is in progress, Advance waits for it as [Cluster.Leader] does. Without a
// quorum, only the clock changes.
func (g *group) Advance(d time.Duration) {
	g.t.Helper()
	g.ahead.Add(int64(d))
	if d < 0 {
		return
	}
	var leader *Server
	servertest.Await(g.t, "the end of the election", func() bool {
		leader = g.findLeader()
		return leader != nil || !g.hasQuorum()
	})
	if leader == nil {
		return
	}
	conns := g.conns(func(s *Server) bool { return !g.net.Separates(s.ID(), leader.ID()) })
	for _, run := range leader.reaches() {
		run.Pipe().Age(d, func(id int64) bool { return slices.ContainsFunc(conns[id], (*testnet.Conn).Flows) })
	}
	for run := leader.inner.Local(); run != nil; {
		if !leader.settle(run) || !run.Pipe().Reap() { // a removal may empty another container
			return
		}
	}
}

// settle waits until a leader and its followers have applied what it has proposed. It
// returns false if the leader is lost meanwhile.
func (s *Server) settle(run *server.Server) bool {
	s.t.Helper()
	lost := func() bool { return s.inner.Local() != run || !s.leads() }
	want := run.Pipe().LastProposed()
	if want.Counter() == 0 { // nothing in this epoch
		return !lost()
	}
	servertest.Await(s.t, fmt.Sprint("transaction ", want), func() bool {
		return !slices.ContainsFunc(s.reaches(), func(other *server.Server) bool { return applied(other) < want }) || lost()
	})
	return !lost()
}

func applied(run *server.Server) proto.Zxid {
	v := run.Tree().View(0)
	defer v.Close()
	return v.Zxid()
}

// awaitConns returns the connections of a session. It has several if a server has not yet
// noticed that the client has moved.
func (g *group) awaitConns(id proto.SessionID) (conns []*testnet.Conn) {
	g.t.Helper()
	servertest.Await(g.t, fmt.Sprint("a connection of session ", id), func() bool {
		conns = g.conns(func(*Server) bool { return true })[int64(id)]
		return len(conns) > 0
	})
	return conns
}

// conns returns the client connections of the chosen servers, by session.
func (g *group) conns(chosen func(*Server) bool) map[int64][]*testnet.Conn {
	found := map[int64][]*testnet.Conn{}
	for s, run := range g.running {
		if !chosen(s) {
			continue
		}
		byAddr := g.net.Clients(s.ID())
		run.EachClient(func(client *pipeline.Client) {
			if session, c := client.Session(), byAddr[client.Peer]; session != nil && c != nil {
				found[session.ID()] = append(found[session.ID()], c)
			}
		})
	}
	return found
}
