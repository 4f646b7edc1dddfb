// SPDX-License-Identifier: Apache-2.0

package members

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"paddock/internal/ops/probe/words"
)

// A Quorum says whether an ensemble can commit writes.
type Quorum string

const (
	HasQuorum     Quorum = "yes"
	NoQuorum      Quorum = "no"
	UnknownQuorum Quorum = "unknown"
)

// UnsafeAdvice says what to do about the rows that are Unsafe.
const UnsafeAdvice = "a restart is not safe: first fix the cause of each warning. If a member needs a restart to " +
	"load the fix, restart only that member, followers first, and wait for paddock status without --ensemble"

// A Verdict is the health of an ensemble. Every tool takes it from Survey.Judge.
type Verdict struct {
	Rows    []words.Status // one for each server
	Voters  []int64        // nil if no server lists them
	Ready   int            // rows
	Unseen  int            // rows in the state unknown
	Quorum  Quorum
	Summary string // how many voters can fail; "" if that is unknown

	// Safe means that any one member can be restarted without losing writes or the quorum. One or two voters never
	// survive that, so for them it means only that the member can rejoin.
	Safe bool

	needsAll bool // there is a quorum, and the next failure can end it
}

// Judge returns the verdict on servers with these current states. Their rows keep their order, and
// are followed by one for each member that cannot be seen.
func (s Survey) Judge(ctx context.Context, c words.Client, rows []words.Status) Verdict {
	rows = slices.Clone(rows)
	for i, row := range rows {
		if !isStandalone(row) {
			rows[i].ID = cmp.Or(row.ID, s.statements[row.Addr].Server)
		}
	}
	v := Verdict{Rows: append(rows, s.unseen(rows)...)}
	if listsMembers(s.config) {
		v.Voters = s.config.Voters()
	}
	voters := map[int64]*words.Status{}
	for _, id := range v.Voters {
		if i := slices.IndexFunc(v.Rows, hasID(id)); i >= 0 {
			voters[id] = &v.Rows[i]
		}
	}
	if len(voters) == len(v.Voters) {
		markHiddenLeader(ctx, c, voters)
	}
	conflict := s.apply(v.Rows)
	for _, row := range v.Rows {
		if isReady(row) {
			v.Ready++
		} else if row.State == words.Unknown {
			v.Unseen++
		}
	}
	ready := slices.DeleteFunc(slices.Clone(v.Voters), func(id int64) bool {
		return voters[id] == nil || !isReady(*voters[id])
	})
	fewest := 0
	if v.Voters != nil {
		fewest = fewestFailures(s.config, ready, 0)
	}
	v.Quorum = v.quorum(fewest > 0)
	isUnnamed := func(row words.Status) bool { return isReady(row) && row.ID == "" }
	count := fmt.Sprintf("%d of %d voters are ready", len(ready), len(v.Voters))
	switch {
	case v.Voters == nil || slices.ContainsFunc(v.Rows, isUnnamed):
	case conflict != "":
		v.Summary = conflict
	case slices.ContainsFunc(v.Rows, func(row words.Status) bool { return row.Unsafe }):
		v.Summary = count + ", but a restart is not safe"
	default:
		v.Summary = fmt.Sprintf("%s; the ensemble can lose %d", count, max(fewest-1, 0))
		v.needsAll = fewest == 1
		v.Safe = v.Ready == len(v.Rows) && (fewest > 1 || len(v.Voters) < 3)
	}
	return v
}

// quorum relies on the servers, because a ready member has a leader, even if the others are hidden from this host.
func (v Verdict) quorum(seen bool) Quorum {
	leaderFails := slices.ContainsFunc(v.Rows, func(row words.Status) bool { return isLeader(row) && !isReady(row) })
	// Such a member may be the only one that is cut off.
	mayBeAlone := v.Unseen > 0 || v.Voters == nil && len(v.Rows) == 1
	switch {
	case seen, v.Ready > 0 && !leaderFails:
		return HasQuorum
	case mayBeAlone, !slices.ContainsFunc(v.Rows, responds):
		return UnknownQuorum
	}
	return NoQuorum
}

// unseen returns a row for each member that rows lack. A row without an ID may be any of them.
func (s Survey) unseen(rows []words.Status) (missing []words.Status) {
	if s.config == nil {
		return nil
	}
	for _, m := range s.config.Members {
		if !slices.ContainsFunc(rows, hasID(m.ID)) {
			missing = append(missing, unknown(fmt.Sprint(m.ID), "its client address is unknown"))
		}
	}
	for _, row := range rows {
		if row.ID == "" && len(missing) > 0 {
			missing = slices.Repeat([]words.Status{unknown(anyID, missing[0].Reason)}, len(missing)-1)
		}
	}
	return missing
}

func hasID(id int64) func(words.Status) bool {
	return func(row words.Status) bool { return row.ID == fmt.Sprint(id) }
}
