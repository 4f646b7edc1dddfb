// SPDX-License-Identifier: Apache-2.0

package httpport

import (
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
)

// listener keeps at most limit connections open.
//
// A connection is idle since it was accepted, began a request, or was last written to. So it does not
// matter what it waits for: its first byte, the rest of a request, a delay, or a client that does
// not read. A new connection is safe until nearly limit others have been active.
type listener struct {
	net.Listener
	limit int
	clock atomic.Int64 // counts activities

	mu   sync.Mutex
	open []*socket
}

// duplex is a connection whose directions end separately. Package http ends its own first, so that
// a client that is still sending gets the answer.
type duplex interface {
	net.Conn
	CloseWrite() error
}

// socket is an accepted connection.
type socket struct {
	duplex
	owner  *listener
	ctx    context.Context // of its requests; Close ends it
	cancel context.CancelFunc
	active atomic.Int64 // the owner's clock at its last activity
	kept   atomic.Int32 // by so many requests: see Keep
}

func (l *listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	s := &socket{duplex: c.(duplex), owner: l}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.touch()
	if idlest := l.add(s); idlest != nil {
		idlest.Close()
	}
	return s, nil
}

// add records s. If the port is full, it returns the socket that must go.
func (l *listener) add(s *socket) (idlest *socket) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.open) >= l.limit {
		for _, old := range l.open {
			if old.kept.Load() == 0 && (idlest == nil || old.active.Load() < idlest.active.Load()) {
				idlest = old
			}
		}
		if idlest == nil {
			return s
		}
	}
	l.open = append(l.open, s)
	return idlest
}

func (l *listener) remove(s *socket) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open = slices.DeleteFunc(l.open, func(o *socket) bool { return o == s })
}

// socketOf returns the socket beneath the layers of c.
func socketOf(c net.Conn) *socket {
	for {
		if s, ok := c.(*socket); ok {
			return s
		}
		c = c.(interface{ NetConn() net.Conn }).NetConn()
	}
}

// NetConn lets the layers above check whether the peer has left.
func (s *socket) NetConn() net.Conn { return s.duplex }

func (s *socket) touch() { s.active.Store(s.owner.clock.Add(1)) }

func (s *socket) Write(b []byte) (int, error) {
	s.touch()
	return s.duplex.Write(b)
}

func (s *socket) Close() error {
	s.owner.remove(s)
	defer s.cancel() // last, so that a handler that it wakes can send nothing
	return s.duplex.Close()
}
