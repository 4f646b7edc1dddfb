// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"cmp"
	"slices"
	"strings"

	"paddock/internal/consensus/diag"
)

// noLeaderCauses returns the earlier findings that explain why s runs without a leader.
func (e *exam) noLeaderCauses(s *server) (causes []*Finding) {
	if !s.up || (s.role() != "" && s.Mode != "read-only") || e.skips("server") {
		return nil
	}
	kind := s.reason.kind
	noQuorum := kind == diag.NoQuorum || s.notReady == "" // Apache ZooKeeper gives no reason
	cannotConnect := noQuorum || kind == diag.QuorumPort || kind == diag.NoLeader
	quorumRuns := e.isMajority(s, func(o *server) bool { return o.up })
	for i, f := range e.report.Findings {
		var explains bool
		switch {
		case kind == diag.QuorumSecurity: // only one side of a handshake knows why it failed
			explains = f.reason == kind
		case kind == diag.ListChange:
			explains = f.kind == listMismatch
		case f.Server == s.name && f.Check == "peers":
			explains = noQuorum
		case f.Server == s.name && f.Check == "certificates":
			explains = s.notReady == "" && e.badQuorumCert && f.Level == failure
		case quorumRuns:
			explains = cannotConnect && f.Server == s.name && f.kind == listMismatch
		case noQuorum:
			stopped := slices.ContainsFunc(e.servers, func(o *server) bool { return o.name == f.Server && o.isStopped() })
			explains = stopped && f.Level == failure && !f.secondary
		}
		if explains {
			causes = append(causes, &e.report.Findings[i])
		}
	}
	return causes
}

// isMajority reports whether the servers that match are more than half of the voters that s lists.
// A server counts as a voter unless its id shows otherwise.
func (e *exam) isMajority(s *server, match func(*server) bool) bool {
	matches, voters := 0, len(e.servers)
	if s.members() != nil {
		voters = len(s.members().Voters())
	}
	for _, o := range e.servers {
		id, known := o.id()
		if match(o) && (!known || s.members() == nil || s.members().IsVoter(id)) {
			matches++
		}
	}
	return matches > voters/2
}

// addSymptom adds the reason why s has no leader to the findings for its causes. It quotes the whole reason,
// which may reveal a second cause.
func (e *exam) addSymptom(causes []*Finding, s *server) {
	reason := cmp.Or(s.reason.cause, "it is not in sync with a leader")
	kind, remedy := s.reason.kind, s.withNames(s.reason.remedy)
	_, recovery, _ := strings.Cut(remedy, ". ")
	offersRecovery := kind == diag.NoQuorum && recovery != ""
	mayHaveData := func(o *server) bool { return !o.isStopped() || o.snapshotSize > 0 || (o.cfg != nil && e.skips("logs")) }
	for _, f := range causes {
		if !strings.Contains(f.Problem, reason) {
			f.Problem += "; meanwhile, on " + s.String() + ": " + reason
		}
		switch {
		case strings.Contains(f.Advice, remedy):
		case kind == diag.ListChange: // it comes first, because the server knows who has the newest data
			f.Advice = remedy + ". " + f.Advice
		case kind == diag.QuorumPort:
			f.Advice += " " + remedy + "."
		case offersRecovery && f.kind == serverStopped && !e.isMajority(s, mayHaveData):
			f.adviseAs(serverMayBeLost, f.Advice+" "+s.withConfigFile(recovery)+".")
		}
	}
}

// mergeSplitBrain leaves one finding for a split brain. The two sides always differ in membership
// and data, and the usual advice for a digest mismatch would discard one side's writes.
func (r *Report) mergeSplitBrain() {
	i := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.kind == splitBrain })
	if i < 0 { // no server has confirmed it
		i = slices.IndexFunc(r.Findings, func(f Finding) bool { return f.kind == twoLeaders })
	}
	if i < 0 {
		return
	}
	cause := r.Findings[i]
	var others []Finding
	for _, f := range slices.Delete(r.Findings, i, i+1) {
		if f.kind != twoLeaders && f.kind != digestMismatch {
			others = append(others, f)
		} else if f.Check == "members" { // the operator must correct these lines
			cause.Problem += "; compared with " + f.Server + ", " + f.Problem
		}
	}
	r.Findings = append(others, cause)
}

// joinEvidence merges a server's findings that have the same fix, for the checks that can see one cause in several ways.
func (r *Report) joinEvidence() {
	joined := []Finding{}
	for _, f := range r.Findings {
		i := slices.IndexFunc(joined, func(o Finding) bool { return o.Server == f.Server && o.Level == f.Level && o.Advice == f.Advice })
		if i >= 0 && slices.Contains([]string{"peers", "certificates", "digests"}, f.Check) {
			joined[i].Problem += "; " + f.Problem
		} else {
			joined = append(joined, f)
		}
	}
	r.Findings = joined
}
