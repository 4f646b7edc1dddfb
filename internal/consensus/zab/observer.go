// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"fmt"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// This file has the rules for an observer that the other servers list as a voter, or need not list
// (docs/start/trial.md).

// checkOwnLine returns an error if an election message shows that this server, which is to observe, would act as a
// voter. It judges only a server that has never joined. The lists of a member differ while its role is edited.
func (p *Peer) checkOwnLine(ev Notified) error {
	own, listed := p.committedConfig.Member(p.sid)
	isNew := p.last <= 0 && p.currentEpoch == 0
	observes := own.Observer || p.opt.MeantToObserve
	if !listed || !isNew || !observes || p.managed != nil {
		return nil
	}
	var theirs quorum.Member
	isKnown := false // Apache 3.4 sends no list
	if ev.Config != nil {
		theirs, isKnown = ev.Config.Member(p.sid)
	}
	hasLeader := ev.Note.State == proto.Leading || ev.Note.State == proto.Following
	switch {
	case isKnown && !theirs.Observer && !own.SamePlace(theirs):
		// A leader would count this server's answers as those of the voter, also after that voter has failed.
		return fmt.Errorf("server %d has the voter server.%d=%s, so this observer cannot have the id %[2]d: "+
			"give it an id that no member has, in myid and in its server line", ev.From, p.sid, theirs)
	case !isKnown && !own.Observer && hasLeader && !p.opt.Reconfig:
		// Apache 3.4 counts the acknowledgements of any follower, so a write could be on one voter alone.
		return fmt.Errorf("peerType is observer, but the line server.%d lacks :observer, and server %d does not "+
			"name this server as a member: add :observer, or remove peerType if this server is to vote", p.sid, ev.From)
	}
	return nil
}

// keepsOwnList reports whether this server ignores a reconfig among the others. An observer with a fixed list does.
// With their list it would lose its line and become a follower, or take the place of a new member with its id.
func (p *Peer) keepsOwnList(c *quorum.Config) bool {
	own, _ := p.committedConfig.Member(p.sid)
	theirs, listed := c.Member(p.sid)
	namesThisServer := listed && own.SamePlace(theirs)
	return own.Observer && !p.takesVersion(c) && !namesThisServer
}

// echoes reports whether a server answers each election message of this one. Apache's does that to an observer.
// With reconfig the answer is still needed: it may tell a voter that this server has lost its vote.
func (p *Peer) echoes(sid int64) bool { return p.observer() && !p.opt.Reconfig && p.remote(sid).plain }

// isFromObserver reports whether the sender's own list makes it an observer. Apache 3.4 sends no list.
func (ev Notified) isFromObserver() bool {
	if ev.Config == nil {
		return false
	}
	sender, _ := ev.Config.Member(ev.From)
	return sender.Observer
}

// runsAsObserver reports whether another server is an observer until its next restart, whatever this server's list
// says. That happens during a demotion or a promotion with static lists. Otherwise its list may only be outdated, and
// an election after an interrupted reconfig may need its vote.
func (p *Peer) runsAsObserver(sid int64) bool { return p.hasStaticList() && p.remote(sid).observer }

// neverVotes reports whether a learner cannot become part of this leader's quorum, since no reconfig can promote it.
func (l *leader) neverVotes(f *learnerLink) bool { return f.observer && l.p.hasStaticList() }
