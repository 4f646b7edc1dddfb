// SPDX-License-Identifier: Apache-2.0

// Package evidence answers for all tools whether two sets of data have the same history, and says what
// each command does with the answer (docs/internals/decisions/0024-files-prove-their-ensemble.md).
//
// Apache's files carry no id, so there are several kinds of evidence. A collector for each kind fills in an
// [Evidence], and only [Compare] weighs them. The package reads nothing itself.
package evidence

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// Evidence is what collectors have found about some files, such as a backup, and a server that may continue them.
// The files of a later backup, or another server, can take the place of either. The zero value shows nothing.
type Evidence struct {
	Continued bool   // the server has the last transaction of the files, or writes to them
	Common    bool   // the two have a transaction in common
	Conflict  string // why the files cannot be an earlier state of the server, or ""
	Behind    string // why the server is known not to have reached the end of the files, or ""

	// A search that finds no znode in common sets one of these two.
	Disjoint string // the files have znodes, and this text says that the server has none of them
	Blank    bool   // the files have no lasting znode to look for

	Files, Server Lineage
	Survivor      bool // one has left another history by a recovery, and both list the same member
}

// A Lineage is the name that members give to their history. Single servers and Apache's have the zero value.
type Lineage struct {
	ID           string
	Predecessors []string // the ids of the histories that this one has left
	BeganEmpty   bool     // if not, its first data may have come from another lineage
}

// Is reports whether the two are known to be one lineage.
func (l Lineage) Is(other Lineage) bool { return l.ID != "" && l.ID == other.ID }

// Succeeds reports whether l has gone on in place of other, as after a recovery.
func (l Lineage) Succeeds(other Lineage) bool { return slices.Contains(l.Predecessors, other.ID) }

// leftTheSame reports whether l has left other behind, or the two have a predecessor in common.
func (l Lineage) leftTheSame(other Lineage) bool {
	hasLeft := func(id string) bool { return slices.Contains(other.Predecessors, id) }
	return l.Succeeds(other) || slices.ContainsFunc(l.Predecessors, hasLeft)
}

// A Relation says what the files are to the server.
type Relation int

// The relations.
const (
	Unproven Relation = iota // nothing shows what they are
	Same                     // its own files, or a backup that its logs continue
	Ahead                    // its ensemble's files, whose end this member has not reached
	Related                  // an earlier state of its data
	Replaced                 // its ensemble's files, whose znodes have all been deleted or replaced by a restore
	Diverged                 // those of a copy that has gone on by itself
	Foreign                  // those of another ensemble
)

func (r Relation) String() string {
	return [...]string{"unproven", "same", "ahead", "related", "replaced", "diverged", "foreign"}[r]
}

// A Finding is the result of Compare.
type Finding struct {
	Relation Relation
	Reason   string // of Ahead, Diverged and Foreign
}

// SurvivorInCommon is the Reason of a Finding that rests on Evidence.Survivor.
const SurvivorInCommon = "both ensembles list the same survivor of a recovery as a member"

// Compare weighs the evidence. Transactions come before lineages, since a copy of the disks has the lineage
// too, and a restore brings znodes from any lineage. A caller collects the cheap kinds first, and more while
// the result is Unproven.
func Compare(e Evidence) Finding {
	oneLineage := e.Files.Is(e.Server)
	twoLineages := e.Files.ID != "" && e.Server.ID != "" && !oneLineage
	conflict := cmp.Or(e.Conflict, e.Behind)
	switch {
	case e.Continued:
		return Finding{Relation: Same}
	case e.Conflict == "" && e.Behind != "" && oneLineage:
		return Finding{Ahead, e.Behind}
	case conflict != "" && e.Common:
		return Finding{Diverged, conflict}
	case conflict != "":
		return Finding{Foreign, conflict}
	case e.Common, e.Server.Succeeds(e.Files):
		return Finding{Relation: Related}
	case oneLineage && (e.Disjoint != "" || e.Blank):
		return Finding{Relation: Replaced}
	case oneLineage:
		return Finding{Relation: Related}
	case e.Disjoint != "":
		return Finding{Foreign, e.Disjoint}
	case e.Blank: // whoever has written the files, they have nothing to lose
		return Finding{Relation: Unproven}
	case e.Files.leftTheSame(e.Server):
		return Finding{Diverged, e.lineages()}
	case e.Survivor:
		return Finding{Diverged, SurvivorInCommon}
	case twoLineages && e.Server.BeganEmpty:
		return Finding{Foreign, e.lineages()}
	}
	return Finding{Relation: Unproven}
}

func (e Evidence) lineages() string {
	return fmt.Sprintf("the data files have the lineage (cluster ID) %s, and the server has %s",
		e.Files.ID, e.Server.ID)
}

// ErrOther is in the error of a Finding that is Diverged or Foreign.
var ErrOther = errors.New("another ensemble")

// Err says what speaks against taking the files for those of the server. It is nil if nothing does.
func (f Finding) Err(files, server string) error {
	switch f.Relation {
	case Foreign:
		return fmt.Errorf("%s has the files of %w, not the one at %s: %s", files, ErrOther, server, f.Reason)
	case Diverged:
		return fmt.Errorf("%s has the files of %w, not the one at %s, though the two began with the same data: %s",
			files, ErrOther, server, f.Reason)
	case Ahead:
		return fmt.Errorf("%s is ahead of the member at %s: %s", files, server, f.Reason)
	case Unproven:
		return fmt.Errorf("%s may have the files of another ensemble, not the one at %s: "+
			"the two have no znode in common",
			files, server)
	}
	return nil
}
