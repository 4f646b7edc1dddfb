// SPDX-License-Identifier: Apache-2.0

package quorum

import (
	"cmp"
	"fmt"
	"slices"
)

// DesiredMembers is the membership that a server's configuration asks for, where the actual one is kept with
// the data (docs/operate/docker.md#ensembles).
//
// An ensemble moves to such a list once. If a member is removed after that, it stays removed although
// the list still names it. So members can go before their hosts do.
type DesiredMembers struct {
	Self    int64
	List    *Config
	Pending bool // the ensemble has yet to move to List

	// Returned says that this server has become a member again after its list was reached. It cannot
	// tell whether the ensemble grows to the same list once more, or an operator has named it. So it
	// supports a change that others ask for, and asks for none itself.
	Returned bool

	// FormerLine is this server's line in an earlier list, or nil: see Joining.
	FormerLine *Member
}

// OwnLine returns this server's line in its list, or else its former line.
func (w *DesiredMembers) OwnLine() (line Member, ok bool) {
	line, ok = w.List.Member(w.Self)
	if !ok && w.FormerLine != nil {
		return *w.FormerLine, true
	}
	return line, ok
}

// Joining returns this server's line if a leader may be adding the server to a membership, and otherwise nil. The
// line is the FormerLine of the next start. An election may need the vote of a server that was proposed and has
// not heard of it. So that server must be able to start, also if its list has lost it meanwhile.
func (w *DesiredMembers) Joining(committed *Config) *Member {
	line, ok := w.OwnLine()
	if !ok || committed.has(w.Self) {
		return nil
	}
	return &line
}

// Roles returns the ids of the voters and the observers as text. Addresses are left out, since each
// server may have its own for a member.
func (c *Config) Roles() string { return fmt.Sprint(c.Voters(), c.Observers()) }

// Changed records that a membership has followed another. afterList says that the change is known to be
// later than the list. An earlier removal must not end the list, or an operator who takes a shrink back
// while its reconfig is in flight would never get the members back.
func (w *DesiredMembers) Changed(before, now *Config, afterList bool) {
	leaves := func(m Member) bool { return before.has(m.ID) && !now.has(m.ID) }
	// A reconfig that changes nothing is how an operator says that the members are to stay.
	stays := now.Version > before.Version && now.has(w.Self) && now.Roles() == before.Roles()
	overrules := before.Version != 0 && (stays || slices.ContainsFunc(w.List.Members, leaves))
	switch {
	case afterList && (overrules || now.Roles() == w.List.Roles()):
		w.End()
	case !before.has(w.Self) && now.has(w.Self):
		w.Returned = !w.Pending
	}
}

// End records that the ensemble need not move to the list any more.
func (w *DesiredMembers) End() {
	w.Pending = false
	w.Returned = false
}

func (c *Config) has(id int64) bool { return c.find(id) >= 0 }

// Toward returns the next membership on the way from c to want, with the version of c. A server joins
// or changes its role only if it follows the leader. The result is nil if there is no step, or if it
// would leave no quorum of such servers. Voters that are replaced stay until their successors follow.
func (c *Config) Toward(want *Config, follows func(id int64) bool) *Config {
	next := &Config{Version: c.Version}
	for _, m := range want.Members {
		switch was, ok := c.Member(m.ID); {
		case ok && (was.Observer == m.Observer || !follows(m.ID)):
			next.Members = append(next.Members, was)
		case follows(m.ID):
			next.Members = append(next.Members, m)
		}
	}
	acks := func(id int64) bool { m, _ := c.Member(id); return follows(id) && !m.Observer }
	if next.Roles() == c.Roles() || len(next.Voters()) < max(1, min(len(c.Voters()), len(want.Voters()))) || !next.Quorum(acks) {
		return nil
	}
	return next
}

// Only returns those members of c, or else of other, that have one of the ids.
func (c *Config) Only(ids []int64, other *Config) *Config {
	all := append(slices.Clone(c.Members), other.Members...)
	all = slices.DeleteFunc(all, func(m Member) bool { return !slices.Contains(ids, m.ID) })
	slices.SortStableFunc(all, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	return &Config{Members: slices.CompactFunc(all, func(a, b Member) bool { return a.ID == b.ID })}
}
