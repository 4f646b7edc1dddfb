// SPDX-License-Identifier: Apache-2.0

package zktest

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/server"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zk"
	"paddock/zktest/internal/setup"
)

// group is the servers that share sessions, a network and a clock: one server, or an ensemble.
type group struct {
	t       testing.TB
	opt     setup.Options
	net     *testnet.Network
	servers []*Server
	ahead   atomic.Int64 // the sum of all calls of Advance
}

func newGroup(t testing.TB, opt setup.Options) *group {
	t.Helper()
	for key := range opt.Settings {
		switch prefix, _, _ := strings.Cut(key, "."); prefix {
		case "clientPort", "clientPortAddress", "dataDir", "dataLogDir", "audit":
			t.Fatalf("zktest: a test cannot set %s", key)
		case "admin", "metricsProvider", "log", "console", "auditlog", "clientlog": // the program reads these
			t.Log("zktest:", key, "has no effect inside a test")
		}
	}
	network := testnet.Of(t) // paddock's own tests connect other parts to the same network
	if network == nil {
		network = servertest.NewNetwork(t, !opt.WithoutSockets)
	}
	return &group{t: t, opt: opt, net: network}
}

func (g *group) serverOptions() servertest.Options {
	return servertest.Options{Settings: g.opt.Settings, Net: g.net, LosesFiles: true, Hooks: server.Options{
		ConfigFS: unsynced{vfs.OS}, TreeOnHeap: true, Security: g.opt.Security,
		ClockOffset: func() time.Duration { return time.Duration(g.ahead.Load()) },
	}}
}

func (g *group) start(servers ...*servertest.Server) {
	g.t.Helper()
	for _, inner := range servers {
		s := newServer(g, inner)
		g.servers = append(g.servers, s)
		s.Restart()
	}
	for _, run := range g.running { // all have the same settings
		for _, warning := range run.Config().Warnings {
			g.t.Log("zktest:", warning)
		}
		break
	}
}

// Dial connects to the server at addr. It is a [zk.Dialer].
func (g *group) Dial(ctx context.Context, addr string) (net.Conn, error) {
	return g.net.Dial(ctx, addr)
}

func (g *group) connect(addr string, opts []zk.Option) *zk.Client {
	g.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), servertest.Patience)
	defer cancel()
	c, err := zk.Connect(ctx, addr, append([]zk.Option{zk.WithDialer(g.Dial)}, opts...)...)
	g.must(err)
	// Close would wait for a reply, which a fault may hold back.
	g.t.Cleanup(func() { c.Detach() })
	return c
}

// leader waits for a leader that all running servers on its side of a partition follow.
// A single server leads while it runs.
func (g *group) leader() (leader *Server) {
	g.t.Helper()
	servertest.Await(g.t, "a running server with a quorum", func() bool {
		leader = g.findLeader()
		return leader != nil
	})
	return leader
}

func (g *group) findLeader() *Server {
	for _, s := range g.servers {
		if s.leads() {
			return s
		}
	}
	return nil
}

// leads does not trust the server's own view, which outlasts its quorum.
func (s *Server) leads() bool {
	run := s.inner.Local()
	if run == nil {
		return false
	}
	own := run.Health()
	if own.Mode != "leader" {
		return own.Mode == "standalone"
	}
	for _, other := range s.reaches() {
		if h := other.Health(); !h.Serving || h.Leader != own.Sid || h.Epoch != own.Epoch {
			return false
		}
	}
	return s.reachesQuorum(run)
}

// hasQuorum reports whether enough members can reach each other to elect a leader.
func (g *group) hasQuorum() bool {
	for s, run := range g.running {
		if s.reachesQuorum(run) {
			return true
		}
	}
	return false
}

func (s *Server) reachesQuorum(run *server.Server) bool {
	own, votes := run.Health(), 0
	if own.Membership == nil { // a single server
		return false
	}
	for _, other := range s.reaches() {
		if m, ok := own.Membership.Member(other.Health().Sid); ok && !m.Observer {
			votes++
		}
	}
	return votes > own.Voters/2
}

// reaches returns the running servers on this side of a partition, including s.
func (s *Server) reaches() (runs []*server.Server) {
	for other, run := range s.running {
		if !s.net.Separates(s.ID(), other.ID()) {
			runs = append(runs, run)
		}
	}
	return runs
}

// running yields each server that runs, with its current run.
func (g *group) running(yield func(*Server, *server.Server) bool) {
	for _, s := range g.servers {
		if run := s.inner.Local(); run != nil && !yield(s, run) {
			return
		}
	}
}

func (g *group) must(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatalf("zktest: %v", err)
	}
}
