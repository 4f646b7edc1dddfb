// SPDX-License-Identifier: Apache-2.0

// Package lineage says which history a server's data belongs to, and whose data may replace it
// (docs/internals/consensus.md#lineage). Zxids cannot tell that: two histories use the same ones.
//
// The package only judges. Package zab has the members agree on an id, and package storage
// keeps the note.
package lineage

import (
	"slices"

	"paddock/proto"
)

// Lineage is the note in a member's data directory (docs/protocol/storage.md#the-lineage-file).
// The zero value is that of an empty server. Values are not changed in place.
type Lineage struct {
	ID      string `json:"id,omitempty"`      // drawn by a leader
	Settled bool   `json:"settled,omitempty"` // a quorum has ID, and only paddock has served the data since
	Served  bool   `json:"served,omitempty"`  // an ensemble has served the data, so it is more than its origin
	Origin  Origin `json:"origin,omitzero"`

	Epoch    int64   `json:"epoch,omitempty"`    // in which ID was last proposed
	Founders []int64 `json:"founders,omitempty"` // the servers that had ID when it was settled

	// These two concern one directory, and do not travel.
	Joined    int64       `json:"joined,omitempty"`     // the epoch in which it got ID
	AloneFrom *proto.Zxid `json:"alone_from,omitempty"` // where a single server began to run on it
}

// Origin is the data that a history began with.
type Origin struct {
	Kind Kind       `json:"kind,omitempty"`
	Key  string     `json:"key,omitempty"` // equal for copies of the same data; "" for Empty and Inherited
	Zxid proto.Zxid `json:"zxid,omitempty"`

	// Of a restore: the last transaction that it has from the backup.
	At   proto.Zxid `json:"at,omitempty"`
	Time string     `json:"time,omitempty"`
}

// Kind says how a history began.
type Kind string

// The kinds of origin.
const (
	Empty     Kind = ""
	Inherited Kind = "inherited" // from Apache's server or an earlier paddock
	Restored  Kind = "restored"
	Single    Kind = "single" // of a server that never was a member
	Alone     Kind = "alone"  // of a member that went on as a single server
	Copied    Kind = "copied" // an ensemble's snapshots without its epoch files, as from snapshot chop
)

// Card is what a member tells the others about its data.
type Card struct {
	Lineage
	Zxid proto.Zxid `json:"zxid"` // the last logged
}

// Card returns the card of a member with these last zxid and currentEpoch. One that took an id
// and never got its data is still empty.
func (l Lineage) Card(last proto.Zxid, current int64) Card {
	if last <= 0 && current < l.Joined {
		l = Lineage{}
	}
	l.Joined, l.AloneFrom = 0, nil
	return Card{l, last}
}

// Seed reports whether the data was brought into the directory, and no ensemble has served it.
func (l Lineage) Seed() bool { return !l.Served && l.Origin.Key != "" }

// Blank reports whether the member has nothing to lose.
func (c Card) Blank() bool { return c.Zxid <= 0 || !c.Served && !c.Seed() }

// Accepts reports whether server sid, whose card is c, may vote for a leader and follow it.
// Served data without a settled id may belong to any history that was served, so there only the
// zxids decide.
func (c Card) Accepts(sid int64, leader Card) bool {
	switch {
	case c.Blank(), c.ID != "" && c.ID == leader.ID:
		return true
	case c.Seed():
		// The leader's history began with this data. A founder that has it again was restored anew.
		return c.Origin.Key == leader.Origin.Key && c.Origin.Zxid <= leader.Origin.Zxid && !slices.Contains(leader.Founders, sid)
	case leader.Seed():
		return false
	}
	return !c.Settled || !leader.Settled && !leader.Blank()
}

// Apart reports whether neither of two servers accepts the other.
func Apart(sid int64, c Card, otherSid int64, other Card) bool {
	return !c.Accepts(sid, other) && !other.Accepts(otherSid, c)
}

// Unsettled returns the lineage of data that a server without lineages has served or led. The id
// stays as a proposal, so that the ensemble returns to it.
func (l Lineage) Unsettled() Lineage {
	if l.ID == "" && l.Origin.Kind == Empty {
		l.Origin.Kind = Inherited
	}
	l.Settled, l.Served, l.AloneFrom = false, true, nil
	return l
}

// Equal reports whether two notes say the same.
func (l Lineage) Equal(o Lineage) bool { return string(l.Encode()) == string(o.Encode()) }
