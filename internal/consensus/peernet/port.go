// SPDX-License-Identifier: Apache-2.0

// Package peernet holds the connections between the servers of an ensemble.
// Ballots is the election port. Links is the quorum port, and the port of an
// observer master.
//
// Both listen, accept and shake hands through port. Sending never blocks, and
// what arrives goes to callbacks. The package knows how messages are framed, not
// what they mean.
package peernet

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/observe/logging"
	"paddock/internal/security/secret"
	"paddock/internal/sys/hostnames"
	"paddock/internal/sys/sock"
)

// Options are the settings that both ports share.
type Options struct {
	Logger         *slog.Logger
	ListenOnAllIPs bool // listen on every address of the machine, not only on the configured ones
	IPv4Only       bool // see sock.ListenNetwork
	KeepAlive      bool
	TLS            TLS
	SASL           SASL

	// Hosts returns the hosts of the server lines, for SASL.Server.
	Hosts func() []string
	// AuthFailed, if not nil, is called for each accepted connection that fails TLS or SASL.
	AuthFailed func()

	// Names resolves the hosts at which the ports listen and dial. Without it, Listen and Dial get the names.
	Names *hostnames.Cache

	// Listen, if not nil, replaces net.Listen.
	Listen func(addr string) (net.Listener, error)
	// Dial, if not nil, replaces net.Dial.
	Dial func(ctx context.Context, addr string) (net.Conn, error)
	// Wrap, if not nil, wraps every new connection before its first byte, under the
	// deadline of the handshake.
	Wrap func(c net.Conn, dialed bool) (net.Conn, error)
}

// NeedsIPv6Wildcard reports whether IPv4Only would make this server unreachable at one of its own addresses.
// That happens when a reconfig moves a running server to an IPv6 address.
func (o *Options) NeedsIPv6Wildcard(own []quorum.Addr) bool {
	return o.IPv4Only && slices.ContainsFunc(own, func(a quorum.Addr) bool { return sock.IsIPv6(a.Host) })
}

// port accepts connections and takes them through their handshake.
//
// An accepted connection is a stranger until its peer has identified itself, with TLS
// and SASL if they are configured. One stranger too many closes the oldest, so idle
// connections cannot keep out a server that speaks at once.
type port struct {
	shared       Options
	maxStrangers int
	limited      logLimiter
	failures     secret.Failures
	wg           sync.WaitGroup // every goroutine of the port and its connections

	portMu    sync.Mutex // taken last
	listeners []net.Listener
	strangers []net.Conn // oldest first
	arrivals  uint64     // connections accepted so far
}

// listenAddrs returns the distinct addresses to listen on.
func (p *port) listenAddrs(own []quorum.Addr, port func(quorum.Addr) int) (addrs []string) {
	wildcard := ""
	if p.shared.NeedsIPv6Wildcard(own) {
		wildcard = "::"
	}
	for _, a := range own {
		if p.shared.ListenOnAllIPs {
			a.Host = wildcard
		}
		if addr := hostPort(a.Host, port(a)); !slices.Contains(addrs, addr) {
			addrs = append(addrs, addr)
		}
	}
	return addrs
}

// listenAll listens on addrs. It fails only if it can open none of them: one
// network card that is down must not keep a server from its ensemble.
func (p *port) listenAll(name string, addrs []string) (lns []net.Listener, err error) {
	var errs []error
	for _, addr := range addrs {
		ln, err := p.shared.listen(addr)
		if errors.Is(err, sock.ErrAddrNotAvailable) {
			err = fmt.Errorf("%w (this machine has no such address: either myid is another server's, or quorumListenOnAllIPs=true is needed)", err)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s %s: %w", name, addr, unknownName(err)))
			continue
		}
		lns = append(lns, ln)
	}
	if err = errors.Join(errs...); err != nil && len(lns) > 0 {
		p.shared.Logger.Warn("some addresses of the "+name+" could not be opened", "err", err)
		return lns, nil
	}
	return lns, err
}

// listen listens on addr. Of a name's addresses it takes the first of IPv4, as net.Listen does.
func (o *Options) listen(addr string) (net.Listener, error) {
	host, port, _ := net.SplitHostPort(addr) // hostPort has made addr
	if o.Names != nil && host != "" {
		ips := o.Names.Addresses(context.Background(), host)
		if ips.Values == nil {
			return nil, ips.Err
		}
		first := slices.IndexFunc(ips.Values, func(ip string) bool { return net.ParseIP(ip).To4() != nil })
		addr = net.JoinHostPort(ips.Values[max(first, 0)], port)
	}
	if o.Listen != nil {
		return o.Listen(addr)
	}
	config := net.ListenConfig{KeepAlive: -1}
	return config.Listen(context.Background(), sock.ListenNetwork(addr, o.IPv4Only), addr)
}

// greeter serves an accepted connection, beginning with handshake. arrival numbers
// the connections from 1. An error refuses the connection.
type greeter func(raw net.Conn, arrival uint64) error

// serve accepts on lns until StopListening. If ctx has ended it closes them instead.
func (p *port) serve(ctx context.Context, name string, lns []net.Listener, greet greeter) error {
	p.portMu.Lock()
	defer p.portMu.Unlock()
	if ctx.Err() != nil {
		closeAll(&lns)
		return context.Cause(ctx)
	}
	p.listeners = append(p.listeners, lns...)
	for _, ln := range lns {
		p.wg.Go(func() { p.accept(name, ln, greet) })
	}
	return nil
}

// accept starts a goroutine for each connection until ln is closed.
func (p *port) accept(name string, ln net.Listener, greet greeter) {
	for wait := time.Millisecond; ; {
		c, err := ln.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // out of descriptors, most likely
			p.shared.Logger.Error("a connection could not be accepted", "port", name, "err", err, "again_in", wait)
			time.Sleep(wait)
			wait = min(2*wait, time.Second)
			continue
		}
		wait = time.Millisecond
		arrival, ok := p.addStranger(ln, c)
		if !ok {
			c.Close()
			return
		}
		p.wg.Go(func() {
			err := greet(c, arrival)
			if err != nil && !errors.Is(err, errOnlyAsked) && !errors.Is(err, errSuperseded) {
				p.report("a connection to the "+name+" is refused", c, err)
			}
			c.Close()
		})
	}
}

// addStranger records a connection, unless its listener has been closed meanwhile.
func (p *port) addStranger(ln net.Listener, c net.Conn) (arrival uint64, ok bool) {
	p.portMu.Lock()
	defer p.portMu.Unlock()
	if !slices.Contains(p.listeners, ln) {
		return 0, false
	}
	if len(p.strangers) >= p.maxStrangers {
		p.strangers[0].Close()
		p.strangers = slices.Delete(p.strangers, 0, 1)
	}
	p.strangers = append(p.strangers, c)
	p.arrivals++
	return p.arrivals, true
}

// removeStranger reports whether c was still a stranger, and so is still open.
func (p *port) removeStranger(c net.Conn) bool {
	p.portMu.Lock()
	defer p.portMu.Unlock()
	i := slices.Index(p.strangers, c)
	if i >= 0 {
		p.strangers = slices.Delete(p.strangers, i, i+1)
	}
	return i >= 0
}

func (p *port) closeStrangers() {
	p.portMu.Lock()
	defer p.portMu.Unlock()
	closeAll(&p.strangers)
}

// StopListening closes the listeners and the strangers. Other connections stay.
func (p *port) StopListening() {
	p.portMu.Lock()
	defer p.portMu.Unlock()
	closeAll(&p.listeners)
	closeAll(&p.strangers)
}

func closeAll[T io.Closer](list *[]T) {
	for _, c := range *list {
		c.Close()
	}
	*list = nil
}

// Addrs returns the addresses that the port listens on.
func (p *port) Addrs() (out []net.Addr) {
	p.portMu.Lock()
	defer p.portMu.Unlock()
	for _, ln := range p.listeners {
		out = append(out, ln.Addr())
	}
	return out
}

// logLimiter keeps a flood of connections from flooding the log.
type logLimiter struct{ logging.Limiter }

const linesPerSecond = 20

func (q *logLimiter) warn(l *slog.Logger, msg string, args ...any) {
	if note, ok := q.Allow(time.Now(), linesPerSecond); ok {
		l.Warn(msg, append(args, note...)...)
	}
}
