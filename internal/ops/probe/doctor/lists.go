// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"fmt"
	"slices"
	"strings"

	"paddock/internal/consensus/quorum"
)

const (
	adviceMembers = "First resolve any finding about different lineages (cluster IDs). " +
		"Give all servers the same server.N lines, apart from each one's own address behind NAT, " +
		"and restart them one at a time. " +
		"To limit the risk of split brain, each round should remove one voter, " +
		"or add too few to form a majority by themselves."
	adviceOwnAddress = "This is normal behind NAT, where a server listens at one address and is reached at another. " +
		"Otherwise, give all servers the same server.N lines."
)

// compareLists compares the servers' lists with each other, and each with the server's own file.
func (e *exam) compareLists(members []*server) {
	members = slices.DeleteFunc(slices.Clone(members), func(s *server) bool { return s.members() == nil })
	failback := e.hasError(nil, "lineage") && slices.ContainsFunc(members, func(s *server) bool {
		return s.wasReplaced() || slices.ContainsFunc(members, s.survived)
	})
	if len(members) == 0 || failback || e.hasKind(splitBrain) { // their advice covers the lists
		return
	}
	kind, advice := listMismatch, adviceMembers
	if len(e.withRole("leader")) > 1 { // equal lists would give up the writes of one side
		kind, advice = twoLeaders, adviceTwoLeaders
	}
	ranked := e.rankByAgreement(members)
	for _, s := range members {
		before := ranked[:slices.Index(ranked, s)]
		conflicting := slices.IndexFunc(before, func(other *server) bool { return e.conflicts(s, other) != "" })
		if conflicting >= 0 {
			other := before[conflicting]
			e.find(failure, "members", s, "%s has a different membership: %s", other, e.conflicts(s, other)).
				adviseAs(kind, advice)
		} else if diff := e.differences(s.members(), ranked[0].members()); diff != "" {
			e.find(note, "members", s, "%s has the same members, but they list themselves differently: %s", ranked[0], diff).
				advise(adviceOwnAddress)
		}
		if s.cfg == nil {
			continue
		}
		if diff := e.differences(s.members(), s.cfg.Ensemble.Members); diff != "" {
			e.find(warning, "members", s, "the membership in the file differs from the running server's: %s", diff).
				advise("Restart the server if the file is right. Otherwise correct it before the next start.")
		}
	}
}

// rankByAgreement returns the servers with the most common list first, so that a conflict is blamed on the outlier.
func (e *exam) rankByAgreement(members []*server) []*server {
	score := map[*server]int{}
	for _, s := range members {
		for _, other := range members {
			switch {
			case e.differences(s.members(), other.members()) == "":
				score[s] += 2
			case e.conflicts(s, other) == "":
				score[s]++
			}
		}
	}
	return slices.SortedStableFunc(slices.Values(members), func(a, b *server) int { return score[b] - score[a] })
}

// conflicts describes how the list of other differs from that of s, apart from the addresses of these two servers.
// Behind NAT, each lists itself differently than its peers do.
func (e *exam) conflicts(s, other *server) string {
	id, known := s.id()
	otherID, otherKnown := other.id()
	if !known || !otherKnown || id == otherID {
		return e.differences(s.members(), other.members())
	}
	return e.differences(s.members(), other.members(), id, otherID)
}

// differences describes how other differs from own. It compares hosts only if both resolve and
// neither is relative to its machine. It ignores the addresses of the servers in anyAddress.
func (e *exam) differences(own, other *quorum.Config, anyAddress ...int64) string {
	found := own.Against(other)
	for _, m := range own.Members {
		theirs, ok := other.Member(m.ID)
		absolute := m.Reach() == quorum.Network && theirs.Reach() == quorum.Network
		same := func(a, b quorum.Addr) bool {
			return a.QuorumPort == b.QuorumPort && a.ElectionPort == b.ElectionPort &&
				(!absolute || e.sameHost(a.Host, b.Host) || e.resolve(a.Host) == nil || e.resolve(b.Host) == nil)
		}
		if ok && !slices.Contains(anyAddress, m.ID) && !slices.EqualFunc(m.Addrs, theirs.Addrs, same) {
			found = append(found, fmt.Sprintf("%s is %s there and %s here", label(m.ID), theirs, m))
		}
	}
	return strings.Join(found, "; ")
}
