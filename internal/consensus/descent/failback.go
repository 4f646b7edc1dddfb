// SPDX-License-Identifier: Apache-2.0

package descent

import (
	"fmt"
	"maps"
	"slices"

	"paddock/internal/data/lineage"
)

// After a site outage, the repaired servers may be a quorum with stale data, while a survivor has all
// writes since the outage. The stale servers then abstain from elections until an operator has chosen a side
// (docs/internals/decisions/0016-edited-lists-form-no-second-quorum.md#failback).

// UpdateSurvivor checks the latest card of another server, and reports whether that server is a survivor whose
// data may be newer. isVoter says that this server lists it, and that it is a voter in its own list.
// The result is always false once this server is synchronizing or serving.
//
// If this server cannot follow the survivor, it abstains until the survivor reports different data. Losing
// the connection does not end the wait, because a failback restarts the survivor.
func (c *Check) UpdateSurvivor(from int64, isVoter bool) bool {
	_, wasWaiting := c.survivors[from]
	delete(c.survivors, from)
	card := c.server(from).card
	if card == nil || !isVoter || !c.log.Position().Joining {
		return false
	}
	own := c.Card()
	// A timestamp may start a wait but never ends one, since the survivor's clock may be slow.
	isSurvivor := card.ForkedFrom(own) && (wasWaiting || card.MayBeNewer(own))
	if isSurvivor && c.Rejects(from) {
		c.survivors[from] = *card
	}
	return isSurvivor
}

// FailbackWait describes the survivor that makes this server abstain, if there is one.
func (c *Check) FailbackWait() (conflict Conflict, found bool) {
	if len(c.survivors) == 0 {
		return Conflict{}, false
	}
	sid := slices.Min(slices.Collect(maps.Keys(c.survivors)))
	return failbackConflict(c.sid, c.Card(), sid, c.survivors[sid]), true
}

func failbackConflict(staleID int64, stale lineage.Card, survivorID int64, survivor lineage.Card) Conflict {
	text, steps := lineage.ExplainFailback(staleID, stale, survivorID, survivor)
	return Conflict{Key: fmt.Sprint("failback ", survivorID), Text: text, Steps: steps}
}
