// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"paddock/proto"
)

// maxBallot is the largest body of an election message, in bytes.
const maxBallot = proto.NotificationMax

// ballot is one connection of the election port.
type ballot struct {
	conn    net.Conn
	arrival uint64        // see greeter; 0: this server dialled
	wake    chan struct{} // capacity 1: there may be a message to send
	dead    chan struct{} // closed by close
	once    sync.Once
	done    chan struct{}             // closed when reader and writer have ended
	caller  atomic.Pointer[Caller]    // nil until the peer has named itself
	first   []byte                    // a message that was read before the connection was installed
	heard   atomic.Pointer[time.Time] // the last message; nil: none
}

func newBallot(c net.Conn, arrival uint64) *ballot {
	return &ballot{conn: c, arrival: arrival, wake: make(chan struct{}, 1), dead: make(chan struct{}), done: make(chan struct{})}
}

// call returns c as a call of sid.
func (c *ballot) call(sid int64) Call {
	call := Call{Host: remoteHost(c.conn), From: Identity{Sid: sid}}
	if caller := c.caller.Load(); caller != nil {
		call.Named = caller.Host
		call.From.Token = caller.Token
	}
	return call
}

// name records who calls on c, if the peer has said that.
func (c *ballot) name(caller Caller) {
	if caller.Token != 0 {
		c.caller.Store(new(caller.checked()))
	}
}

func (c *ballot) nudge() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// close ends reader and writer.
func (c *ballot) close() {
	c.once.Do(func() {
		close(c.dead)
		c.conn.Close()
	})
}

// unacknowledged is how long a peer's kernel may take to acknowledge a vote. The kernel of a
// server that is merely slow still answers.
const unacknowledged = 3 * time.Second

// greet reads a connection's opening message and decides whether to keep the connection
// (docs/protocol/election.md#connections).
func (b *Ballots) greet(raw net.Conn, arrival uint64) error {
	b.mu.Lock()
	era := b.era
	b.mu.Unlock()
	giveUpAfter(raw, unacknowledged)
	var sid int64
	var back []string
	c, err := b.handshake(era, raw, accepted, b.opt.HandshakeTimeout, func(o *opening) (err error) {
		if err := answerIdentity(o, Identity{b.opt.Sid, b.opt.Token}); err != nil {
			return err
		}
		if err := b.answerTrial(o); err != nil {
			return err
		}
		if sid, back, err = readHello(o); err != nil {
			return err
		}
		return b.authenticate(o, b.quiet())
	})
	if failed, ok := errors.AsType[authError](err); ok {
		b.mu.Lock()
		b.rejected, _ = errors.AsType[plainError](failed.error) // the full text may have a username
		b.mu.Unlock()
	}
	if err == nil {
		err = b.challenge(era, sid, back, newBallot(c, arrival))
	}
	if errors.Is(err, errOwnID) && b.twin.Swap(true) {
		return nil // logged once: that peer dials every few seconds
	}
	return err
}

// quiet returns how long to wait for optional SASL after the opening message. A server that
// dials back without SASL may have no vote to send, and the election stalls meanwhile. A peer
// that needs longer for its first Kerberos ticket has the ticket at its next dial.
func (b *Ballots) quiet() time.Duration {
	const longest = 2 * time.Second
	return min(longest, cmp.Or(b.opt.HandshakeTimeout/2, longest))
}

var errOwnID = errors.New("the peer has this server's own id")

// challenge serves a connection from a higher sid until it ends. It closes one from a lower
// sid and dials back.
func (b *Ballots) challenge(era context.Context, sid int64, back []string, c *ballot) error {
	switch {
	case sid == b.opt.Sid:
		return fmt.Errorf("%w %d: either two servers have the same myid, or the server line of another one has this server's address", errOwnID, sid)
	case sid == anonymous || sid < 0:
		return errors.New("the peer is an observer without an id, which cannot be dialled back")
	}
	known := len(b.opt.Lookup(sid)) > 0
	if sid < b.opt.Sid {
		c.name(readCaller(c.conn))
		c.conn.Close()
	}
	if b.keepsPlace(era, sid, c) {
		return nil
	}
	if sid > b.opt.Sid {
		return b.keep(era, sid, known, c)
	}
	// The lower sid would not have dialled if it had a connection, so the old one is dead.
	old, err := b.closeFor(era, sid, known, c)
	if err != nil {
		return err
	}
	if old != nil {
		<-old.done
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	p, err := b.admit(era, sid, known, c)
	if err == nil && p.conn == nil {
		p.request = c.call(sid)
		p.interruptStaleDial()
		b.dial(p, back)
	}
	return err
}

// closeFor closes the connection to sid, if there is one, because of c.
func (b *Ballots) closeFor(era context.Context, sid int64, known bool, c *ballot) (old *ballot, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	p, err := b.admit(era, sid, known, c)
	if err != nil || p.conn == nil {
		return nil, err
	}
	p.conn.close()
	return p.conn, nil
}

// keep makes c the connection to sid and reads from it until it ends.
func (b *Ballots) keep(era context.Context, sid int64, known bool, c *ballot) error {
	p, err := b.install(era, sid, known, c)
	if err != nil {
		c.close()
		return err
	}
	b.opt.Logger.Info("election connection", "sid", sid, "peer", c.conn.RemoteAddr())
	written := make(chan error, 1)
	go func() {
		err := b.write(p, c)
		c.close()
		written <- err
	}()
	why := b.read(sid, c)
	c.close()
	if err := <-written; err != nil {
		why = err // the read failed because the write did
	}
	b.uninstall(p, endOf(c, why))
	b.opt.Logger.Info("election connection ended", "sid", sid, "peer", c.conn.RemoteAddr(), "why", why)
	close(c.done)
	return nil
}

// install makes c the connection to sid, after the previous one has ended.
func (b *Ballots) install(era context.Context, sid int64, known bool, c *ballot) (*peer, error) {
	for {
		p, old, err := b.tryInstall(era, sid, known, c)
		if old == nil || err != nil {
			return p, err
		}
		<-old.done
	}
}

// tryInstall installs c, or else closes and returns the previous connection.
func (b *Ballots) tryInstall(era context.Context, sid int64, known bool, c *ballot) (p *peer, old *ballot, err error) {
	b.callbackMu.Lock()
	defer b.callbackMu.Unlock()
	b.mu.Lock()
	p, err = b.admit(era, sid, known, c)
	if err == nil {
		if old = p.conn; old != nil {
			old.close()
		} else {
			p.conn, p.askedAt = c, time.Time{}
			p.request = Call{}
			p.failedAt = time.Time{}
			b.rejected = ""
		}
		if c.arrival == 0 && old == nil {
			p.dialing, p.lost = false, false
		}
	}
	b.mu.Unlock()
	if err == nil && old == nil && b.opt.Up != nil {
		b.opt.Up(sid)
	}
	return p, old, err
}

// uninstall removes p's connection.
func (b *Ballots) uninstall(p *peer, why error) {
	isMember := len(b.opt.Lookup(p.sid)) > 0
	b.callbackMu.Lock()
	defer b.callbackMu.Unlock()
	b.mu.Lock()
	if isMember {
		b.lastTokens[p.sid] = p.conn.call(p.sid).From.Token
	}
	p.conn = nil
	p.trouble = why
	p.lost = p.dialing
	b.prune(p)
	now := b.peers[p.sid] // another one after a Reset
	none := now == nil || now.conn == nil
	b.mu.Unlock()
	if none && b.opt.Down != nil {
		b.opt.Down(p.sid)
	}
}

// read delivers messages until the connection ends.
func (b *Ballots) read(sid int64, c *ballot) error {
	if c.first != nil {
		b.opt.Received(sid, c.first)
	}
	// A proxy accepts a connection for a server that has left, and may hold it for long.
	awaitsAnswer := c.arrival == 0
	if awaitsAnswer {
		c.conn.SetReadDeadline(deadline(silentAfter))
	}
	for {
		body, err := b.readFrom(c)
		if err != nil {
			return err
		}
		if awaitsAnswer {
			awaitsAnswer = false
			c.conn.SetReadDeadline(time.Time{})
		}
		b.opt.Received(sid, body)
	}
}

// readFrom reads one message, and notes what it says of the peer.
func (b *Ballots) readFrom(c *ballot) ([]byte, error) {
	body, err := readBallot(c.conn)
	if err != nil {
		return nil, err
	}
	c.heard.Store(new(time.Now()))
	if c.caller.Load() == nil && b.opt.CallerOf != nil {
		c.name(b.opt.CallerOf(body))
	}
	return body, nil
}

// readBallot reads one frame.
func readBallot(r io.Reader) ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	n := int(int32(binary.BigEndian.Uint32(head[:])))
	if n < 1 || n > maxBallot {
		return nil, fmt.Errorf("an election message of %d bytes; 1 to %d are accepted", n, maxBallot)
	}
	body := make([]byte, n)
	if _, err := io.ReadFull(r, body); err != nil {
		return nil, err
	}
	return body, nil
}

// write sends queued messages until the connection ends. If none is queued at the start it
// repeats the last one, which the previous connection may have lost.
func (b *Ballots) write(p *peer, c *ballot) error {
	var frame []byte
	self := Caller{b.opt.Token, localHost(c.conn)}
	for first := true; ; first = false {
		body := b.next(p, first)
		if body == nil {
			select {
			case <-c.wake:
				continue
			case <-c.dead:
				return nil
			}
		}
		if b.opt.Sign != nil {
			body = b.opt.Sign(body, self)
		}
		frame = binary.BigEndian.AppendUint32(frame[:0], uint32(len(body)))
		frame = append(frame, body...)
		c.conn.SetWriteDeadline(deadline(b.opt.HandshakeTimeout))
		if _, err := c.conn.Write(frame); err != nil {
			return fmt.Errorf("writing: %w", err)
		}
	}
}

// next takes the message out of the queue. It is nil if there is none.
func (b *Ballots) next(p *peer, again bool) []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	if p.queued != nil {
		p.last, p.queued = p.queued, nil
		return p.last
	}
	if again {
		return p.last
	}
	return nil
}
