// SPDX-License-Identifier: Apache-2.0

// Package httpport opens the HTTP ports of the admin server, the exporter and the console.
//
// A port holds a bounded number of connections, and makes room for a new one by closing the one
// that has been idle longest. It refuses the requests that a foreign web page makes a browser send.
// It knows nothing of identities.
package httpport

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/http"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"paddock/internal/sys/sock"
)

// MaxConnections is half of the descriptors that the client port leaves free. A server that
// cannot open its log stops.
const MaxConnections = 128

// A ListenFunc opens a port in place of TCP. Its addresses must be of the type *net.TCPAddr, and its
// connections need a method CloseWrite.
type ListenFunc func(addr string) (net.Listener, error)

// Options describe a port.
type Options struct {
	Addr     string
	Handler  http.Handler
	Logger   *slog.Logger
	Listen   ListenFunc // nil means TCP
	IPv4Only bool       // see sock.ListenNetwork

	Secure         func(net.Listener) net.Listener // adds TLS; may be nil. Its connections need a method NetConn.
	Timeout        time.Duration                   // of a request, a response and a pause between requests; 0 is none
	MaxHeaderBytes int
	MaxConnections int // 0 is the constant

	AllowedHosts []string // admin.allowedHosts
	Probes       []string // paths that take any Host and Origin, and wait for no other request
	OwnGuard     bool     // Handler asks a Guard itself

	// Refuse, if not nil, may respond to a request that the Guard has refused, and then reports true.
	Refuse func(w http.ResponseWriter, r *http.Request, why error) bool
}

// Port is an open port. Use Open.
type Port struct {
	opt      Options
	listener *listener
	guard    Guard
	http     http.Server
	running  sync.WaitGroup // the listener and each connection

	// turns bounds the handlers, because one may go on after its connection was closed.
	turns chan struct{}
}

// Open listens and serves. The caller must call Close.
func Open(opt Options) (*Port, error) {
	if opt.Listen == nil {
		if err := sock.CheckNotServed(opt.Addr); err != nil {
			return nil, err
		}
		network := sock.ListenNetwork(opt.Addr, opt.IPv4Only)
		opt.Listen = func(addr string) (net.Listener, error) { return net.Listen(network, addr) }
	}
	ln, err := opt.Listen(opt.Addr)
	if err != nil {
		return nil, err
	}
	limit := cmp.Or(opt.MaxConnections, MaxConnections)
	p := &Port{opt: opt, listener: &listener{Listener: ln, limit: limit}, turns: make(chan struct{}, limit)}
	p.guard = NewGuard(opt.Addr, ln.Addr().(*net.TCPAddr).IP.IsLoopback(), opt.AllowedHosts)
	p.http = http.Server{
		Handler: http.HandlerFunc(p.serve), ConnState: p.track,
		ConnContext: func(_ context.Context, c net.Conn) context.Context {
			ctx := context.WithValue(socketOf(c).ctx, http.ServerContextKey, &p.http) // a long profile extends its deadline by it
			return context.WithValue(ctx, connKey{}, c)
		},
		ReadTimeout: opt.Timeout, WriteTimeout: opt.Timeout, MaxHeaderBytes: opt.MaxHeaderBytes,
		ErrorLog: slog.NewLogLogger(opt.Logger.Handler(), slog.LevelDebug), // any stranger can fail a handshake
	}
	if ln = p.listener; opt.Secure != nil {
		ln = opt.Secure(ln)
	}
	p.running.Go(func() {
		if err := p.http.Serve(ln); err != http.ErrServerClosed {
			opt.Logger.Error("an HTTP port has stopped", "address", ln.Addr(), "err", err)
		}
	})
	return p, nil
}

// Addr returns the address that the port listens on.
func (p *Port) Addr() net.Addr { return p.listener.Addr() }

// Close closes the port and its connections, and waits until all handlers have returned.
func (p *Port) Close() {
	p.http.Close()
	p.running.Wait()
}

func (p *Port) track(c net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		p.running.Add(1)
	case http.StateActive:
		socketOf(c).touch()
	case http.StateClosed, http.StateHijacked:
		p.running.Done()
	}
}

func (p *Port) serve(w http.ResponseWriter, r *http.Request) {
	defer p.logPanic()
	if !slices.Contains(p.opt.Probes, r.URL.Path) {
		if err := p.guard.Check(r.Host, r.Header); err != nil && !p.opt.OwnGuard {
			p.refuse(w, r, err)
			return
		}
		select {
		case p.turns <- struct{}{}:
			defer func() { <-p.turns }()
		case <-socketOf(Conn(r)).ctx.Done(): // that of r also ends if the client only closes its own half
			return
		}
	}
	p.opt.Handler.ServeHTTP(w, r)
}

func (p *Port) refuse(w http.ResponseWriter, r *http.Request, why error) {
	if p.opt.Refuse == nil || !p.opt.Refuse(w, r, why) {
		http.Error(w, why.Error(), http.StatusForbidden)
	}
}

// logPanic reports a bug, which net/http would log only at the level of failed handshakes.
func (p *Port) logPanic() {
	v := recover()
	if v == nil {
		return
	}
	if v != http.ErrAbortHandler {
		p.opt.Logger.Error("an HTTP request has panicked", "address", p.Addr(), "panic", v, "stack", string(debug.Stack()))
	}
	panic(http.ErrAbortHandler)
}

type connKey struct{}

// Conn returns the connection of r, as Options.Secure has made it.
func Conn(r *http.Request) net.Conn { return r.Context().Value(connKey{}).(net.Conn) }

// Keep protects the connection of r from a full port until release is called. It is for long work
// that moves no bytes. The caller must let only a few requests do that at once.
func Keep(r *http.Request) (release func()) {
	s := socketOf(Conn(r))
	s.kept.Add(1)
	return func() {
		s.touch()
		s.kept.Add(-1)
	}
}
