// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"math/rand"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/data/lineage"
	"paddock/proto"
)

// Options are the settings of one peer. All times are positive.
type Options struct {
	Tick         time.Duration
	InitLimit    int           // ticks for discovery and synchronisation
	SyncLimit    int           // ticks of silence after which a server counts as gone
	ConnectLimit int           // ticks for dialling the leader; 0 is InitLimit
	MinNotify    time.Duration // first wait before votes are sent again: 200 ms
	MaxNotify    time.Duration // longest: 60 s
	Finalize     time.Duration // silence that ends an election: 200 ms

	// Heartbeat is the time between a leader's pings, and Suspect the silence after which a server
	// asks the voters. Only tests leave them 0: see posesAsOlderServer.
	Heartbeat, Suspect time.Duration
	// Quick lets a quorum replace a leader that it suspects, if all voters have it.
	Quick bool
	// Keeper says that this server can serve the operations of ClickHouse Keeper.
	Keeper bool

	Window      int   // committed transactions kept for learners that missed a few
	WindowBytes int64 // bytes of them, at most; 0 is 64 MiB
	ForceSnap   bool  // learners always get the whole tree
	DiskSync    bool  // learners that missed more get it from the log

	// SnapSyncs and DiffSyncs limit the concurrent synchronisations by SNAP and by DIFF. An
	// observer over the limit is disconnected and tries again. 0: no limit.
	SnapSyncs, DiffSyncs int
	// EpochWait is the time after which a leader without a quorum gives up as soon as a voter
	// looks for a leader again. 0: it waits for InitLimit.
	EpochWait time.Duration

	ContainerConfig string // the quoted path of zoo.cfg, if remedies must name the commands for a container

	Guard bool // a tree that differs from the leader's has consequences: see DigestStatus

	HasOracle  bool   // Oracle events come
	Reconfig   bool   // the membership may change
	CounterMax uint32 // the last counter of an epoch; 0 is 0xfffffffe

	Rand *rand.Rand // seeded by the owner

	// MasterPort is where followers serve observers, and where an observer finds
	// them; 0: observers learn from the leader.
	MasterPort int
	// MeantToObserve says that the configuration has peerType=observer, whatever the server's own line says.
	MeantToObserve bool
	// NoLog stops an observer from logging. After a restart it begins with what it last
	// logged.
	NoLog bool
	// An observer waits a random time below LookDelay before it looks for a leader again. It
	// waits below DialDelay before it dials the leader, or starts over with its masters.
	LookDelay, DialDelay time.Duration
}

// State is what a peer begins with: what recovery found on disk.
type State struct {
	Sid           int64
	AcceptedEpoch int64
	CurrentEpoch  int64
	LastZxid      proto.Zxid       // last logged; the tree is there. -1: the data may have been wiped, it does not vote
	Shows         proto.Zxid       // the tree includes parts of the transactions up to here
	Tail          []Entry          // the last logged transactions, oldest first, up to LastZxid
	Lineage       *lineage.Lineage // nil: the peer knows no lineages, like Apache's server
	Eldest        lineage.Txn      // has created the oldest znode below the root; zero without one
	Doubted       bool             // see lineage.Dir.Doubted
	DigestStatus  DigestStatus     // the last Out.DigestStatus
	Committed     *quorum.Config
	Seen          *quorum.Config // proposed and not known to be committed; nil if there is none
	Managed       *Managed       // nil: the members are fixed, or clients change them
}

func (o *Options) defaults() {
	if o.MinNotify == 0 {
		o.MinNotify = 200 * time.Millisecond
	}
	if o.MaxNotify == 0 {
		o.MaxNotify = time.Minute
	}
	if o.Finalize == 0 {
		o.Finalize = 200 * time.Millisecond
	}
	if o.ConnectLimit == 0 {
		o.ConnectLimit = o.InitLimit
	}
	if o.WindowBytes == 0 {
		o.WindowBytes = 64 << 20
	}
	if o.CounterMax == 0 {
		o.CounterMax = 0xfffffffe
	}
	o.Window = max(o.Window, 1)
}

func (o *Options) init() time.Duration { return time.Duration(o.InitLimit) * o.Tick }
func (o *Options) sync() time.Duration { return time.Duration(o.SyncLimit) * o.Tick }
