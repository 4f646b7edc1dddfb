// SPDX-License-Identifier: Apache-2.0

// Package lineage identifies the history that a server's data belongs to, and decides whose data may replace it
// (docs/internals/consensus.md#lineage). Zab compares only zxids, but after files are copied or restored, two
// histories can use the same zxids. So servers compare transactions, and rely on IDs only where they cannot.
//
// The table on [Card.Accepts] says whether a server may follow a leader. This package only decides: package descent
// gathers the evidence and agrees on IDs, and package datadir stores the lineage file.
//
// # Terms
//
//   - A lineage is a history, identified by a random ID that a leader proposes. Each server stores a [Lineage] in
//     its lineage file.
//   - An ID is settled once a quorum has saved it, and for as long as only paddock serves the data.
//   - A card is the lineage metadata in a vote. It includes a sample of transactions, which peers look up in their
//     own histories. The result is a [Relation]. Two servers of one lineage with the result Unproven are unverified.
//   - A seed is data that no ensemble has served: a restored backup, copied files, or a standalone server's data.
//   - A server is doubted if its lineage file does not match its tree. The file identifies the tree by the eldest
//     transaction, the one that created the root's oldest child.
//   - A sole voter is the only voter in its list, so everything that it logs is committed.
//   - A successor is a new lineage that continues another without a majority of its voters. It is either a recovery,
//     which an operator requests, or a minority, which results from an edited server list.
//   - A server is fenced once it learns that a recovery replaced its lineage. It then neither votes nor follows.
package lineage

import "paddock/proto"

// Lineage is the content of a lineage file (docs/protocol/storage-format.md#the-lineage-file).
// The zero value is that of an empty server. Values are not changed in place.
type Lineage struct {
	ID      string `json:"id,omitempty"`      // drawn by a leader
	Settled bool   `json:"settled,omitempty"` // a quorum has ID, and only paddock has served the data since
	Served  bool   `json:"served,omitempty"`  // an ensemble has served the data, so it is more than its origin
	Origin  Origin `json:"origin,omitzero"`

	Epoch    int64   `json:"epoch,omitempty"`    // in which ID was last proposed
	Founders []int64 `json:"founders,omitempty"` // the servers that had ID when it was settled

	Succession *Succession  `json:"succession,omitempty"`  // of a history that continued without its quorum
	Requested  *Succession  `json:"requested,omitempty"`   // by an operator, until a leader begins the successor
	ReplacedBy *Replacement `json:"replaced_by,omitempty"` // the successor that has fenced this server

	// CopyOf is the lineage ID of a member whose history has transactions of these copied files, or whose tree is about
	// to replace them. The leader's own log may lack those transactions, since a SNAP or a purge leaves a gap.
	CopyOf string `json:"copy_of,omitempty"`

	// The remaining fields concern one directory, and are left out of a card.
	Joined    int64       `json:"joined,omitempty"`     // the epoch in which it got ID
	AloneFrom *proto.Zxid `json:"alone_from,omitempty"` // where a standalone server began to run on it
	Server    *int64      `json:"server,omitempty"`     // the member that logged the data, or OtherServer
	SoleEpoch int64       `json:"sole_epoch,omitempty"` // the last epoch in which it logged as sole voter

	SnapshotEnd SnapshotEnd `json:"snapshot_end,omitzero"`

	Content Content `json:"content,omitzero"` // Dir.Lineage omits it; see Dir.Content

	LastServed []int64 `json:"last_served,omitempty"` // the voters of its last serving leader, if its list is static
	// LastWeights has, by group, the weights of those voters. It is nil if they had no groups.
	LastWeights map[int64]map[int64]int64 `json:"last_weights,omitempty"`
	// NextVoters and NextWeights are those of a leader with other voters, from before this server has saved that
	// leader's epoch until it serves.
	NextVoters  []int64                   `json:"next_voters,omitempty"`
	NextWeights map[int64]map[int64]int64 `json:"next_weights,omitempty"`
	// NoOracle says that no leader of those voters has had an oracle, with which one of two voters commits alone.
	NoOracle bool `json:"no_oracle,omitempty"`
	// BehindAt is its last transaction when it had an edited list, and learned that those voters had continued.
	BehindAt proto.Zxid `json:"behind_at,omitempty"`

	Members []string `json:"members,omitempty"` // the lines of the membership that it has last served with
	// Unfenced has the addresses of the servers that a successor has left out, until each has responded.
	Unfenced map[int64]string `json:"unanswered,omitempty"`
}

// Content is what a lineage file knows of the tree that it describes. See Dir.Doubted.
type Content struct {
	Eldest Txn `json:"eldest,omitzero"` // see Dir.Eldest
	// Restore is the zxid that this member has given to the last backup that it has restored as leader. It
	// names that tree while the member loads it, and does not know its oldest znode yet.
	Restore proto.Zxid `json:"restore,omitempty"`
}

// SnapshotEnd names the last transaction of a tree that a member has got by SNAP. The member's log lacks that
// transaction. The snapshot has its zxid, but not the header that tells two histories apart.
type SnapshotEnd struct {
	Txn    Txn    `json:"txn"`
	Digest uint64 `json:"digest"` // of that tree
}

// OtherServer is the Server of data that was copied from a member whose ID is not known.
const OtherServer int64 = -1

// EpochsSkipped is more elections than data is taken to have missed, if it comes from a backup, from another
// server, or from a survivor. A history that continues from such data skips that many epochs.
const EpochsSkipped = 256

// Origin is the data that a history began with.
type Origin struct {
	Kind Kind       `json:"kind,omitempty"`
	Key  string     `json:"key,omitempty"` // equal for copies of the same data; "" for Empty and Inherited
	Zxid proto.Zxid `json:"zxid,omitempty"`
	Tree string     `json:"tree,omitempty"` // of copied files: the Key that a restore of this exact tree would have

	// At is the last transaction that a restore has from its backup, or that a member had from its
	// ensemble when it began to run alone, or that a successor has from the history before it.
	At   proto.Zxid `json:"at,omitempty"`
	Time string     `json:"time,omitempty"` // of a restore's At

	Continues string `json:"continues,omitempty"` // the ID of the ensemble that such a member or successor left
	Unserved  bool   `json:"unserved,omitempty"`  // a leader has proposed this successor, which has not served yet
	Doubted   bool   `json:"doubted,omitempty"`   // its first leader was doubted, so Continues may be wrong

	// Covers is set for a minority that overlaps every quorum of the last voters. It has all that those have
	// committed up to this epoch.
	Covers int64 `json:"covers,omitempty"`
}

// copyOf reports whether the files are a copy of a restore. "cp version-2/*" leaves the restore's lineage file behind.
func (o Origin) copyOf(restore Origin) bool { return restore.Kind == Restored && o.Tree == restore.Key }

// Kind says how a history began.
type Kind string

// The kinds of origin.
const (
	Empty     Kind = ""
	Inherited Kind = "inherited" // from Apache ZooKeeper or an earlier paddock
	Restored  Kind = "restored"
	Single    Kind = "single" // of a server that never was a member
	Alone     Kind = "alone"  // of a member that continued as a standalone server
	Copied    Kind = "copied" // an ensemble's snapshots and logs without its epoch files

	// These are successors. Their Zxid is that of their first epoch.
	Recovered Kind = "recovered" // an operator has asked the survivors to continue
	Minority  Kind = "minority"  // servers with an edited list continued without a majority of the last voters
)

// Seed reports whether the data came from no leader, and no ensemble has served it.
func (l Lineage) Seed() bool { return !l.Served && l.Origin.Key != "" }

// IsCopy reports whether the data is a seed of copied files.
func (l Lineage) IsCopy() bool { return l.Seed() && l.Origin.Kind == Copied }

// Seeded reports whether server sid has data that it did not log itself. The server may then have
// forgotten what its server ID once acknowledged.
func (l Lineage) Seeded(sid int64) bool {
	return l.IsCopy() || (l.Server != nil && *l.Server != sid)
}

// FromEnsemble reports whether the data is a seed that has an ensemble's transactions.
func (l Lineage) FromEnsemble() bool {
	return l.Seed() && (l.Origin.Kind == Copied || l.Origin.Kind == Alone)
}

// HasOwnWrites reports whether a standalone server has acknowledged writes that no ensemble has yet.
func (l Lineage) HasOwnWrites() bool {
	return l.Seed() && (l.Origin.Kind == Single || l.Origin.Kind == Alone)
}

// Unsettled returns the lineage of data that a server without lineages has served or led. The ID
// stays as a proposal, so that the ensemble returns to it.
func (l Lineage) Unsettled() Lineage {
	if l.ID == "" && l.Origin.Kind == Empty {
		l.Origin.Kind = Inherited
	}
	l.Settled = false
	l.Served = true
	l.Origin.Unserved = false
	l.AloneFrom = nil
	return l
}

// Equal reports whether two lineage files say the same.
func (l Lineage) Equal(o Lineage) bool { return string(l.Encode()) == string(o.Encode()) }
