// SPDX-License-Identifier: Apache-2.0

package testnet

import (
	"context"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"syscall"

	"paddock/internal/sys/sock"
)

// Host is the network as one run of a server sees it.
type Host struct {
	net *Network
	id  int
	ip  netip.Addr // the source of the connections that it dials

	closed, cut bool // guarded by net.mu
}

// Host returns a new host. Partitions refer to it by id, which must not be negative.
func (n *Network) Host(id int) *Host { return &Host{net: n, id: id, ip: localhost} }

// clientID is the id of every host of clients.
const clientID = -1

// Client returns a new host for clients. No partition affects it.
func (n *Network) Client() *Host { return n.Host(clientID) }

// ClientAt is like Client, but servers see its connections come from ip.
func (n *Network) ClientAt(ip netip.Addr) *Host { return &Host{net: n, id: clientID, ip: ip} }

// SetCut separates the host from all others, as a partition does, or ends that.
func (h *Host) SetCut(cut bool) { h.net.rewire(func() { h.cut = cut }) }

// apart reports whether no bytes pass between two hosts. net.mu is held.
func (h *Host) apart(other *Host) bool { return h.cut || other.cut || h.net.separates(h.id, other.id) }

// Close ends the host's connections and allows no new ones, as the end of a process does.
func (h *Host) Close() {
	h.net.mu.Lock()
	h.closed = true
	for _, l := range h.net.listeners {
		if l.host == h && l.socket != nil {
			l.socket.Close()
		}
	}
	h.net.mu.Unlock()
	for _, c := range h.net.allConns() {
		if c.host == h {
			c.Close()
		}
	}
}

// Listen opens a port in memory. The port 0 stands for a free port.
func (h *Host) Listen(addr string) (net.Listener, error) {
	at, err := placeOf(addr)
	if err != nil {
		return nil, err
	}
	if at.port == 0 {
		at.port = h.net.Port()
	}
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	if h.net.listeners[at] != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Addr: at.addr(), Err: sock.ErrAddrInUse}
	}
	l := &listener{host: h, place: at, changed: sync.NewCond(&h.net.mu)}
	h.net.listeners[at] = l
	return l, nil
}

// ListenForClients is like Listen, but also opens a socket if the network has them.
func (h *Host) ListenForClients(addr string) (net.Listener, error) {
	ln, err := h.Listen(addr)
	if err != nil || !h.net.withSockets {
		return ln, err
	}
	l := ln.(*listener)
	socket, err := h.net.expose(l.port)
	if err != nil {
		l.Close()
		return nil, err
	}
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	l.socket = socket
	return l, nil
}

// Dial connects to a port. It waits while a partition is in the way.
func (h *Host) Dial(ctx context.Context, addr string) (net.Conn, error) {
	at, err := placeOf(addr)
	if err != nil {
		return nil, err
	}
	for ctx.Err() == nil {
		c, retry := h.connect(nil, at)
		if c != nil {
			return c, nil
		}
		if retry == nil {
			return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: at.addr(), Err: syscall.ECONNREFUSED}
		}
		select {
		case <-retry:
		case <-ctx.Done():
		}
	}
	return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: at.addr(), Err: ctx.Err()}
}

// connect returns a connection, or a channel that reports a change of the partition, or
// neither if the port is closed. It chooses the local address if from is nil.
func (h *Host) connect(from net.Addr, to place) (*Conn, <-chan struct{}) {
	n := h.net
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listeners[to]
	if h.cut { // not even a refusal arrives
		return nil, n.rewired
	}
	if l == nil || l.host.closed || h.closed {
		return nil, nil
	}
	if h.apart(l.host) {
		return nil, n.rewired
	}
	if n.dials++; from == nil {
		from = place{h.ip, 10_000 + n.dials%50_000}.addr()
	}
	shared := new(link)
	shared.changed.L = &shared.mu
	c := &Conn{link: shared, host: h, addr: from}
	c.peer = &Conn{link: shared, host: l.host, addr: l.Addr(), peer: c}
	n.conns[c], n.conns[c.peer] = struct{}{}, struct{}{}
	l.backlog = append(l.backlog, c.peer)
	l.changed.Signal()
	return c, nil
}

// listener is an open port. The network's mutex guards it.
type listener struct {
	place
	host    *Host
	changed *sync.Cond
	backlog []*Conn
	socket  net.Listener // may be nil
}

func (l *listener) Addr() net.Addr { return l.addr() }

func (l *listener) Accept() (net.Conn, error) {
	n := l.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	for ; n.listeners[l.place] == l; l.changed.Wait() {
		if len(l.backlog) > 0 {
			c := l.backlog[0]
			l.backlog = l.backlog[1:]
			return c, nil
		}
	}
	return nil, net.ErrClosed
}

func (l *listener) Close() error {
	n := l.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.listeners[l.place] != l {
		return net.ErrClosed
	}
	delete(n.listeners, l.place)
	if l.socket != nil {
		l.socket.Close()
	}
	for _, c := range l.backlog {
		c.update(func() { c.reset = true })
		delete(n.conns, c)
	}
	l.changed.Broadcast()
	return nil
}

func loopback(port int) *net.TCPAddr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port} }

var localhost = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// place is a port of one loopback address.
type place struct {
	ip   netip.Addr
	port int
}

func (p place) addr() *net.TCPAddr {
	b := p.ip.As4()
	return &net.TCPAddr{IP: net.IPv4(b[0], b[1], b[2], b[3]), Port: p.port}
}

func placeOf(addr string) (place, error) {
	host, number, err := net.SplitHostPort(addr)
	if err != nil {
		return place{}, err
	}
	ip, _ := netip.ParseAddr(host)
	if !ip.Is4() || !ip.IsLoopback() {
		ip = localhost
	}
	port, err := strconv.Atoi(number)
	return place{ip, port}, err
}
