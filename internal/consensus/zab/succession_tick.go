// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"paddock/internal/data/lineage"
)

// This file has the steps of a recovery that time drives. Comments name the rows of the table on the type succession.

// tick runs at the end of each step of the peer, and returns when it is needed next.
func (s *succession) tick() (wake time.Duration) {
	s.contacting = false
	if s.p.descent.check == nil {
		return never
	}
	s.cancelIfGoneIsListed()
	s.recordMembers()
	s.greetObservers()
	s.explainWait()
	s.retryEpoch()
	contactAt := s.contactFormerMembers()
	return min(contactAt, s.nextEpochRetry())
}

// cancelIfGoneIsListed carries out the row "gone voter is listed again".
func (s *succession) cancelIfGoneIsListed() {
	p, check := s.p, s.p.descent.check
	if check.Lineage().Requested == nil {
		return
	}
	if check.CancelRecovery(p.committedConfig.Voters()) {
		p.descent.saveFile()
		p.logLine(true, "recovery canceled: the server list again contains voters that were declared gone")
	}
}

// recordMembers saves the addresses of the serving membership, so that a later recovery can contact the former members.
func (s *succession) recordMembers() {
	p := s.p
	if p.stage != Broadcast || s.recorded == p.committedConfig {
		return
	}
	s.recorded = p.committedConfig
	save := p.descent.check.ServesWith(p.committedConfig.Lines())
	if save {
		p.descent.saveFile()
	}
}

// greetObservers sends the first vote to the observers too. They may be the survivors of a recovery.
func (s *succession) greetObservers() {
	p := s.p
	if s.greeted || p.awaitingDisk {
		return
	}
	s.greeted = true
	for _, id := range p.committedConfig.Observers() {
		if !p.observer() && p.descent.check.MaySurvive(id) {
			p.election.repeat(id)
		}
	}
}

// explainWait says why a recovery has not begun, once that has outlasted the first round of votes.
func (s *succession) explainWait() {
	p := s.p
	s.waits = ""
	if !p.election.looking || p.now < s.listeningEnds() {
		return
	}
	s.waits = s.whyBlocked()
	if s.waits != "" {
		p.warnOnce("recovery is blocked: " + s.waits)
	}
}

// whyBlocked describes the wait of the row "gone server responds", "survivor is missing" or "survivor cannot be
// verified", or returns "".
func (s *succession) whyBlocked() string {
	p := s.p
	missing := p.descent.check.MissingSurvivors(p.election.voters)
	newer := p.descent.check.UnverifiedSurvivors(p.election.voters)
	switch {
	case s.goneResponds():
		return fmt.Sprintf("server %d was declared gone, but is responding. Stop it to continue without it, "+
			"or cancel the recovery: stop all survivors, "+
			"and copy the server.N lines or dynamic configuration file from that server to each of them", s.goneSid)
	case len(missing) > 0:
		return fmt.Sprintf("the voters %v may have newer data. "+
			"Start them with this version of paddock. To continue without them, first stop any empty servers; "+
			"then list only the remaining survivors on each of them, and run the recovery again", missing)
	case len(newer) > 0 && !p.observer(): // an observer has no vote to withhold
		return fmt.Sprintf("server %[1]d has newer data, but no retained transaction in common with this server. "+
			"%[2]s If no data files were replaced by hand, leave server %[1]d running, stop this server, "+
			"move its version-2 directories away and start it again", newer[0], p.advice(lineage.AdviceCompareFirst))
	}
	return ""
}

// retryEpoch lets a leader that waits in the row "listen at startup" check again whether it may begin its epoch.
func (s *succession) retryEpoch() {
	if s.listens && s.p.lead != nil {
		s.p.lead.checkInfos()
	}
}

// nextEpochRetry returns when the wait of the row "listen at startup" ends.
func (s *succession) nextEpochRetry() time.Duration {
	if s.listens && s.p.lead != nil && s.p.now < s.listeningEnds() {
		return s.listeningEnds()
	}
	return never
}

// contactFormerMembers carries out the row of that name, and returns when it is due again. A former member that still
// runs has no reason to dial a server that has left it. While this server is recovering, the result also wakes it
// for the end of the waits in waitsForGone.
func (s *succession) contactFormerMembers() (wake time.Duration) {
	p := s.p
	unfenced := p.descent.check.Unfenced()
	if len(unfenced) == 0 && !s.recovering() {
		return never
	}
	if p.now < s.contactAt {
		return s.contactAt
	}
	s.contactAt = p.now + s.period()
	if p.awaitingDisk {
		return s.contactAt
	}
	ids := slices.Sorted(maps.Keys(unfenced))
	if s.contactingFor() >= fencingLimit && !s.recovering() {
		p.descent.check.StopFencing()
		p.descent.saveFile()
		p.logLine(true, "no longer trying to fence the servers that a recovery removed: "+
			"they never responded. If they are still running, stop them", "sids", ids)
		return never
	}
	s.contacting = true
	for _, id := range ids {
		p.election.repeat(id)
	}
	return s.contactAt
}

// needsResponse reports whether a vote of this step asks a former member to respond.
func (s *succession) needsResponse(to int64) bool {
	return s.contacting && s.p.descent.check.Unfenced()[to] != ""
}
