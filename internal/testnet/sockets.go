// SPDX-License-Identifier: Apache-2.0

package testnet

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"
)

// expose opens the socket of a port unless it is open, and returns the port; 0 is any.
// The socket stays until the network closes, so that no other program takes the port
// while its server is down.
func (n *Network) expose(port int) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.sockets[port] != nil {
		return port, nil
	}
	ln, err := net.ListenTCP("tcp", loopback(port))
	if err != nil {
		return 0, err
	}
	port = ln.Addr().(*net.TCPAddr).Port
	n.sockets[port] = ln
	n.relays.Go(func() { n.accept(ln, port) })
	return port, nil
}

func (n *Network) accept(ln *net.TCPListener, port int) {
	for {
		switch tcp, err := ln.AcceptTCP(); {
		case err == nil:
			n.relays.Go(func() { n.relay(tcp, port) })
		case errors.Is(err, net.ErrClosed):
			return
		default: // most likely out of descriptors
			time.Sleep(10 * time.Millisecond)
		}
	}
}

// relay copies between a socket and a port in memory until both directions have ended.
func (n *Network) relay(tcp *net.TCPConn, port int) {
	defer tcp.Close()
	reset := func() {
		tcp.SetLinger(0)
		tcp.Close()
	}
	c, _ := n.clients.connect(tcp.RemoteAddr(), port)
	if c == nil {
		reset()
		return
	}
	defer c.Close()
	defer context.AfterFunc(n.open, reset)()
	var requests sync.WaitGroup
	defer requests.Wait()
	requests.Go(func() {
		io.Copy(c, tcp)
		c.CloseWrite()
	})
	if _, err := io.Copy(tcp, c); err != nil {
		c.Close()
		reset()
	} else {
		tcp.CloseWrite()
	}
}
