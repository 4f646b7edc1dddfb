// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"errors"

	"paddock/internal/data/datadir"
	"paddock/internal/data/lineage"
	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/proto"
)

// readLineage finds the lineage that a member would start with. t is its tree, at last.
func (e *exam) readLineage(s *server, src *storage.Source, t *tree.Tree, last proto.Zxid) {
	if !s.cfg.Distributed() {
		return
	}
	d, err := src.Notes().ReadLineage()
	if err != nil {
		if _, unread := src.ReadEpoch(storage.CurrentEpoch); unread == nil || d.Current < 0 { // checkEpochFiles reports that file
			e.noteError(s, err)
		}
		return
	}
	c := treefile.WithTree(d, t, last).Lineage().Card(last, d.Current)
	s.storedCard = &c
}

func (e *exam) noteError(s *server, err error) {
	if errors.Is(err, datadir.ErrDamagedLineage) {
		e.find(failure, "lineage", s, "%s", plain(err)).advise("If the data is this ensemble's, remove that file. The server takes the lineage of its leader.")
	} else {
		e.fileError(s, failure, "lineage", err)
	}
}

// card returns what is known of a member's lineage, or nil. A running server knows best.
func (s *server) card() *lineage.Card {
	if s.diag != nil && s.diag.Lineage != nil {
		return s.diag.Lineage
	}
	return s.storedCard
}

// staysOut reports whether a running member says that it stays out.
func (s *server) staysOut() bool { return s.diag != nil && s.diag.Outside != "" }

// compareLineages reports s if it stays out, or would: if more members have another history than
// its own, or as many.
func (e *exam) compareLineages(s *server, members []*server) {
	if s.staysOut() {
		e.find(failure, "lineage", s, "it stays out of its ensemble: %s", s.diag.Outside).advise(s.diag.Remedy)
		return
	}
	own := s.card()
	if own == nil {
		return
	}
	id, _ := s.id()
	var apart []*server
	alike := 0
	for _, other := range members {
		theirs := other.card()
		if otherID, _ := other.id(); theirs == nil || theirs.Blank() && theirs.ID == "" {
			continue
		} else if lineage.Apart(id, *own, otherID, *theirs) {
			apart = append(apart, other)
		} else {
			alike++
		}
	}
	if len(apart) < max(alike, 1) {
		return
	}
	other := apart[0]
	e.find(failure, "lineage", s, "it cannot be in one ensemble with %s: %s", other.name, lineage.Conflict(*own, other.name, *other.card())).
		advise(lineage.Remedies(*own, other.name, *other.card(), len(apart) > alike))
}
