// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"paddock/internal/consensus/descent"
	"paddock/internal/consensus/fixedlist"
	"paddock/internal/consensus/managed"
	"paddock/internal/data/lineage"
)

// Extra is what a paddock adds to an election message
// (docs/protocol/election.md#paddocks-addition). Apache ZooKeeper ignores
// it and sends none. A field that the sender does not know has its zero value.
type Extra struct {
	Liveness      *Liveness         `json:"liveness,omitempty"`
	Card          *lineage.Card     `json:"card,omitempty"`      // of the sender
	Candidate     *lineage.Card     `json:"candidate,omitempty"` // of another server that it votes for
	Descent       *descent.Response `json:"descent,omitempty"`   // to the sample in the receiver's card
	Renews        int64             `json:"renews,omitempty"`    // see Peer.renews
	NeedsResponse bool              `json:"callsGone,omitempty"` // the receiver is a former member, and must respond
	DigestStatus  *DigestStatus     `json:"verdict,omitempty"`

	Bootstrap *managed.BootstrapStatus `json:"plea,omitempty"`
	List      *fixedlist.Status        `json:"list,omitempty"`
}

// extra returns what this server adds to its message for another.
func (p *Peer) extra(to int64) *Extra {
	return &Extra{
		Liveness:      p.detector.message(to),
		Renews:        p.renews(),
		NeedsResponse: p.succession.needsResponse(to),
		DigestStatus:  p.digest.extra(),
		Bootstrap:     p.managed.statusFor(to),
		List:          p.list.status(),
	}
}
