// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"fmt"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// adopt makes c the committed membership. It is one that some server knows to
// be committed.
func (p *Peer) adopt(c *quorum.Config) {
	if c.Version <= p.committed.Version {
		return
	}
	same := p.committed.SameMembers(c)
	if p.managed != nil {
		p.managed.changed(p.committed, c)
	}
	p.committed = c
	if p.seen != nil && p.seen.Version <= c.Version {
		p.seen = nil
	}
	p.out.Membership = c
	p.election.membership(p.committed, p.seen)
	p.line(false, "the membership has changed", "version", fmt.Sprintf("%x", c.Version), "members", len(c.Members))
	switch {
	case p.role != proto.Looking || p.settling || same:
	case p.volatile && !p.observer():
		// It was an observer, and must not vote with a history that is not on disk.
		p.settling = true
		p.election.settle(proto.Looking, vote{})
	default:
		p.election.begin(p.now, p.ownVote())
	}
}

// proposed records a membership that is proposed and not yet committed.
func (p *Peer) proposed(c *quorum.Config) {
	if c == nil || c.Version <= p.committed.Version || !p.takesVersion(c) {
		return
	}
	p.seen = c
	p.out.Seen = c
	p.election.membership(p.committed, p.seen)
}

// forgetSeen drops a membership that was proposed before epoch, if that epoch runs with an
// older version. The reconfig is not in its history and will never be committed, so it may
// never have a quorum.
func (p *Peer) forgetSeen(version, epoch int64) {
	if p.seen == nil || version >= p.seen.Version || epoch <= p.seen.Version>>32 {
		return
	}
	p.line(false, "a proposed membership came to nothing", "version", fmt.Sprintf("%x", p.seen.Version))
	p.seen, p.out.Seen = nil, p.committed
	p.election.membership(p.committed, nil)
}

// learnName records the address by which another member knows this server. Its own line may
// have a wildcard such as 0.0.0.0, and with reconfig enabled a leader's list becomes
// everybody's.
func (p *Peer) learnName(c *quorum.Config) {
	if c == nil || p.committed.Version != 0 {
		return
	}
	if m, ok := c.Member(p.sid); ok {
		p.self = p.self.Known(m.Addrs)
	}
}
