// SPDX-License-Identifier: Apache-2.0

package zktest

import (
	"slices"
	"strings"

	"paddock/zk"
)

// Cluster is an ensemble. Its servers talk to each other in memory.
type Cluster struct{ *group }

// Addr returns the connect string of all servers: "host:port,host:port,...".
func (c *Cluster) Addr() string {
	var addrs []string
	for _, s := range c.servers {
		addrs = append(addrs, s.Addr())
	}
	return strings.Join(addrs, ",")
}

// Connect returns a connected client that can use any of the servers. The client is
// stopped automatically when the test ends.
func (c *Cluster) Connect(opts ...zk.Option) *zk.Client {
	c.t.Helper()
	return c.connect(c.Addr(), opts)
}

// Servers returns all servers, running or not, in the order of their ids.
func (c *Cluster) Servers() []*Server { return slices.Clone(c.servers) }

// Server returns the server with the given id, starting from 1. It fails the test if
// there is no such server.
func (c *Cluster) Server(id int) *Server {
	c.t.Helper()
	if id < 1 || id > len(c.servers) {
		c.t.Fatalf("zktest: there is no server %d; the ids are 1 to %d", id, len(c.servers))
	}
	return c.servers[id-1]
}

// Leader returns the current leader. It blocks until there is a leader with a quorum, and
// every running server that the leader can reach is following it.
func (c *Cluster) Leader() *Server {
	c.t.Helper()
	return c.leader()
}

// Followers waits as [Cluster.Leader] does, and returns the servers that follow the leader.
func (c *Cluster) Followers() (followers []*Server) {
	c.t.Helper()
	leader := c.leader()
	for s := range c.running {
		if s != leader && !c.net.Separates(s.ID(), leader.ID()) {
			followers = append(followers, s)
		}
	}
	return followers
}

// Partition cuts the network between the given servers and the rest, replacing any
// earlier partition. Traffic stops without a connection error, so the servers notice only
// after syncLimit ticks (2 seconds by default). Clients can still reach every server.
func (c *Cluster) Partition(side ...*Server) {
	var ids []int
	for _, s := range side {
		ids = append(ids, s.ID())
	}
	c.net.Partition(ids...)
}

// Heal removes the partition and returns immediately. Call [Cluster.Leader] to wait for
// the servers to rejoin.
func (c *Cluster) Heal() { c.net.Partition() }
