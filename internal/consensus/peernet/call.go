// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"
)

// A Call is a peer's open election connection, or its request for one. It shows where the peer is
// while its name still leads to an earlier address
// (docs/internals/decisions/0020-dial-the-address-of-a-call.md).
type Call struct {
	Host  string   // the IP address of the other end, which may be a NAT or a proxy
	Named string   // the IP address that the peer has named as its own, or ""
	From  Identity // without a Token the Call is of no use
}

// hosts returns the addresses at which the caller may listen.
func (c Call) hosts() []string {
	switch {
	case c.Named == "" || c.Named == c.Host:
		return []string{c.Host}
	case net.ParseIP(c.Host).IsLoopback(): // a proxy beside this server has passed the call on
		return []string{c.Named}
	}
	return []string{c.Named, c.Host}
}

// doubts reports whether the caller must name itself on a connection to host. A proxy accepts a
// connection even if the peer has left that address, so only an address of the call is taken on trust.
func (c Call) doubts(host string) bool { return c.From.Token != 0 && !slices.Contains(c.hosts(), host) }

// place describes where the call comes from, for the log.
func (c Call) place() string { return strings.Join(c.hosts(), " via ") }

func remoteHost(c net.Conn) string { return hostOf(c.RemoteAddr().String()) }

const (
	// headStart is how long the configured address is dialled alone, and the pause between two
	// attempts at the address of a call. A stale address may swallow packets, so its dial may not end.
	headStart = 250 * time.Millisecond
	// callWithin bounds an attempt at the address of a call. A NAT may swallow packets too, and the
	// configured address is not tried again meanwhile. It allows for four round trips of 500 ms.
	callWithin = 2 * time.Second
)

// A route is the ways to one port of a peer.
type route struct {
	// configured connects to the configured address.
	configured func(context.Context) reached
	// call returns the peer's Call at this moment, or the zero value.
	call func() Call
	// tune, if not nil, sets the options of a new socket.
	tune func(net.Conn)
	// addrs are host:port in the membership. Their ports are dialled at the address of a call, and TLS
	// checks their hosts. They are never what a peer has sent.
	addrs []string
}

// reached is the result of a dial. No byte that the peer acts on has been sent.
type reached struct {
	conn       net.Conn
	host       string // the configured one
	identified bool   // the connection has its layers, and the peer has named itself on it
	byCall     bool   // the connection goes to an address of the call
	err        error
}

// errStranger is wrapped if something else than the peer answers at an address.
var errStranger = errors.New("the server at that address did not identify itself as the expected peer")

// reach connects to the configured address. While that fails or does not answer, it also tries the
// addresses of the peer's call. The first connection wins.
func (p *port) reach(ctx context.Context, to route) reached {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	decided := make(chan struct{})
	defer close(decided)
	configured := p.attempt(decided, func() reached { return to.configured(ctx) })
	var byCall <-chan reached // nil, like configured, while no attempt runs
	var configuredErr, callErr error
	var tried Call
	tick := time.NewTicker(headStart)
	defer tick.Stop()
	for configured != nil || byCall != nil {
		select {
		case r := <-byCall:
			if r.err == nil {
				return r
			}
			byCall = nil
			callErr = r.err
			continue
		case r := <-configured:
			if r.err == nil {
				return r
			}
			configured = nil
			configuredErr = r.err
		case <-tick.C:
		}
		if byCall != nil || ctx.Err() != nil {
			continue
		}
		call := to.call()
		// The proxy of a leader that does not listen yet looks like a stranger. So an address that the
		// peer has named is tried again.
		ledToStranger := call == tried && errors.Is(callErr, errStranger) && call.Named == ""
		if call.From.Token == 0 || ledToStranger || !hasOtherHost(call, to.addrs) {
			continue
		}
		tried = call
		byCall = p.attempt(decided, func() reached { return p.dialCall(ctx, call, to) })
	}
	return reached{err: errors.Join(configuredErr, callErr)}
}

// attempt runs dial in a goroutine. It closes a connection that nobody takes before decided is closed.
func (p *port) attempt(decided <-chan struct{}, dial func() reached) <-chan reached {
	result := make(chan reached)
	p.wg.Go(func() {
		r := dial()
		select {
		case result <- r:
		case <-decided:
			if r.err == nil {
				r.conn.Close()
			}
		}
	})
	return result
}

// hasOtherHost reports whether a call leads to another place than one of addrs does.
func hasOtherHost(call Call, addrs []string) bool {
	hosts := call.hosts()
	return len(hosts) > 1 || slices.ContainsFunc(addrs, func(addr string) bool { return hostOf(addr) != hosts[0] })
}

// dialConfigured connects to addr within timeout. It has the peer name itself if the peer's call comes from elsewhere.
func (p *port) dialConfigured(ctx context.Context, addr string, timeout time.Duration, to route) reached {
	raw, err := p.socket(ctx, addr, timeout, to)
	if err != nil {
		return reached{err: err}
	}
	call := to.call()
	if !call.doubts(remoteHost(raw)) {
		return reached{conn: raw, host: hostOf(addr)}
	}
	return p.identify(ctx, raw, hostOf(addr), timeout, call.From)
}

// dialCall connects to the ports of a route at the addresses of a call, and has the peer name itself.
func (p *port) dialCall(ctx context.Context, call Call, to route) reached {
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	hosts := call.hosts()
	r := race(ctx, len(hosts), 0, func(ctx context.Context, i int) reached {
		return dialAny(ctx, to.addrs, func(ctx context.Context, addr string) reached {
			_, port, _ := net.SplitHostPort(addr) // hostPort has made addr
			raw, err := p.socket(ctx, net.JoinHostPort(hosts[i], port), 0, to)
			if err != nil {
				return reached{err: err}
			}
			return p.identify(ctx, raw, hostOf(addr), callWithin, call.From)
		})
	})
	if r.err != nil {
		return reached{err: fmt.Errorf("at %s, the address that it connected from: %w", call.place(), r.err)}
	}
	r.byCall = true
	return r
}

func (p *port) socket(ctx context.Context, addr string, timeout time.Duration, to route) (net.Conn, error) {
	raw, err := p.shared.dial(ctx, addr, timeout)
	if err == nil && to.tune != nil {
		to.tune(raw)
	}
	return raw, err
}

// identify gives a new connection the layers for host, and has the server there name itself as want.
func (p *port) identify(ctx context.Context, raw net.Conn, host string, timeout time.Duration, want Identity) reached {
	c, err := p.handshake(ctx, raw, host, timeout, func(o *opening) error { return askIdentity(o, want) })
	if err != nil {
		return reached{err: fmt.Errorf("%w: %w", errStranger, err)}
	}
	return reached{conn: c, host: host, identified: true}
}

// finish takes a connection that reach has returned through the rest of its handshake.
func (p *port) finish(ctx context.Context, r reached, timeout time.Duration, exchange func(*opening) error) (net.Conn, error) {
	if !r.identified {
		return p.handshake(ctx, r.conn, r.host, timeout, exchange)
	}
	if r.byCall {
		p.limited.warn(p.shared.Logger,
			"a server does not respond at its configured address, and is reached at the address of its call",
			"configured", r.host, "address", r.conn.RemoteAddr())
	}
	return converse(ctx, r.conn, timeout, exchange)
}
