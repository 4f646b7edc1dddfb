// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"cmp"
	"fmt"
	"slices"

	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// judge records the committed history and the leader of each epoch.
type judge struct {
	chain   []*moment      // the committed history; the first is the empty one
	by      []committer    // the server that committed each first
	members *quorum.Config // the newest that is in force
	reign   map[int64]reign

	sessionJudge
}

// A committer is a server and the epoch in which it has committed a transaction. That epoch can be later than the
// zxid's: a new leader commits what it has inherited, which includes the writes that it has made as a single server.
type committer struct {
	sid   int64
	epoch int64
}

type reign struct {
	sid int64
	gen int
}

func (j *judge) begin(root *moment, members *quorum.Config) {
	j.chain, j.by, j.members, j.reign = []*moment{root}, []committer{{}}, members, map[int64]reign{}
	j.sessionJudge = newSessionJudge()
}

// committed checks that the history of s agrees with the committed one.
func (r *run) committed(s *server) {
	if s.gone || s.foreign || !s.serving && s.status.Stage != zab.Broadcast {
		return // a leader's history that no quorum may have yet
	}
	r.holds(s)
}

func (r *run) holds(s *server) {
	m := s.decided
	last := len(r.chain) - 1
	if m.depth <= last {
		if r.chain[m.depth] != m {
			r.differ(s, m)
		}
		return
	}
	var more []*moment
	for ; m.depth > last; m = m.prev {
		more = append(more, m)
	}
	if m != r.chain[last] {
		r.differ(s, m)
		return
	}
	for _, m := range slices.Backward(more) {
		r.chain = append(r.chain, m)
		r.by = append(r.by, committer{s.id, max(s.status.Epoch, int64(m.zxid.Epoch()))})
		r.changes(r.membershipOf(m.data))
		r.trace("committed", s.id, int64(m.zxid), m.txn.Session, int64(m.txn.Cxid), int64(m.txn.Type), int64(m.code()))
		r.checkLifetime(m)
		r.checkOldSessions(m)
	}
	r.kept()
}

// changes records a newer membership. It comes from a transaction, or from a leader that
// starts with a proposed one. A quorum of the old members and one of the new members
// must have the committed history on disk.
func (r *run) changes(c *quorum.Config) {
	if c != nil && c.Version > r.members.Version {
		r.kept()
		r.members = c
		r.kept()
		if r.set.cutAtChange && !r.healed {
			r.after(r.between(0, r.set.flush), r.crashAll)
		}
		if r.set.changes > 1 {
			r.after(r.between(0, 4*r.set.delay), r.retire)
		}
	}
}

// kept checks that a quorum has the committed history on disk. It is called after each
// commit and whenever a disk may have lost something.
func (r *run) kept() {
	last := r.chain[len(r.chain)-1]
	if !r.set.asserts || last.depth == 0 || (r.site != nil && r.site.recovering) {
		return
	}
	var have []int64
	for _, s := range r.servers {
		if s.disk.holds(last) {
			have = append(have, s.id)
		}
	}
	if !r.decide(func(id int64) bool { return slices.Contains(have, id) }, r.members) {
		r.fail("%s, which server %d has committed, is on the disks of %v, no quorum", short(last.zxid), r.by[last.depth].sid, have)
	}
}

// decide reports whether the servers are a quorum of all the memberships. The server
// that an oracle favours is a quorum alone, if the first membership is a pair.
func (r *run) decide(in func(id int64) bool, cs ...*quorum.Config) bool {
	return quorum.Reached(in, cs...) || r.set.oracle != 0 && cs[0].IsPair() && in(r.set.oracle)
}

// differ fails the run at the first transaction where m leaves the committed history.
func (r *run) differ(s *server, m *moment) {
	for m.depth > 1 && r.chain[m.depth-1] != m.prev {
		m = m.prev
	}
	was := r.chain[m.depth]
	r.fail("servers %d and %d differ at %s: %s there", r.by[m.depth].sid, s.id, short(was.zxid), short(m.zxid))
}

// lastCommittedBefore returns the place in the chain of the last transaction that an earlier epoch has committed.
func (j *judge) lastCommittedBefore(epoch int64) int {
	last := len(j.chain) - 1
	for last > 0 && j.by[last].epoch >= epoch {
		last--
	}
	return last
}

// joins checks that a server which acknowledges a new leader has on disk all commits of
// earlier epochs. A leader that already has a successor is exempt: it may lack some, and
// it never serves.
func (r *run) joins(s *server, epoch int64) {
	if s.gone {
		return
	}
	for later := range r.reign {
		if later > epoch {
			return
		}
	}
	m, err := s.disk.load()
	if err != nil {
		s.fail("%v", err)
		return
	}
	last := r.lastCommittedBefore(epoch)
	if m.depth < last || m.ancestor(last) != r.chain[last] {
		r.fail("server %d joins epoch %x without %s, which server %d has committed", s.id, epoch, short(r.chain[last].zxid), r.by[last].sid)
	}
}

// sendsBack checks that a TRUNC removes no committed transaction, since the quorum may
// depend on this copy. A leader that already has a successor is exempt.
func (r *run) sendsBack(from, s *server, z proto.Zxid) {
	if s.gone {
		return
	}
	for epoch := range r.reign {
		if epoch > from.status.Epoch {
			return
		}
	}
	for _, e := range s.disk.log {
		if e.Zxid <= z {
			continue
		}
		n, ok := slices.BinarySearchFunc(r.chain, e.Zxid, func(m *moment, z proto.Zxid) int { return cmp.Compare(m.zxid, z) })
		if ok {
			r.fail("server %d sends %d back to %s behind %s, which server %d has committed", from.id, s.id, short(z), short(e.Zxid), r.by[n].sid)
			return
		}
	}
}

// leads checks that an epoch has only one leader.
func (r *run) leads(s *server, epoch int64) {
	was, ok := r.reign[epoch]
	if ok && was != (reign{s.id, s.gen}) {
		r.fail("servers %d and %d both lead epoch %x", was.sid, s.id, epoch)
		return
	}
	r.reign[epoch] = reign{s.id, s.gen}
}

// reigns checks that a new leader has all commits of earlier epochs. Later epochs do not
// count, because it may already have a successor.
func (r *run) reigns(s *server) {
	last := r.lastCommittedBefore(s.status.Epoch)
	m := s.decided
	if m.depth >= last && m.ancestor(last) == r.chain[last] {
		return
	}
	n := last
	for n > 0 && (m.depth < n || m.ancestor(n) != r.chain[n]) {
		n--
	}
	r.fail("server %d leads epoch %x without %s, which server %d has committed", s.id, s.status.Epoch, short(r.chain[n+1].zxid), r.by[n+1].sid)
}

// unsettled returns why the servers do not agree, or "" if they do. While clients still
// write, only the roles count.
func (r *run) unsettled() string {
	var l *server
	for _, s := range r.servers {
		if s.serving && !s.gone && s.status.Role == proto.Leading && (l == nil || s.status.Epoch > l.status.Epoch) {
			l = s
		}
	}
	if l == nil {
		return "nobody leads"
	}
	for _, s := range r.servers {
		_, isMember := l.disk.committed.Member(s.id)
		scaledAway := r.set.managed && !s.alive && !r.list.IsVoter(s.id) // its pod is gone before its membership
		if !isMember || s.lost || s.outsider || scaledAway {
			continue
		}
		switch {
		case !s.serving || s != l && s.status.Leader != l.id || s.status.Epoch != l.status.Epoch:
			return fmt.Sprintf("server %d does not follow %d in epoch %x", s.id, l.id, l.status.Epoch)
		case r.strayed != nil && (s.service.hasStray() || s.service.pipe.DigestChecker().RefusesClients()):
			return fmt.Sprintf("server %d has a wrong tree, or takes it for one", s.id)
		case r.split != nil && !s.servesTreeOf(l):
			return fmt.Sprintf("server %d does not serve the tree of its leader %d", s.id, l.id)
		case !r.quiet && !r.idle:
		case s.decided != l.decided:
			return fmt.Sprintf("server %d is at %s, its leader %d at %s", s.id, short(s.decided.zxid), l.id, short(l.decided.zxid))
		case !r.quiet:
		case s.disk.committed.Version != l.disk.committed.Version:
			return fmt.Sprintf("servers %d and %d have another membership: %x, %x", s.id, l.id, s.disk.committed.Version, l.disk.committed.Version)
		case s.service.leftover() != "":
			return fmt.Sprintf("server %d still has %s", s.id, s.service.leftover())
		}
	}
	if r.quiet && l.decided != r.chain[len(r.chain)-1] {
		return fmt.Sprintf("server %d leads at %s, %s is committed", l.id, short(l.decided.zxid), short(r.chain[len(r.chain)-1].zxid))
	}
	return ""
}
