// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"

	"paddock/internal/consensus/quorum"
)

// trialMark is each message of a trial (docs/protocol/election.md#testing-the-quorum-port).
// No opening message begins with it.
const trialMark = 0xf1

// trialWithin bounds each step of a trial. It is longer than a probe.
const trialWithin = 3 * callWithin

// ErrQuorumPort is wrapped by an error of Probe if only the quorum port fails.
var ErrQuorumPort = errors.New("the quorum port fails")

// Probe opens new connections to both ports of m at its configured address, and returns why that fails.
// Open connections prove nothing about the next election: they outlast certificates, addresses and firewall rules.
// It sends no opening message, which would replace the connection in use, so only a trial tests SASL.
func (b *Ballots) Probe(ctx context.Context, m quorum.Member, leads bool) error {
	err := b.probe(ctx, m, leads)
	if isTimeout(err) && ctx.Err() == nil { // a busy host can miss one attempt
		err = b.probe(ctx, m, leads)
	}
	return err
}

func (b *Ballots) probe(ctx context.Context, m quorum.Member, leads bool) error {
	want := b.identityOf(m.ID)
	c, err := b.probePort(ctx, hostPorts(m.Addrs, electionPort), want)
	if err != nil {
		return err
	}
	defer c.Close()
	if want.Token == 0 { // no response has shown yet that it accepts this server's certificate
		if err := hangUp(c); err != nil {
			return err
		}
	}
	addrs := hostPorts(m.Addrs, quorumPort)
	switch {
	case want.Token.offersTrial():
		if err := b.beginTrial(ctx, c, ServiceHost(m)); err != nil {
			return err
		}
		err = b.tryQuorumPort(ctx, c, addrs, want)
	case !leads: // an Apache leader would log an error
		err = b.dialPort(ctx, addrs).hangUp()
		if errors.Is(err, syscall.ECONNREFUSED) { // such a follower never listens
			return nil
		}
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrQuorumPort, err)
	}
	return nil
}

// identityOf returns how sid has named itself on its current election connection, or else on its last one.
func (b *Ballots) identityOf(sid int64) Identity {
	b.mu.Lock()
	defer b.mu.Unlock()
	if p := b.peers[sid]; p != nil && p.conn != nil {
		return p.conn.call(sid).From
	}
	return Identity{sid, b.lastTokens[sid]}
}

func (b *Ballots) dialPort(ctx context.Context, addrs []string) reached {
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	return dialAny(ctx, addrs, func(ctx context.Context, addr string) reached {
		raw, err := b.shared.dial(ctx, addr, 0)
		return reached{conn: raw, host: hostOf(addr), err: err}
	})
}

// probePort connects to want at one of addrs. A server without a token cannot say who it is.
func (b *Ballots) probePort(ctx context.Context, addrs []string, want Identity) (net.Conn, error) {
	r := b.dialPort(ctx, addrs)
	if r.err != nil {
		return nil, r.err
	}
	c, err := b.handshake(ctx, r.conn, r.host, callWithin, func(o *opening) error {
		if want.Token == 0 {
			return nil
		}
		err := askIdentity(o, want)
		if err == nil || isTimeout(err) {
			return err
		}
		return cmp.Or(awaitAlert(o.conn()), errStranger)
	})
	if isTimeout(err) { // that says nothing about certificates
		return nil, os.ErrDeadlineExceeded
	}
	return c, err
}

// beginTrial asks for a trial, and authenticates as on any other connection to host.
func (b *Ballots) beginTrial(ctx context.Context, c net.Conn, host string) error {
	_, err := converse(ctx, c, trialWithin, func(o *opening) error {
		if _, err := o.Write([]byte{trialMark}); err != nil {
			return err
		}
		if err := b.login(o, host); err != nil {
			return err
		}
		return exchangeMarks(o)
	})
	switch { // a peer that stalls or stops says nothing about credentials
	case isTimeout(err):
		return os.ErrDeadlineExceeded
	case isHangUp(err):
		return errEnded
	}
	return err
}

// tryQuorumPort probes want's quorum port, and ends the trial on c.
func (b *Ballots) tryQuorumPort(ctx context.Context, c net.Conn, addrs []string, want Identity) error {
	defer exchangeMarks(c) // the port must be closed before a transfer of leadership begins
	probe, err := b.probePort(ctx, addrs, want)
	return reached{conn: probe, err: err}.hangUp()
}

// exchangeMarks sends trialMark, and waits for the peer's next byte.
func exchangeMarks(c net.Conn) error {
	c.SetDeadline(deadline(trialWithin))
	if _, err := c.Write([]byte{trialMark}); err != nil {
		return err
	}
	next := make([]byte, 1)
	_, err := io.ReadFull(c, next)
	if err == nil && next[0] != trialMark {
		return errSASL // see answerTrial
	}
	return err
}

// answerTrial opens the quorum port for as long as the peer needs it, if the connection continues with that request.
func (b *Ballots) answerTrial(o *opening) error {
	if first, _ := o.peek(0); first != trialMark || b.opt.Trial == nil {
		return nil
	}
	o.Read(make([]byte, 1)) // the byte that peek has returned
	if err := b.authenticate(o, 0); err != nil {
		writeToken(o, saslFailure, nil) // a peer without SASL would see only the end of the connection
		return err
	}
	second := make([]byte, 1)
	if _, err := o.Read(second); err != nil {
		return errOnlyAsked
	}
	if second[0] != trialMark { // the peer begins SASL, which is off here
		writeToken(o, saslFailure, nil)
		io.Copy(io.Discard, o) // closing with unread bytes would reset the connection
		return errOnlyAsked
	}
	b.mu.Lock()
	own := b.own
	b.mu.Unlock()
	end := b.opt.Trial(own)
	defer end()
	exchangeMarks(o) // the trial ends after an error too
	return errOnlyAsked
}
