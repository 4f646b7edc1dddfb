// SPDX-License-Identifier: Apache-2.0

package fixedlist

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// View is what a server knows at one moment. Its exported methods are the decisions.
type View struct {
	opt         Options
	list        *quorum.Config
	voters      []int64          // of list
	weights     quorum.Weighting // of list
	own         quorum.Position
	lastServed  []int64          // as far as this server and the reports know; nil if none does
	lastWeights quorum.Weighting // of those voters
	nextVoters  []int64          // see Record
	nextWeights quorum.Weighting
	noOracle    bool     // see Record
	reports     []Report // those that still count
	apart       []Report // likewise: see Report.Apart
	wasBehind   bool     // Behind was true at an earlier moment, and this server has logged nothing since
}

// View returns the basis of the decisions at one moment. list and own are this server's.
func (t *Tracker) View(now time.Duration, list *quorum.Config, own quorum.Position) View {
	v := View{opt: t.opt, list: list, voters: list.Voters(), weights: list.Weighting(), own: own}
	v.reports, v.apart = t.currentReports(now)
	if !v.hasData() && !slices.ContainsFunc(v.reports, Report.hasData) { // row "empty servers"
		v.reports = append(v.reports, t.unresponsiveWithData()...)
	}
	v.findLastServed(t.record)
	v.wasBehind = t.record.BehindAt != 0 && int64(t.record.BehindAt) == own.Zxid
	v.noOracle = t.record.NoOracle && slices.Equal(v.lastServed, t.record.LastServed) && !t.opt.HasOracle
	return v
}

// currentReports returns the reports that have not expired: see Report.Apart.
func (t *Tracker) currentReports(now time.Duration) (reports, apart []Report) {
	for r := range t.remotes {
		switch {
		case now >= r.until:
		case r.report.Apart:
			apart = append(apart, r.report)
		default:
			reports = append(reports, r.report)
		}
	}
	return reports, apart
}

// unresponsiveWithData returns the last reports of the servers that had data, as if those servers looked for a leader.
// An empty server has no record of its own. Without these reports, the empty servers of a longer list would begin
// a new ensemble while the old voters restart.
func (t *Tracker) unresponsiveWithData() (reports []Report) {
	for r := range t.remotes {
		if r.report.Status != nil && r.report.hasData() {
			report := r.report
			report.Vote = proto.Notification{State: proto.Looking}
			reports = append(reports, report)
		}
	}
	return reports
}

// ViewOf returns the View of a server that has received these reports just now.
func ViewOf(self int64, record Record, list *quorum.Config, own quorum.Position, reports []Report) View {
	remotes := make([]*Remote, len(reports))
	for i, r := range reports {
		remotes[i] = &Remote{report: r, until: 1}
	}
	return New(Options{Self: self}, record, slices.Values(remotes)).View(0, list, own)
}

// findLastServed takes the last served voters from this server's record, or from the report with the newest data,
// whose sender may know of a later membership.
func (v *View) findLastServed(record Record) {
	v.lastServed = record.LastServed
	v.lastWeights = record.LastWeights
	newest := v.own
	for _, r := range v.reports {
		position, known := r.position()
		if !known || r.Status == nil {
			continue
		}
		served, weights := r.Status.LastServed, r.Status.LastWeights
		if served == nil && v.aloneWithoutRecord() {
			// Neither server has a record, and a list of one is the likelier edit.
			served, weights = r.Voters, r.Weights
		}
		isNewest := v.lastServed == nil || position.After(newest)
		if isNewest && v.believes(record, served, weights) {
			v.lastServed = served
			v.lastWeights = weights
			newest = position
		}
	}
	if newest == v.own {
		v.nextVoters, v.nextWeights = record.NextVoters, record.NextWeights
	}
}

// believes reports whether another server's last served voters may take the place of those in this server's record.
// Fewer voters may not, nor the same ones with unknown weights. A server with a mistyped list may have served alone,
// and must not stop the others.
func (v View) believes(own Record, served []int64, weights quorum.Weighting) bool {
	switch {
	case len(served) < max(1, len(own.LastServed)):
		return false
	case own.LastServed == nil:
		return v.mayHaveServed(served)
	case slices.Equal(served, own.LastServed):
		return weights.Equal(own.LastWeights) || weights.Equal(v.weights)
	}
	return true
}

// edited reports whether this server's list has other quorums than a membership that may have served last.
func (v View) edited() bool {
	return v.nextVoters != nil || (v.lastServed != nil && !v.lists(v.lastServed, v.lastWeights))
}

// lists reports whether this server's list has just these voters and weights. Other weights can make
// a quorum of the same voters that overlaps no old one.
func (v View) lists(voters []int64, weights quorum.Weighting) bool {
	return slices.Equal(voters, v.voters) && weights.Equal(v.weights)
}

// describe returns the voters of a list for a message, as in "[1 2]" or "[1 2] weighted [1:[1:3 2:1]]".
func describe(voters []int64, weights quorum.Weighting) string {
	if weights == nil {
		return fmt.Sprint(voters)
	}
	return fmt.Sprint(voters, " weighted ", strings.ReplaceAll(fmt.Sprint(weights), "map", ""))
}

func (v View) ownText() string { return describe(v.voters, v.weights) }

func (v View) lastText() string { return describe(v.lastServed, v.lastWeights) }

// aloneWithoutRecord reports whether this server is a quorum by itself, and cannot tell whether its list
// was edited. Data from Apache ZooKeeper, for example, does not name the last served voters.
func (v View) aloneWithoutRecord() bool {
	return v.lastServed == nil && v.own.Epoch > 0 && len(v.voters) == 1
}

func (v View) mayBeEdited() bool { return v.edited() || v.aloneWithoutRecord() }

func (v View) hasData() bool { return v.own.Epoch > 0 || v.own.Zxid > 0 }

// mayHaveServed reports whether voters may be the last served membership, for a server that has no record
// of its own. Data from Apache ZooKeeper, for example, has none. If such a server believed any
// voters, a healthy majority would follow one server whose mistyped list names only itself.
func (v View) mayHaveServed(voters []int64) bool {
	mostOfOwnList := countCommon(voters, v.voters) > len(v.voters)/2
	return !v.hasData() || mostOfOwnList || slices.Contains(voters, v.opt.Self)
}

func (v View) hasOtherList(r Report) bool { return !v.lists(r.Voters, r.Weights) }

// isMajority reports whether in is true of a majority of the last served voters, counted with their weights.
func (v View) isMajority(in func(sid int64) bool) bool {
	return v.lastWeights.Membership(v.lastServed).Quorum(in)
}

// all returns the reports of both sides of a split.
func (v View) all() []Report { return slices.Concat(v.reports, v.apart) }

func isFrom(sid int64) func(Report) bool { return func(r Report) bool { return r.Sid == sid } }

func (v View) reportOf(sid int64) (Report, bool) { return v.findReport(isFrom(sid)) }

// findReport returns the first report that matches.
func (v View) findReport(matches func(Report) bool) (Report, bool) {
	i := slices.IndexFunc(v.reports, matches)
	if i < 0 {
		return Report{}, false
	}
	return v.reports[i], true
}

func (v View) positionOf(sid int64) (p quorum.Position, known bool) {
	if sid == v.opt.Self {
		return v.own, v.hasData()
	}
	r, _ := v.reportOf(sid)
	return r.position()
}

func countCommon(a, b []int64) (count int) {
	for _, id := range a {
		if slices.Contains(b, id) {
			count++
		}
	}
	return count
}
