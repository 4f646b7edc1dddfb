// SPDX-License-Identifier: Apache-2.0

// Package conn is the client port. It accepts connections, splits their bytes
// into frames for the pipeline, writes what the pipeline queues, and answers
// four-letter words.
//
// Each connection has a goroutine that runs one plain loop (serve.go) over a
// transport: a socket, with or without TLS. The loop lends the socket to package
// rounds, which does the same work at less cost.
//
// An idle connection costs one goroutine and no buffer. A peer that does not read
// delays only itself, and is disconnected when too much is queued for it.
package conn

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/request/pipeline"
)

// Server is one client port.
type Server struct {
	*service
	conns    table
	rejected atomic.Int64
	running  sync.WaitGroup // the goroutines of conns
	stopOnce sync.Once

	mu    sync.Mutex
	ln    net.Listener
	ended bool // no connection is accepted any more
}

// New returns a server on ln, whose connections must have a CloseWrite method. It accepts
// once Serve is called.
func New(ln net.Listener, opt Options) *Server {
	return &Server{service: newService(opt), ln: ln, conns: table{byAddress: map[string]map[*conn]struct{}{}}}
}

// Serve accepts connections until StopAccepting or Close is called.
func (s *Server) Serve() {
	for wait := time.Millisecond; ; {
		ln := s.listener()
		switch nc, err := ln.Accept(); {
		case err == nil:
			wait = time.Millisecond
			s.accept(nc.(stream))
		case !errors.Is(err, net.ErrClosed): // most likely out of descriptors
			s.log.limited(slog.LevelError, "a connection could not be accepted", "err", err)
			time.Sleep(wait)
			wait = min(2*wait, time.Second)
		case s.listener() == ln: // closed, and not replaced
			return
		}
	}
}

func (s *Server) accept(tcp stream) {
	c := newConn(tcp, &s.opt, &s.conns.nClosing)
	s.mu.Lock() // so that Close finds every connection that is served
	defer s.mu.Unlock()
	if s.ended {
		tcp.Close()
		return
	}
	limit := "memory.dataLimit"
	if c.memory.MayConnect(c.client.PeerIP) {
		limit = s.conns.add(c, s.limited.Load())
	}
	if limit != "" {
		s.rejected.Add(1)
		c.client.RecordRefusal(usage.ConnectionLimit, limit)
		tcp.Close()
		s.log.limited(slog.LevelWarn, "connection refused: too many", "peer", c.client.PeerIP, "limit", limit)
		return
	}
	c.countMemory(0)
	s.running.Go(func() {
		s.serve(c)
		c.uncountMemory()
		s.conns.remove(c)
	})
}

// SetLimits replaces MaxPerAddress, MaxTotal and HandshakeTimeout. Existing connections stay.
func (s *Server) SetLimits(perAddress, total int, handshake time.Duration) {
	opt := s.opt
	opt.MaxPerAddress, opt.MaxTotal, opt.HandshakeTimeout = perAddress, total, handshake
	s.limited.Store(&opt)
}

// Addr returns the address that clients connect to.
func (s *Server) Addr() net.Addr { return s.listener().Addr() }

func (s *Server) listener() net.Listener {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ln
}

// Move replaces the listener with ln. Existing connections stay.
func (s *Server) Move(ln net.Listener) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.ended {
		s.ln, ln = ln, s.ln
	}
	ln.Close()
}

// Reopen is like Move for an address that conflicts with the current one: it
// closes the listener before it calls open. If open fails, Reopen listens on the
// old address again.
func (s *Server) Reopen(open func(addr string) (net.Listener, error), addr string) error {
	s.mu.Lock() // Serve waits here for the next listener
	defer s.mu.Unlock()
	if s.ended {
		return net.ErrClosed
	}
	old := s.ln.Addr().String()
	s.ln.Close()
	ln, err := open(addr)
	if err != nil {
		var again error
		if ln, again = open(old); again != nil {
			return errors.Join(err, again)
		}
	}
	s.ln = ln
	return err
}

// Open returns the number of connections, including those without a session.
func (s *Server) Open() int { return s.conns.len() }

// Rejected returns the number of connections that a limit has refused.
func (s *Server) Rejected() int64 { return s.rejected.Load() }

// Each calls visit with the client of every connection, except those that only
// wait for the peer to close.
func (s *Server) Each(visit func(*pipeline.Client)) {
	for _, c := range s.conns.all() {
		if !c.isShut() {
			visit(c.client)
		}
	}
}

// StopAccepting closes the listener. Existing connections stay.
func (s *Server) StopAccepting() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended = true
	s.ln.Close()
}

// Close closes the listener, and every connection after its queued replies are
// written. When ctx ends, Close resets the connections that remain.
func (s *Server) Close(ctx context.Context) {
	s.StopAccepting()
	s.stopOnce.Do(func() { close(s.stop) })
	for _, c := range s.conns.all() {
		c.Hangup("")
	}
	defer context.AfterFunc(ctx, func() {
		for _, c := range s.conns.all() {
			c.abort()
		}
	})()
	s.running.Wait()
	s.log.endCount(false)
	if s.rounds != nil {
		s.rounds.Close()
	}
}
