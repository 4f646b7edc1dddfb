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

// Connect returns a client that may use every server. It ends with the test.
func (c *Cluster) Connect(opts ...zk.Option) *zk.Client {
	c.t.Helper()
	return c.connect(c.Addr(), opts)
}

// Servers returns all servers, running or not, in the order of their ids.
func (c *Cluster) Servers() []*Server { return slices.Clone(c.servers) }

// Server returns the server with this id. The first has the id 1.
func (c *Cluster) Server(id int) *Server {
	c.t.Helper()
	if id < 1 || id > len(c.servers) {
		c.t.Fatalf("zktest: there is no server %d; the ids are 1 to %d", id, len(c.servers))
	}
	return c.servers[id-1]
}

// Leader waits until a server leads a majority and all running servers that it can reach
// follow it. It returns that server.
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

// Partition separates these servers from the others, in place of any earlier partition.
// Neither side gets an error, so the servers notice it after syncLimit ticks: 2 seconds by
// default. Clients still reach every server.
func (c *Cluster) Partition(side ...*Server) {
	var ids []int
	for _, s := range side {
		ids = append(ids, s.ID())
	}
	c.net.Partition(ids...)
}

// Heal ends the partition. [Cluster.Leader] waits until the servers have rejoined.
func (c *Cluster) Heal() { c.net.Partition() }
