// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"
	"fmt"
	"slices"

	"paddock/internal/config/credentials"
	"paddock/internal/consensus/diag"
	"paddock/internal/consensus/fixedlist"
	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/internal/data/lineage"
	"paddock/internal/server/ensemble"
)

var errEnsembleWentOn = errors.New(diag.CauseShrunkList + ". " + diag.RemedyShrunkList)

// checkShrunkList applies the rule for edited lists to a former member whose list has only its own line, and
// which would therefore run as a single server (docs/internals/consensus.md#edited-server-lists). That server would
// serve beside the leader of the others, and their writes would be lost when they are stopped.
func (s *Server) checkShrunkList(security credentials.Security) error {
	e := &s.cfg.Ensemble
	self, listed := e.Members.Member(e.ServerID)
	if !listed {
		return nil
	}
	dir, err := s.readLineage()
	if err != nil {
		return err
	}
	note := dir.Lineage()
	wasMember := dir.Current > 0 && !note.Seed()
	if !wasMember || slices.Equal(note.LastServed, e.Members.Voters()) {
		return nil
	}
	calls, err := s.hearCallers(self, security)
	if err != nil { // as with a copy of the directory, on another machine or beside its member
		s.log.Info("this server was a member of an ensemble, "+
			"and cannot listen on its election port to check whether that ensemble is still running", "err", err)
	}
	own := quorum.Position{Epoch: dir.Current, Zxid: int64(dir.Last)}
	reports := reportsOfOwnHistory(self.ID, note.Card(dir.Last, dir.Current), calls)
	view := fixedlist.ViewOf(self.ID, zab.ListRecord(note), e.Members, own, reports)
	if view.Objection(own) == "" {
		return nil
	}
	if view.Behind() { // the next start may come after the others were stopped
		note.BehindAt = dir.Last
		err := s.store.WriteLineage(note)
		if err != nil {
			return fmt.Errorf("%w: %w", errEnsembleWentOn, err)
		}
	}
	return errEnsembleWentOn
}

// hearCallers returns the election messages of the servers that miss this one. They call twice in a tick.
func (s *Server) hearCallers(self quorum.Member, security credentials.Security) ([]zab.Notified, error) {
	members, err := credentials.LoadMembers(s.cfg, security, s.log)
	if err != nil {
		return nil, err
	}
	defer members.Close()
	wait := s.cfg.TickTime * 3 / 2
	opt := peernet.BallotOptions{Options: s.peerPorts(members), ConnectTimeout: wait, HandshakeTimeout: wait, MultiAddress: s.cfg.Ensemble.MultiAddress}
	opt.Logger = s.log
	return ensemble.Callers(opt, self, wait)
}

func reportsOfOwnHistory(self int64, own lineage.Card, calls []zab.Notified) (reports []fixedlist.Report) {
	for _, call := range calls {
		hasCard := call.Extra != nil && call.Extra.Card != nil
		otherHistory := hasCard && !own.Accepts(self, *call.Extra.Card, lineage.NotCompared)
		if call.Config != nil && !otherHistory {
			reports = append(reports, call.Report())
		}
	}
	return reports
}
