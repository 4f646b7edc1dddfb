// SPDX-License-Identifier: Apache-2.0

package members

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"paddock/internal/consensus/diag"
	"paddock/internal/consensus/quorum"
	"paddock/internal/ops/probe/words"
)

// Unknown is the state of a member whose client address is unknown.
const Unknown = "unknown"

// Health is the state of a whole ensemble.
type Health struct {
	Rows   []Row          // sorted by id; servers without one are last
	Config *quorum.Config // nil for a standalone server, and if Err is set
	Err    error          // why the members could not be listed; Rows then has only the given servers
}

// A Row is the status of a member, or of a given server that is not one.
type Row struct {
	ID *int64 `json:"id,omitempty"`
	words.Status
}

// Check finds all members from those at addrs, and asks whether they are ready.
func Check(ctx context.Context, c words.Client, addrs []string) Health {
	s := search{Client: c, useSession: true}
	s.run(ctx, addrs)
	h := Health{Config: s.config}
	statuses := c.Status(ctx, s.list.Addrs())
	for _, m := range s.list {
		row := Row{Status: words.Status{Addr: "server." + m.ID, State: Unknown,
			Reason: "its client address is unknown: pass it as an argument"}}
		if m.Addr != "" {
			row.Status, statuses = statuses[0], statuses[1:]
		}
		if m.Host != "" { // it has a line
			row.ID = new(words.Number(m.ID))
		}
		h.Rows = append(h.Rows, row)
	}
	if s.config == nil {
		h.Err = s.whyNoList()
		return h
	}
	h.markHiddenLeader(ctx, c)
	h.markOutsiders(&s)
	slices.SortStableFunc(h.Rows, func(a, b Row) int { return cmp.Compare(a.sortKey(), b.sortKey()) })
	return h
}

func (r Row) sortKey() uint64 {
	if r.ID == nil {
		return math.MaxUint64
	}
	return uint64(*r.ID)
}

// whyNoList explains a search that found no membership. It returns nil for one standalone server.
func (s *search) whyNoList() error {
	const failed = "cannot list the members: "
	for _, m := range s.list {
		if err := s.reports[m.Addr].sessionErr; err != nil {
			return fmt.Errorf(failed+"add conf to 4lw.commands.whitelist. Reading /zookeeper/config on %s failed: %w",
				m.Addr, err)
		}
	}
	if len(s.list) == 1 && s.reports[s.list[0].Addr].standalone {
		return nil
	}
	return errors.New(failed + "pass the address of a member that is serving clients")
}

// markHiddenLeader makes a leader with leaderServes=no ready. On its client port, it claims not to be serving.
func (h Health) markHiddenLeader(ctx context.Context, c words.Client) {
	followers := 0
	for _, row := range h.Rows {
		if row.State == words.Ready && row.Mode == "follower" {
			followers++
		}
	}
	for i := range h.Rows {
		row := &h.Rows[i]
		if row.State != words.NotReady || row.Mode != "" || row.ID == nil || !h.Config.IsVoter(*row.ID) {
			continue
		}
		fields := lineageFields(ctx, c, row.Addr)
		leads := fields["Reason"] == string(diag.LeaderOnly) && fields["Second ensemble"] == ""
		if len(fields) == 0 { // Apache ZooKeeper gives no reason, but it must lead if all other voters follow
			leads = followers > 0 && followers == len(h.Config.Voters())-1
		}
		if leads {
			row.State, row.Mode, row.Reason = words.Ready, "leader", ""
		}
	}
}

// markOutsiders makes the servers not ready that are serving, but may not be part of this ensemble's quorum.
func (h Health) markOutsiders(s *search) {
	var leaders []string
	for _, row := range h.Rows {
		if row.Mode == "leader" {
			leaders = append(leaders, row.Addr)
		}
	}
	for i := range h.Rows {
		row := &h.Rows[i]
		var differences []string
		if own := s.reports[row.Addr].config; own != nil {
			differences = own.Against(h.Config)
		}
		switch {
		case row.State != words.Ready:
			continue
		case row.ID == nil:
			row.Reason = "it is not in the server list of " + s.teller
		case len(differences) > 0:
			row.Reason = fmt.Sprintf("%s has a different server list: %s", s.teller, strings.Join(differences, ", "))
		case row.Mode == "leader" && len(leaders) > 1:
			row.Reason = "there are several leaders: " + strings.Join(leaders, ", ")
		default:
			continue
		}
		row.State = words.NotReady
	}
}

// Ready reports whether the members are known, and every member and given server is ready.
func (h Health) Ready() bool {
	return h.Err == nil && !slices.ContainsFunc(h.Rows, func(r Row) bool { return r.State != words.Ready })
}

// ReadyVoters returns the ids of the voters that are ready. It needs h.Config.
func (h Health) ReadyVoters() (ids []int64) {
	for _, row := range h.Rows {
		if row.State == words.Ready && row.ID != nil && h.Config.IsVoter(*row.ID) {
			ids = append(ids, *row.ID)
		}
	}
	return ids
}

// CanLose returns how many of the ready voters can fail, whichever they are, without the loss of the quorum.
// It returns -1 if they are not a quorum. It needs h.Config.
func (h Health) CanLose() int {
	ready := h.ReadyVoters()
	slices.SortFunc(ready, func(a, b int64) int { return cmp.Compare(h.Config.Weight(b), h.Config.Weight(a)) })
	groups := slices.Collect(maps.Values(h.Config.Groups))
	if groups == nil {
		groups = [][]int64{ready}
	}
	return fewestFailures(h.Config, ready, groups) - 1
}

// fewestFailures returns the fewest voters in groups whose failure leaves the rest of up without a quorum,
// or more than len(up) if there are none. up is sorted by falling weight, the worst order for each group.
func fewestFailures(c *quorum.Config, up []int64, groups [][]int64) int {
	if !c.Quorum(func(id int64) bool { return slices.Contains(up, id) }) {
		return 0
	}
	fewest := len(up) + 1
	for failed := 0; failed < fewest && len(groups) > 0; failed++ {
		fewest = min(fewest, failed+fewestFailures(c, up, groups[1:]))
		next := slices.IndexFunc(up, func(id int64) bool { return slices.Contains(groups[0], id) })
		if next < 0 {
			break
		}
		up = slices.Delete(slices.Clone(up), next, next+1)
	}
	return fewest
}
