// SPDX-License-Identifier: Apache-2.0

// Package testnet is a network in memory for the servers of a test. A test can
// partition it, and freeze or reset a connection.
//
// Every host name and address stands for 127.0.0.1, except the other addresses of 127.0.0.0/8, which
// have their own ports, as on Linux. With sockets, each client port also has a socket of 127.0.0.1,
// whose connections are relayed into the network. Without them the network works in a
// testing/synctest bubble.
package testnet

import (
	"context"
	"maps"
	"net"
	"slices"
	"sync"
)

// Network connects hosts and their clients. Its methods are safe for concurrent use.
type Network struct {
	withSockets bool
	clients     *Host           // no partition affects it
	open        context.Context // ends with Close
	cancel      func()
	relays      sync.WaitGroup

	mu        sync.Mutex // taken before that of a link
	listeners map[place]*listener
	conns     map[*Conn]struct{} // the open ends
	side      []int              // ids of the hosts on one side of the partition
	rewired   chan struct{}      // closed and replaced by rewire
	ports     int                // calls of Port
	dials     int
}

// New returns an empty network, which the caller must close.
func New(withSockets bool) *Network {
	n := &Network{withSockets: withSockets, listeners: map[place]*listener{},
		conns: map[*Conn]struct{}{}, rewired: make(chan struct{})}
	n.clients = n.Client()
	n.open, n.cancel = context.WithCancel(context.Background())
	return n
}

// Close closes the sockets and waits for their relays. The hosts must be closed first.
func (n *Network) Close() {
	n.cancel()
	n.clients.Close()
	n.relays.Wait()
}

// Port returns an unused port in memory. Its number is below those that systems choose.
func (n *Network) Port() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ports++
	return 700 + n.ports
}

// ClientPort returns an unused port for clients. With sockets the system chooses it.
func (n *Network) ClientPort() (int, error) {
	if n.withSockets {
		return n.reserve()
	}
	return n.Port(), nil
}

// Dial connects a client.
func (n *Network) Dial(ctx context.Context, addr string) (net.Conn, error) {
	if n.withSockets {
		return new(net.Dialer).DialContext(ctx, "tcp", addr)
	}
	return n.clients.Dial(ctx, addr)
}

// Clients returns a host's ends of its connections with clients, by the client's address.
func (n *Network) Clients(id int) map[string]*Conn {
	found := map[string]*Conn{}
	for _, c := range n.allConns() {
		if c.host.id == id && c.peer.host.id == clientID {
			found[c.peer.addr.String()] = c
		}
	}
	return found
}

// Partition separates these hosts from the others, as a broken switch does: neither side
// gets an error, and the bytes arrive when the partition ends. It replaces an earlier
// partition, so a call without ids heals the network.
func (n *Network) Partition(ids ...int) { n.rewire(func() { n.side = slices.Clone(ids) }) }

func (n *Network) rewire(change func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change()
	for c := range n.conns {
		c.update(func() { c.parted = c.host.apart(c.peer.host) })
	}
	close(n.rewired)
	n.rewired = make(chan struct{})
}

// Separates reports whether a partition lies between two hosts.
func (n *Network) Separates(a, b int) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.separates(a, b)
}

func (n *Network) separates(a, b int) bool {
	return a != clientID && b != clientID && slices.Contains(n.side, a) != slices.Contains(n.side, b)
}

func (n *Network) allConns() []*Conn {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Collect(maps.Keys(n.conns))
}

func (n *Network) forget(c *Conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.conns, c)
}
