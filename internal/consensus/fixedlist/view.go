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

// View is what a server knows at one moment. Its methods are the decisions.
type View struct {
	opt         Options
	list        *quorum.Config
	voters      []int64          // of list
	weights     quorum.Weighting // of list
	own         quorum.Position
	lastServed  []int64          // as far as this server and the reports know; nil if none does
	lastWeights quorum.Weighting // of those voters
	reports     []Report         // those that still count
	wasBehind   bool             // Behind was true at an earlier moment, and this server has logged nothing since
}

// edited reports whether this server's list has other quorums than the last served membership.
func (v View) edited() bool { return v.lastServed != nil && !v.lists(v.lastServed, v.lastWeights) }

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
// was edited. Data from Apache's server or an earlier paddock does not name the last served voters.
func (v View) aloneWithoutRecord() bool {
	return v.lastServed == nil && v.own.Epoch > 0 && len(v.voters) == 1
}

func (v View) mayBeEdited() bool { return v.edited() || v.aloneWithoutRecord() }

func (v View) hasData() bool { return v.own.Epoch > 0 || v.own.Zxid > 0 }

// mayHaveServed reports whether voters may be the last served membership, for a server that has no record
// of its own. Data from Apache's server or an earlier paddock has none. If such a server believed any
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

func (v View) reportOf(sid int64) (Report, bool) {
	i := slices.IndexFunc(v.reports, func(r Report) bool { return r.Sid == sid })
	if i < 0 {
		return Report{}, false
	}
	return v.reports[i], true
}

// counts reports whether r is from a serving leader with another list, and rules out a second leader.
func (v View) counts(r Report) bool {
	if !r.leads() || !v.hasOtherList(r) {
		return false
	}
	if r.Status != nil && len(r.Status.Followers) == 0 {
		return false // the leader does not serve yet
	}
	if v.outnumbers(r) {
		return true
	}
	if v.lastServed == nil {
		return v.mayHaveServed(r.Voters)
	}
	if r.Status == nil {
		// Such a leader does not name its followers, but they are a majority of its list.
		return len(r.Voters) >= len(v.lastServed)
	}
	return v.isMajority(func(id int64) bool { return slices.Contains(r.Status.Followers, id) })
}

// outnumbers reports whether a serving leader outranks the leader that this server's list
// would have. That leader would yield to its Rival and be elected again, without end. Each such round
// raises the minority's epoch, so its data would win when the lists are equal again.
func (v View) outnumbers(leader Report) bool {
	if leader.Status == nil {
		return false
	}
	sameList := []int64{v.opt.Self}
	for _, r := range v.reports {
		if !v.hasOtherList(r) {
			sameList = append(sameList, r.Sid)
		}
	}
	ownSide := countCommon(sameList, v.voters)
	if !v.list.Quorum(func(id int64) bool { return slices.Contains(sameList, id) }) {
		ownSide = max(ownSide, len(v.voters)/2+1)
	}
	return v.outranks(leader, ownSide)
}

// outranks reports whether a serving leader with another list stays beside a leader of this server's list
// that has ownSide voters behind it. The lists break a tie, because a side that has yielded could elect
// a server with another sid. The longer list wins, since a mistyped list usually lacks lines.
func (v View) outranks(leader Report, ownSide int) bool {
	otherSide := countCommon(leader.Status.Followers, leader.Voters)
	switch {
	case otherSide != ownSide:
		return otherSide > ownSide
	case len(leader.Voters) != len(v.voters):
		return len(leader.Voters) > len(v.voters)
	case !slices.Equal(leader.Voters, v.voters):
		return slices.Compare(leader.Voters, v.voters) < 0
	}
	return describe(leader.Voters, leader.Weights) < v.ownText() // any order will do that both sides share
}

// mayFollow reports whether this server can dial a leader, and has no transaction of a later epoch.
func (v View) mayFollow(leader Report) bool {
	_, named := v.list.Member(leader.Sid)
	return named && leader.Vote.PeerEpoch >= v.own.Zxid>>32
}

// Leader returns a leader with another list that this looking server should follow. The election
// would not find it, since its followers need not be a quorum of this server's list.
//
// A server whose own election is stuck also joins an elected leader that waits for it. If that leader
// began without it, the servers that are left over could later form a second quorum.
func (v View) Leader(stuck bool) (Report, bool) {
	for _, r := range v.reports {
		if v.counts(r) {
			return r, v.mayFollow(r)
		}
	}
	for _, r := range v.reports {
		position, known := r.position()
		waits := known && r.leads() && r.Status.Waits && v.hasOtherList(r)
		if stuck && waits && !v.own.After(position) && v.mayFollow(r) {
			return r, true
		}
	}
	return Report{}, false
}

// Objection returns why a candidate whose data is at this position must not lead, or "".
func (v View) Objection(candidate quorum.Position) string {
	for _, r := range v.reports {
		if v.counts(r) {
			return fmt.Sprintf("server %d leads with the voters %v, and the list here has %v. Give all servers the same server lines",
				r.Sid, describe(r.Voters, r.Weights), v.ownText())
		}
	}
	if ahead := v.ahead(candidate); ahead != nil {
		why := fmt.Sprintf("the servers %v have newer data, from the voters %v, and the list here has %v. "+
			"Start a voter of this list that has that data, or start this server with the old list until it has caught up",
			ahead, v.lastText(), v.ownText())
		if !v.hasData() {
			why += ". If that data is lost for good, restart the empty servers"
		}
		return why
	}
	if v.Behind() && candidate.Zxid <= v.own.Zxid {
		return fmt.Sprintf("the old voters have gone on without this server, and the list here has %v. "+
			"Start a voter of this list that has their data, or start this server and the old voters with the old list until it has caught up. "+
			"To give up their writes, use paddock server recover", v.ownText())
	}
	return ""
}

// ahead returns the last served voters that have newer data than a candidate, if that data may be committed.
// Each committed write is on a majority of those voters. A quorum of the edited list may lack such a
// write, and its leader would then truncate it on the others.
func (v View) ahead(candidate quorum.Position) (ahead []int64) {
	if !v.edited() {
		return nil
	}
	covered := v.isMajority(func(id int64) bool {
		position, known := v.positionOf(id)
		if known && position.After(candidate) {
			ahead = append(ahead, id)
			return false
		}
		return known
	})
	if covered || len(ahead) == 0 {
		return nil
	}
	slices.Sort(ahead)
	return ahead
}

// Behind reports whether this server has an edited list, and may lack writes that the last served voters
// have committed. That stays true when those voters fall silent, until enough of them show that they have
// nothing newer. Otherwise an operator who stops the removed servers last would lose the writes.
func (v View) Behind() bool {
	if !v.mayBeEdited() {
		return false
	}
	if slices.ContainsFunc(v.reports, v.counts) {
		return true // that leader may commit a write at any moment after its last report
	}
	if v.lastServed != nil && !v.isMajority(v.mayHaveMore) {
		return false
	}
	return v.wasBehind || slices.ContainsFunc(v.lastServed, v.hasMore)
}

// hasMore reports whether a server has said that it has logged a later transaction than this server.
func (v View) hasMore(sid int64) bool {
	position, known := v.positionOf(sid)
	return known && position.Zxid > v.own.Zxid
}

// mayHaveMore is like hasMore, and is also true of a server that is silent or may still be logging.
func (v View) mayHaveMore(sid int64) bool {
	if sid == v.opt.Self {
		return false
	}
	r, _ := v.reportOf(sid)
	_, known := r.position()
	hasOtherLeader := r.Vote.State != proto.Looking && r.Vote.Leader != v.opt.Self
	return !known || hasOtherLeader || v.hasMore(sid)
}

func (v View) positionOf(sid int64) (p quorum.Position, known bool) {
	if sid == v.opt.Self {
		return v.own, v.hasData()
	}
	r, _ := v.reportOf(sid)
	return r.position()
}

// Minority reports whether an elected leader has an edited list, and lacks a majority of the last served voters.
// joined is as for Delay.
func (v View) Minority(joined func(sid int64) bool) bool { return v.edited() && !v.isMajority(joined) }

// Delay returns why this elected leader must not begin its epoch yet, or "". joined says which servers
// have come to follow it, and includes the leader.
func (v View) Delay(waited time.Duration, joined func(sid int64) bool) string {
	if v.aloneWithoutRecord() && waited < v.opt.ReportLife() {
		return fmt.Sprintf("the list here has only this server, so the other voters of its data, if there are any, get up to %v to call", v.opt.ReportLife())
	}
	if !v.Minority(joined) {
		return ""
	}
	staysAway := func(id int64) bool {
		_, answers := v.reportOf(id)
		return answers && !joined(id)
	}
	switch {
	case v.isMajority(staysAway):
		return fmt.Sprintf("the list here has the voters %v, but most of the last ones, %v, run and may elect a leader of their own. "+
			"Give all servers the same server lines", v.ownText(), v.lastText())
	case waited < v.opt.Patience:
		// A voter that is being restarted may have the only copy of a write, and a leader that this
		// list leaves out needs time to call.
		return fmt.Sprintf("the list here has the voters %v, so most of the last ones, %v, get up to %v to join", v.ownText(), v.lastText(), v.opt.Patience)
	}
	return ""
}

// Rival returns a serving leader with another list to which this serving leader must yield. Two such
// leaders have begun while they could not reach each other.
func (v View) Rival(followers []int64) (sid int64, ok bool) {
	own := countCommon(followers, v.voters)
	for _, r := range v.reports {
		if !r.leads() || r.Status == nil || !v.hasOtherList(r) {
			continue
		}
		if v.outranks(r, own) {
			return r.Sid, true
		}
	}
	return 0, false
}

func countCommon(a, b []int64) (count int) {
	for _, id := range a {
		if slices.Contains(b, id) {
			count++
		}
	}
	return count
}

// Recipients returns the servers that need this server's report once in each period. While any list
// differs, those are all that this server knows. Otherwise they are the voters that missing names,
// since such a voter may have restarted with a list that lacks this server.
func (v View) Recipients(missing func(sid int64) bool) []int64 {
	differs := func(r Report) bool {
		servedWithOthers := r.Status != nil && r.Status.LastServed != nil && !v.lists(r.Status.LastServed, r.Status.LastWeights)
		return servedWithOthers || v.hasOtherList(r)
	}
	all := v.edited() || slices.ContainsFunc(v.reports, differs)
	var out []int64
	for _, id := range v.voters {
		if all || missing(id) {
			out = append(out, id)
		}
	}
	for _, r := range v.reports {
		if all && !slices.Contains(v.voters, r.Sid) {
			out = append(out, r.Sid)
		}
	}
	return slices.DeleteFunc(out, func(id int64) bool { return id == v.opt.Self })
}
