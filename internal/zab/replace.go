// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"time"
)

// Replace asks a serving leader to replace the ensemble's data (docs/consensus.md#restore).
// The leader ends its epoch, and Out.Restore asks the driver for a snapshot with the epoch's next
// zxid. No other server can use that zxid. So the snapshot is like a proposal that only the leader
// has logged: the next epoch commits it, by SNAP, or truncates it.
//
// Without Out.Restore the peer has refused, and nothing has changed.
type Replace struct {
	After int64 // if this server leads the next epoch, that is later than this one
}

func (Replace) event() {}

// held are the links that stay open after a Replace. Followers that all lose their leader at
// once would elect another without waiting for its vote. Safety does not depend on this.
type held struct {
	links []*learnerLink
	voter int64         // whose link was closed last
	until time.Duration // the end of the wait for its vote
}

func (l *leader) replace(ev Replace) {
	p := l.p
	if !l.serving || l.leaving || l.mute || p.seen != nil {
		return
	}
	p.promised, p.held = max(p.promised, ev.After), held{}
	l.learners = slices.DeleteFunc(l.learners, func(f *learnerLink) bool {
		hold := f.stage == isServed && p.committed.IsVoter(f.sid)
		if hold {
			p.held.links = append(p.held.links, f)
		}
		return hold
	})
	p.look("a backup is restored")
	p.restore(Restore{Zxid: l.proposed + 1, Replace: true}, nil)
}

// release closes the held links, each when the previous voter backs this server. It returns when
// to call it again.
func (p *Peer) release() time.Duration {
	for h := &p.held; len(h.links) > 0 && !p.settling; h.links = h.links[1:] {
		if p.election.looking && p.now < h.until && !p.election.backs(h.voter) {
			return h.until
		}
		p.close(h.links[0].link, "this server leads no more")
		h.voter, h.until = h.links[0].sid, p.now+p.opt.Tick
	}
	return never
}
