// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"encoding/json"
	"slices"

	"paddock/internal/consensus/diag"
)

// compareWithApache compares the trees for which the words give no common digest. Apache's server records one only
// at every 128th zxid, shows it only if its whitelist has hash, and has none before 3.6.
func (e *exam) compareWithApache() {
	voters := e.apachesVoters()
	if len(voters) == 0 || e.skips("digests") {
		return
	}
	for _, s := range slices.Concat(e.withRole("follower"), e.withRole("observer")) {
		if !s.Paddock {
			continue
		}
		if !slices.ContainsFunc(voters, s.sharesDigest) {
			e.compareWithLeader(s)
		}
		if e.isTrial(s) {
			e.readWhereNeeded(s, voters)
		}
	}
}

func (s *server) sharesDigest(other *server) bool {
	return other != s && latestCommon(s.digests, other.digests) >= 0
}

// compareWithLeader asks a paddock how its tree compared with the digest in the leader's last transaction.
func (e *exam) compareWithLeader(s *server) {
	if s.diag == nil {
		return
	}
	isCurrent := func(d *diag.Diagnostics) bool { // a comparison of an earlier epoch was with another leader
		return d.ComparedAt > 0 && d.ComparedAt >= s.Zxid && int64(d.ComparedAt.Epoch()) == d.Epoch
	}
	d := s.diag
	if !isCurrent(d) {
		d = e.diagAfterSession(s)
	}
	if !isCurrent(d) {
		return
	}
	s.compared = true
	for _, leader := range e.withRole("leader") {
		leader.compared = true
	}
	if d.Differed {
		e.find(failure, "digests", s, "its data differs from the leader's at zxid %s (digest mismatch)", d.ComparedAt).
			adviseAs(digestMismatch, adviceDigests)
	}
}

// diagAfterSession makes the leader send a digest: the start and the end of a session are transactions.
// After a failure it returns the earlier answer, and the tree counts as not compared.
func (e *exam) diagAfterSession(s *server) *diag.Diagnostics {
	c, err := e.openSession(s)
	if err != nil {
		return s.diag
	}
	c.Close()
	text, err := s.client.Ask(e.ctx, s.addr, "diag")
	if err != nil {
		return s.diag
	}
	d := new(diag.Diagnostics)
	if err := json.Unmarshal([]byte(text), d); err != nil {
		return s.diag
	}
	return d
}

// readWhereNeeded compares a trial znode by znode with the voters that have no digest to compare. A voter whose
// whitelist hides its digests is read only if the trial would otherwise have no answer.
func (e *exam) readWhereNeeded(trial *server, voters []*server) {
	hasAnswer := trial.compared || slices.ContainsFunc(voters, trial.sharesDigest)
	for _, voter := range voters {
		hasDigest := voter.compared || slices.ContainsFunc(e.servers, voter.sharesDigest)
		isHidden := voter.failed["hash"] != nil
		if hasAnswer && (hasDigest || isHidden) {
			continue
		}
		e.compareZnodes(trial, voter)
		hasAnswer = true
	}
}
