// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"slices"
	"strings"

	"paddock/internal/consensus/quorum"
	"paddock/internal/test/consistency"
	"paddock/jute"
	"paddock/proto"
)

// changeMembers has a client send a reconfig that adds or removes servers, or changes
// their roles.
func (r *run) changeMembers() {
	s := r.leader()
	if s == nil || !s.serving || s.paused {
		return
	}
	next := &quorum.Config{Members: slices.Clone(s.disk.committed.Members)}
	changes := 1
	if r.set.changes > 1 {
		changes += r.rng.Intn(r.set.changes)
	}
	for range changes {
		r.changeMember(next)
	}
	if len(next.Voters()) < 2 {
		return
	}
	ask := proto.Reconfig{Joining: jute.Null(), Leaving: jute.Null(), NewMembers: strings.Join(next.Lines(), ","), CurConfigID: s.disk.committed.Version}
	for _, c := range r.clients {
		if c.welcomed && !c.closing && c.conn.v.serves() {
			c.ask(consistency.Op{Type: proto.OpReconfig}, &ask)
			return
		}
	}
}

// Reconfigure makes leadership a pipeline.Reconfigurer. A reconfig counts as a fault,
// so none of a client is accepted after healing.
func (l leadership) Reconfigure(q *proto.Reconfig, z proto.Zxid) ([]byte, proto.Code) {
	s := l.v.s
	next, err := quorum.Next(s.disk.committed, s.proposed(), quorum.Ask{From: q.CurConfigID, Full: true, Members: q.NewMembers}, 1, s.synced)
	if err != nil || s.r.healed && !s.r.set.managed {
		s.r.trace("no reconfig", s.id)
		return nil, proto.ErrBadArguments
	}
	s.r.trace("reconfig", s.id, int64(len(next.Members)), int64(len(next.Voters())))
	return []byte(next.WithVersion(int64(z)).String()), proto.OK
}

// proposed returns the server's newest uncommitted membership, or nil.
func (s *server) proposed() *quorum.Config {
	if s.alive && s.service.proposed != nil {
		return s.service.proposed
	}
	return s.disk.seen
}

// synced reports whether a server is in step with this leader. An observer is not: it
// acknowledges nothing.
func (s *server) synced(id int64) bool {
	o := s.r.server(id)
	return o == s || o != nil && o.serving && o.status.Role == proto.Following && o.status.Leader == s.id && o.status.Epoch == s.status.Epoch
}

func (r *run) changeMember(c *quorum.Config) {
	id := int64(1 + r.rng.Intn(len(r.servers)))
	i := slices.IndexFunc(c.Members, func(m quorum.Member) bool { return m.ID == id })
	switch {
	case i < 0:
		c.Members = append(c.Members, member(id, r.chance(0.4)))
		slices.SortFunc(c.Members, func(a, b quorum.Member) int { return int(a.ID - b.ID) })
		r.back(id)
	case r.chance(0.5):
		c.Members = slices.Delete(c.Members, i, i+1)
	default:
		c.Members[i] = member(id, !c.Members[i].Observer)
	}
}

// retire switches removed servers off for good, as an administrator may after a
// reconfig. At least one remaining member must know that the reconfig is committed.
func (r *run) retire() {
	knows := func(s *server) bool {
		_, in := r.members.Member(s.id)
		saving := slices.ContainsFunc(s.disk.jobs, func(j job) bool { return j.replaces != nil })
		return in && !saving && s.disk.committed.Version == r.members.Version
	}
	if r.healed || !slices.ContainsFunc(r.servers, knows) {
		return
	}
	for _, s := range r.servers {
		if s.alive && !r.wanted(s) {
			s.retired = true
			s.crash()
		}
	}
}

// wanted reports whether a server is a member, or is to become one.
func (r *run) wanted(s *server) bool {
	if _, in := r.members.Member(s.id); in {
		return true
	}
	return slices.ContainsFunc(r.servers, func(o *server) bool {
		if o.proposed() == nil {
			return false
		}
		_, in := o.proposed().Member(s.id)
		return in
	})
}

// retired reports whether a server is off for good.
func (r *run) retired(s *server) bool { return s.retired && !r.wanted(s) }

// back restarts a retired server that is to be a member again.
func (r *run) back(id int64) {
	if s := r.server(id); s.retired {
		s.retired = false
		s.start()
	}
}
