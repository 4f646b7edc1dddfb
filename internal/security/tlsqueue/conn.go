// SPDX-License-Identifier: Apache-2.0

package tlsqueue

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"net"
	"sync/atomic"
	"time"

	"paddock/internal/sys/sock"
)

// A Conn is a connection beneath a TLS server, whose configuration must call Begin. It may be embedded.
type Conn struct {
	net.Conn
	Waited func(time.Duration) // if not nil, the handshake calls it after each wait for a turn

	queue *Queue
	held  atomic.Bool

	// Owned by the handshake.
	computing bool // from Begin until the first response other than a HelloRetryRequest
	retrying  bool // that request was sent, so the work follows the next ClientHello
}

// Wrap returns c, whose handshake will take turns in q.
func (q *Queue) Wrap(c net.Conn) *Conn { return &Conn{Conn: c, queue: q} }

// NewListener is like tls.NewListener, with a queue of its own.
func NewListener(ln net.Listener, config *tls.Config) net.Listener {
	return tls.NewListener(listener{ln, new(Queue)}, config)
}

type listener struct {
	net.Listener
	queue *Queue
}

func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return l.queue.Wrap(c), nil
}

type queued interface{ self() *Conn }

func (c *Conn) self() *Conn { return c }

// Begin waits for the handshake's turn. Call it from GetConfigForClient, and call yield before anything that can wait
// for the network, such as a revocation check. Without a Conn, as between members, the handshake does not wait.
func Begin(hello *tls.ClientHelloInfo) (yield func(), err error) {
	wrapped, ok := hello.Conn.(queued)
	if !ok {
		return func() {}, nil
	}
	c := wrapped.self()
	if err := c.takeTurn(); err != nil {
		return nil, err
	}
	c.computing = true
	context.AfterFunc(hello.Context(), c.endTurn) // a handshake can fail without a write
	return c.endTurn, nil
}

func (c *Conn) takeTurn() error {
	began := time.Now()
	if err := c.queue.take(c.alive); err != nil {
		return err
	}
	c.held.Store(true)
	if c.Waited != nil {
		c.Waited(time.Since(began))
	}
	return nil
}

func (c *Conn) endTurn() {
	if c.held.CompareAndSwap(true, false) {
		c.queue.release()
	}
}

// alive reports false if the peer is known to have left.
func (c *Conn) alive() bool {
	for inner := c.Conn; ; {
		switch layer := inner.(type) {
		case *net.TCPConn:
			return sock.Alive(layer)
		case interface{ NetConn() net.Conn }:
			inner = layer.NetConn()
		default:
			return true
		}
	}
}

// NetConn returns the connection that c wraps.
func (c *Conn) NetConn() net.Conn { return c.Conn }

// Read ends the turn, because it may wait for the peer. After a HelloRetryRequest, it takes a new one for the second
// ClientHello.
func (c *Conn) Read(b []byte) (int, error) {
	c.endTurn()
	n, err := c.Conn.Read(b)
	if err != nil || !c.retrying {
		return n, err
	}
	if err := c.takeTurn(); err != nil {
		return 0, err
	}
	return n, nil
}

// retryMark is the fixed random of a HelloRetryRequest (RFC 8446, section 4.1.3).
var retryMark = sha256.Sum256([]byte("HelloRetryRequest"))

// Write ends the turn when the handshake sends its response. If that is a HelloRetryRequest, the signature is still
// to come, and crypto/tls does not call Begin again, so Read must take the next turn.
func (c *Conn) Write(b []byte) (int, error) {
	const changeCipherSpec = 20 // such a record follows a HelloRetryRequest
	if c.computing && len(b) > 0 && b[0] != changeCipherSpec {
		c.endTurn()
		c.retrying = bytes.Contains(b, retryMark[:])
		c.computing = c.retrying
	}
	return c.Conn.Write(b)
}
