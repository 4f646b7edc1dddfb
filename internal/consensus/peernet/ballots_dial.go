// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"paddock/internal/consensus/quorum"
)

// dial connects to p, at the addresses back that p sent or at those of the memberships. Only
// one dial runs at a time. If it fails, it tries the addresses that p sent meanwhile. mu is
// held.
func (b *Ballots) dial(p *peer, back []string) {
	if b.era.Err() != nil || b.peers[p.sid] != p {
		return
	}
	if p.dialing {
		if len(back) > 0 {
			p.redial = back
		}
		return
	}
	p.dialing = true
	era, hello := b.era, b.hello
	b.wg.Go(func() {
		c, known := b.connect(era, p, hello, back)
		if c == nil {
			return
		}
		if err := b.keep(era, p.sid, known, c); err != nil {
			b.limited.warn(b.opt.Logger, "election connection dropped", "sid", p.sid, "why", err)
		}
	})
}

// connect dials until it succeeds or runs out of addresses. It returns nil on failure, and
// also if the peer has the higher sid and will dial back. known reports whether the peer is in
// a membership.
func (b *Ballots) connect(era context.Context, p *peer, hello []byte, back []string) (c *ballot, known bool) {
	for {
		members := b.opt.Lookup(p.sid)
		var groups [][]string
		if len(back) > 0 {
			groups = append(groups, back)
		}
		for _, m := range members {
			if addrs := hostPorts(m.Addrs, electionPort); !slices.Equal(addrs, back) {
				groups = append(groups, addrs)
			}
		}
		c, err := b.open(era, p, hello, groups)
		if c != nil {
			return c, len(members) > 0 // keep ends the dial
		}
		if err != nil && era.Err() == nil && !errors.Is(err, errInterrupted) {
			b.warnDialFailed(p, err)
		}
		if err == nil {
			b.warnNoDialBack(p)
		}
		var again bool
		back, again = b.dialed(p, err, len(members) > 0)
		if !again {
			return nil, false
		}
	}
}

// warnDialFailed logs a failed dial, but the same error only once in a minute. A leader
// calls a voter that is down twice in every tick.
func (b *Ballots) warnDialFailed(p *peer, err error) {
	if b.opt.Gone != nil && b.opt.Gone(p.sid) {
		return
	}
	b.mu.Lock()
	due := p.failedAt.IsZero() || time.Since(p.failedAt) >= time.Minute || Summary(err) != p.failure
	if due {
		p.failedAt = time.Now()
		p.failure = Summary(err)
	}
	b.mu.Unlock()
	if due {
		b.limited.warn(b.opt.Logger, "no election connection", "sid", p.sid, "why", err)
	}
}

// warnNoDialBack warns once about a higher sid that accepts connections but does not dial
// back. The election would otherwise stall with no visible reason.
func (b *Ballots) warnNoDialBack(p *peer) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if p.conn != nil {
		return
	}
	p.trouble = errNoDialBack
	switch {
	case p.warned:
	case p.askedAt.IsZero():
		p.askedAt = time.Now()
	case time.Since(p.askedAt) >= b.opt.BackWithin:
		p.warned = true
		b.opt.Logger.Warn("no election connection: the server can be reached, but does not connect back. Either it cannot reach this server at its address, "+
			"another server has the same myid, or the TLS or SASL settings differ", "sid", p.sid, "own_sid", b.opt.Sid, "own_address", hostPorts(b.own, electionPort))
	}
}

// dialed ends a dial that left no connection, or asks for another attempt. That is needed if
// the peer has sent new addresses, or if it has dialled back, that connection is already lost
// and a message is waiting.
func (b *Ballots) dialed(p *peer, err error, known bool) (back []string, again bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	back, p.redial = p.redial, nil
	lost := p.lost && p.queued != nil && p.conn == nil
	p.lost = false
	hasMoved := back != nil && err != nil || errors.Is(err, errInterrupted)
	if b.peers[p.sid] == p && (lost || hasMoved) {
		return back, true
	}
	if err != nil {
		p.trouble = err
	}
	p.dialing = false
	p.request = Call{}
	if !known && !p.unknown && b.peers[p.sid] == p {
		p.unknown = true
		b.unknown++
	}
	b.prune(p)
	return nil, false
}

// open connects to the first group of addresses that answers, and sends the opening message.
// It returns no connection if the peer must dial back.
func (b *Ballots) open(era context.Context, p *peer, hello []byte, groups [][]string) (*ballot, error) {
	err := errors.New("it is not in the server list")
	for _, addrs := range groups {
		var c net.Conn
		c, err = b.openOne(era, p, addrs, hello)
		switch {
		case errors.Is(err, errInterrupted):
			return nil, err
		case err != nil:
			continue
		case p.sid > b.opt.Sid:
			writeCaller(c, Caller{b.opt.Token, localHost(c)})
			return nil, hangUp(c) // the peer now has the address to dial
		}
		return newBallot(c, 0), nil
	}
	return nil, err
}

func (b *Ballots) openOne(era context.Context, p *peer, addrs []string, hello []byte) (net.Conn, error) {
	members := b.opt.Lookup(p.sid)
	r := b.reach(era, b.routeTo(members, addrs, func() Call { return b.Call(p.sid) }))
	if r.err != nil {
		return nil, r.err
	}
	service := r.host
	if len(members) > 0 {
		service = ServiceHost(members[0]) // host may be what the peer has sent
	}
	ctx, interrupt := context.WithCancelCause(era)
	defer interrupt(nil)
	if !r.identified {
		b.setShaking(p, &shaking{remoteHost(r.conn), interrupt})
		defer b.setShaking(p, nil)
	}
	return b.finish(ctx, r, b.opt.HandshakeTimeout, func(o *opening) error {
		if err := writeFirst(o, hello); err != nil {
			return err
		}
		return b.login(o, service)
	})
}

// routeTo returns the ways to a server: addrs, and the addresses of its call if members has an entry for it.
func (b *Ballots) routeTo(members []quorum.Member, addrs []string, call func() Call) route {
	to := route{call: call, tune: func(raw net.Conn) { giveUpAfter(raw, unacknowledged) }}
	to.configured = func(ctx context.Context) reached {
		return dialAny(ctx, addrs, func(ctx context.Context, addr string) reached {
			return b.dialConfigured(ctx, addr, b.opt.ConnectTimeout, to)
		})
	}
	if len(members) > 0 {
		to.addrs = hostPorts(members[0].Addrs, electionPort)
	}
	return to
}

// shaking is a handshake with an address at which the peer may not be.
type shaking struct {
	host      string
	interrupt context.CancelCauseFunc
}

var errInterrupted = errors.New("handshake cancelled because the peer connected from another address")

func (b *Ballots) setShaking(p *peer, s *shaking) {
	b.mu.Lock()
	defer b.mu.Unlock()
	p.shaking = s
}

// interruptStaleDial makes the dial begin again if the peer's request comes from elsewhere. TLS or SASL
// would otherwise wait for their whole timeout behind a proxy. mu is held.
func (p *peer) interruptStaleDial() {
	if p.shaking != nil && p.request.doubts(p.shaking.host) {
		p.shaking.interrupt(errInterrupted)
	}
}
