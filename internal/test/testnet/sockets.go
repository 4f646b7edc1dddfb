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

// reserve returns a port that the system chooses. A connection on that port stays open until
// the network closes. So the system gives the port to no other program while its server is
// down, and still refuses connections to it.
func (n *Network) reserve() (int, error) {
	ln, err := net.ListenTCP("tcp", loopback(0))
	if err != nil {
		return 0, err
	}
	defer ln.Close()
	addr := ln.Addr().(*net.TCPAddr)
	out, err := net.DialTCP("tcp", nil, addr)
	if err != nil {
		return 0, err
	}
	in, err := ln.AcceptTCP()
	if err != nil {
		out.Close()
		return 0, err
	}
	n.relays.Go(func() {
		<-n.open.Done()
		resetSocket(in) // leaves no TIME_WAIT
		resetSocket(out)
	})
	return addr.Port, nil
}

// expose opens the socket of a port in memory.
func (n *Network) expose(port int) (net.Listener, error) {
	ln, err := net.ListenTCP("tcp", loopback(port))
	if err != nil {
		return nil, err
	}
	n.relays.Go(func() { n.accept(ln, port) })
	return ln, nil
}

func resetSocket(tcp *net.TCPConn) {
	tcp.SetLinger(0)
	tcp.Close()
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
	reset := func() { resetSocket(tcp) }
	c, _ := n.clients.connect(tcp.RemoteAddr(), place{localhost, port})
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
