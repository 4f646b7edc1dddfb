// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"fmt"
	"strings"

	"paddock/proto"
)

// compare warns about a server with a different list of members. Each of the two may wait for
// its own quorum for ever, with no other sign of the cause.
func (p *Peer) compare(ev Notified) {
	if p.succession.isUnfenceable(ev.From) {
		return // with equal lists, the replaced servers would outvote the survivors
	}
	if c := ev.Config; c != nil && ev.Note.Config != p.election.config &&
		(c.Version == p.committedConfig.Version || !p.opt.Reconfig && p.managed == nil) {
		// With reconfig enabled different versions are normal: the older one is about to be
		// replaced.
		if diff := p.committedConfig.Against(c); len(diff) > 0 {
			p.warnOnce(fmt.Sprintf("server %d is configured with different members than this server: "+
				"they may ignore each other's votes, and one may be unable to join. "+
				`If they already have separate leaders, run "paddock doctor" first. Otherwise, `+
				"give both the same server.N lines", ev.From), "difference", strings.Join(diff, "; "))
		}
	}
	// A reconfig may name another leader while this one still leads.
	if leader := ev.Note.Leader; ev.Note.State == proto.Leading && leader != ev.From && p.committedConfig.Version == 0 {
		p.warnOnce(fmt.Sprintf("the address of server %d is in use by server %d: "+
			"correct myid on the server at that address, or the server.N lines here", ev.From, leader))
	}
}

// describeOtherList names a connected voter whose static list has other voters than this server's, or returns "".
func (p *Peer) describeOtherList() string {
	if !p.list.applies() {
		return ""
	}
	for _, sid := range p.election.voters {
		if !p.election.lost[sid] && p.list.hasOtherVoters(sid) {
			return fmt.Sprintf("the server lists differ: server %d has the voters %v, and this server has %v",
				sid, p.remote(sid).list.AsLeader().Voters, p.committedConfig.Voters())
		}
	}
	return ""
}

// maxWarnings bounds the remembered warnings, since any peer can cause new ones.
const maxWarnings = 100

// warnOnce logs a warning unless it has logged the same one before.
func (p *Peer) warnOnce(text string, args ...any) {
	key := fmt.Sprint(text, args)
	if p.warned[key] || len(p.warned) >= maxWarnings {
		return
	}
	p.warned[key] = true
	p.logLine(true, text, args...)
}
