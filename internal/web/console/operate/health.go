// SPDX-License-Identifier: Apache-2.0

package operate

import (
	"fmt"
	"slices"

	"paddock/internal/ops/probe/members"
	"paddock/internal/ops/probe/words"
)

// health is a members.Verdict in the words of the page, which does not judge the members itself.
type health struct {
	Tone    string         `json:"tone"`
	Count   string         `json:"count"`
	Quorum  members.Quorum `json:"quorum"`
	Summary string         `json:"summary,omitempty"`
	Problem string         `json:"problem,omitempty"` // why the pages may be out of date
}

// healthOf describes v. The console's sessions use only the addresses in own.
func healthOf(v members.Verdict, own []string) health {
	h := health{Tone: "warning", Count: fmt.Sprintf("%d of %d ready", v.Ready, len(v.Rows)), Quorum: v.Quorum,
		Summary: v.Summary, Problem: problemOf(v, own)}
	isStandalone := len(v.Rows) == 1 && v.Rows[0].Mode == "standalone"
	switch {
	case v.Unseen > 0:
		h.Count = fmt.Sprintf("%d ready, cannot see %d", v.Ready, v.Unseen)
	case v.Voters == nil && v.Ready > 0 && !isStandalone:
		h.Count += ", voters unknown"
	case v.Ready == len(v.Rows) && v.Summary != "" && !v.Safe:
		h.Count += ", restart unsafe"
	}
	switch {
	case h.Problem != "":
		h.Tone = "bad"
	case v.Safe, isStandalone && v.Rows[0].Warning == "":
		h.Tone = "good"
	case v.Summary == "" && v.Ready == len(v.Rows) && !isStandalone: // nothing is wrong with what it sees
		h.Tone = "plain"
	}
	return h
}

func problemOf(v members.Verdict, own []string) string {
	isOther := func(s words.Status) bool { return !slices.Contains(own, s.Addr) }
	ownRows := slices.DeleteFunc(slices.Clone(v.Rows), isOther)
	isUp := func(s words.Status) bool { return s.State != words.Down }
	ownDown := len(ownRows) == len(own) && !slices.ContainsFunc(ownRows, isUp)
	switch {
	case v.Quorum == members.NoQuorum:
		return "The ensemble has no quorum."
	case v.Quorum == members.HasQuorum && ownDown:
		return "The console's own server is down, but the ensemble has a quorum. Name all members in --server."
	case v.Quorum == members.HasQuorum:
		return ""
	case ownDown && v.Unseen > 0:
		return "The console's own server is down, and it cannot see the other members."
	case !slices.ContainsFunc(v.Rows, isUp):
		return "The ensemble is not responding."
	}
	return "No server that the console can see is ready."
}
