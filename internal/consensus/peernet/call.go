// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"
)

// A Call is a peer's open election connection, or its request for one. It shows where the peer is
// while its name still leads to an earlier address
// (docs/internals/decisions/0020-dial-the-address-of-a-call.md).
type Call struct {
	Host string   // the IP address of the other end, which may be a NAT or a proxy
	From Identity // without a Token the Call is of no use
}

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
	// configured connects to the configured address, and returns its host.
	configured func(context.Context) (net.Conn, string, error)
	// call returns the peer's Call at this moment, or the zero value.
	call func() Call
	// tune, if not nil, sets the options of a socket to the address of a call.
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
	err        error
}

// errStranger is wrapped if something else than the peer answers at the address of its call.
var errStranger = errors.New("the server there has not named itself as that peer")

// reach connects to the configured address. While that fails or does not answer, it also tries the
// address of the peer's call. The first connection wins.
func (p *port) reach(ctx context.Context, to route) reached {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	decided := make(chan struct{})
	defer close(decided)
	configured := p.attempt(decided, func() reached {
		c, host, err := to.configured(ctx)
		return reached{conn: c, host: host, err: err}
	})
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
		ledToStranger := call == tried && errors.Is(callErr, errStranger)
		if call.From.Token == 0 || ledToStranger || !isOtherHost(call.Host, to.addrs) {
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

// isOtherHost reports whether one of addrs has another host than host.
func isOtherHost(host string, addrs []string) bool {
	return slices.ContainsFunc(addrs, func(addr string) bool { return hostOf(addr) != host })
}

// dialCall connects to the ports of a route at the address of a call, and has the peer name itself.
func (p *port) dialCall(ctx context.Context, call Call, to route) reached {
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	c, host, err := dialAny(ctx, to.addrs, func(ctx context.Context, addr string) (net.Conn, error) {
		_, port, _ := net.SplitHostPort(addr) // hostPort has made addr
		raw, err := p.shared.dial(ctx, net.JoinHostPort(call.Host, port), 0)
		if err != nil {
			return nil, err
		}
		if to.tune != nil {
			to.tune(raw)
		}
		c, err := p.handshake(ctx, raw, hostOf(addr), callWithin, func(o *opening) error { return askIdentity(o, call.From) })
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errStranger, err)
		}
		return c, nil
	})
	if err != nil {
		return reached{err: fmt.Errorf("at %s, the address of its call: %w", call.Host, err)}
	}
	return reached{conn: c, host: host, identified: true}
}

// finish takes a connection that reach has returned through the rest of its handshake.
func (p *port) finish(ctx context.Context, r reached, timeout time.Duration, exchange func(*opening) error) (net.Conn, error) {
	if !r.identified {
		return p.handshake(ctx, r.conn, r.host, timeout, exchange)
	}
	p.limited.warn(p.shared.Logger, "a server does not answer at its configured address, and is reached at the address of its call",
		"configured", r.host, "address", r.conn.RemoteAddr())
	return converse(ctx, r.conn, timeout, exchange)
}
