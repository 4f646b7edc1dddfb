// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"context"
	"errors"
	"time"
)

// Two servers with one id are twins. If the newer connection always won, they would evict each other
// without end, and each could be counted in a quorum of its own
// (docs/internals/decisions/0020-dial-the-address-of-a-call.md#two-servers-with-one-id).

const (
	// answerWithin is how long a connected server has to show that it still runs. A member that has moved may
	// wait for this and for headStart, and the two are less than the failure detector's timeout.
	answerWithin = 400 * time.Millisecond
	// verdictLasts spares a member the questions that each call of its twin would cause.
	verdictLasts = 2 * time.Second
)

// contest is what is known of a second server with a peer's id.
type contest struct {
	running   bool
	loser     Token // of the last server that was refused or evicted
	refusedAt time.Time
	logged    bool
}

// keepsPlace reports whether sid's connection stays in spite of the new call c, which is then of a twin.
func (b *Ballots) keepsPlace(era context.Context, sid int64, c *ballot) bool {
	b.mu.Lock()
	p := b.peers[sid]
	var old *ballot
	if p != nil {
		old = p.conn
	}
	b.mu.Unlock()
	if old == nil || old.caller.Load() == nil { // Apache's server cannot be asked who it is
		return false
	}
	if sid > b.opt.Sid && b.readFirst(c) != nil {
		return true
	}
	holder, caller := old.call(sid), c.call(sid)
	// A lost packet delays the token. The connected server would answer, and be refused as its own twin.
	mayBeHolder := caller.From.Token == 0 && caller.Host == holder.Host
	if caller.From == holder.From || mayBeHolder {
		return false
	}
	patience, due := b.beginContest(p, caller.From.Token)
	if !due {
		return true
	}
	ctx, cancel := untilClosed(era, old.dead)
	defer cancel()
	stays := b.outlasts(ctx, patience, holder, caller.From) && ctx.Err() == nil
	b.endContest(p, holder, caller, stays)
	return stays
}

// readFirst reads the message that names a caller with a higher sid, unless the caller has nothing to say.
func (b *Ballots) readFirst(c *ballot) error {
	o := &opening{Conn: c.conn, deadline: deadline(b.opt.HandshakeTimeout)}
	_, err := o.peek(tokenWithin)
	c.conn = o.conn()
	if err == nil {
		c.first, err = b.readFrom(c)
	} else if isTimeout(err) {
		err = nil
	}
	c.conn.SetReadDeadline(time.Time{})
	return err
}

// beginContest returns how long the connected server has to answer. due is false if the caller is
// refused without a question.
func (b *Ballots) beginContest(p *peer, caller Token) (patience time.Duration, due bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	returns := caller != 0 && caller == p.contest.loser
	if p.contest.running || returns && time.Since(p.contest.refusedAt) < verdictLasts {
		return 0, false
	}
	p.contest.running = true
	if returns { // both run, so no restarted member waits, and a distant one gets the time that it needs
		return callWithin, true
	}
	return answerWithin, true
}

func (b *Ballots) endContest(p *peer, holder, caller Call, stays bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !stays {
		p.contest = contest{loser: holder.From.Token}
		return
	}
	logged := p.contest.logged && p.contest.loser == caller.From.Token
	p.contest = contest{loser: caller.From.Token, refusedAt: time.Now(), logged: true}
	if !logged {
		b.opt.Logger.Error("two servers have the same id, and the second is refused: stop it, or give it an id of its own",
			"sid", p.sid, "member", holder.place(), "second", caller.place())
	}
}

// outlasts reports whether holder answers, and the caller is not the server at the configured address. That address
// decides between two that run, so all members choose the same one, and a twin cannot keep a restarted member out.
func (b *Ballots) outlasts(ctx context.Context, patience time.Duration, holder Call, caller Identity) bool {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var to route
	if members := b.opt.Lookup(caller.Sid); len(members) > 0 {
		to.addrs = hostPorts(members[0].Addrs, electionPort)
	}
	atItsCall := make(chan error, 1)
	b.wg.Go(func() { atItsCall <- b.dialCall(ctx, holder, to).hangUp() })
	if b.ask(ctx, to.addrs, holder.From) == nil {
		return true
	}
	// Apache's server cannot be asked. A host that it has replaced would otherwise keep it out for good.
	if caller.Token == 0 || b.ask(ctx, to.addrs, caller) == nil {
		return false
	}
	return <-atItsCall == nil
}

// ask returns nil if the server at one of addrs names itself as want.
func (b *Ballots) ask(ctx context.Context, addrs []string, want Identity) error {
	return dialAny(ctx, addrs, func(ctx context.Context, addr string) reached {
		raw, err := b.opt.dial(ctx, addr, 0)
		if err != nil {
			return reached{err: err}
		}
		return b.identify(ctx, raw, hostOf(addr), 0, want)
	}).hangUp()
}

// hangUp closes the connection, and returns the error of the dial.
func (r reached) hangUp() error {
	if r.err == nil {
		r.conn.Close()
	}
	return r.err
}

// IsTwin reports whether another server with this server's id runs at this server's configured address.
// The members then refuse this one.
func (b *Ballots) IsTwin(ctx context.Context) bool {
	if !b.opt.ListenOnAllIPs { // this server listens at that address itself
		return false
	}
	b.mu.Lock()
	own := hostPorts(b.own, electionPort)
	b.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	return errors.Is(b.ask(ctx, own, Identity{b.opt.Sid, b.opt.Token}), errOtherToken)
}
