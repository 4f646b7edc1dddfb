// SPDX-License-Identifier: Apache-2.0

package meter

import (
	"sync/atomic"
	"time"
)

// Set holds the instruments of one server. The table in package admin describes each.
type Set struct {
	Clients Clients
	Reads   Reads
	Writes  Writes
	Watches Watches
	Disk    Disk
	Quorum  Quorum
	Admin   Admin
	Pauses  Distribution
}

// Clients has the instruments of connections and their limits.
type Clients struct {
	BytesReceived, ReplyBytes                     atomic.Int64
	Dropped, Sessionless, Resumes                 atomic.Int64
	ThrottleWaits, StaleRequests, StaleReplies    atomic.Int64
	EnsembleRight, EnsembleWrong, EnsembleSkipped atomic.Int64
	ThrottleTime, TokenDeficit                    Distribution
}

// Reads has the instruments of requests without a transaction.
type Reads struct {
	Direct, Queued             Distribution // latencies
	SessionQueue, SessionReads Distribution // lengths
	ByApplier, ByDrain         Distribution // reads answered together
	Bytes                      Keyed
}

// Writes has the instruments of transactions.
type Writes struct {
	Queue, Prepare, Replicate, Apply, Reply        Distribution // the phases
	Latency, Propagation, CloseSession             Distribution
	LocalWait, RemoteWait, Locked, Commit, Execute Distribution
	PrepareBatch, ApplyBatch, InFlight             Distribution // sizes
	Bytes, OverQuota                               Keyed
}

// Watches has the instruments of watch events.
type Watches struct {
	Created, Deleted, Changed, Children Distribution // watchers of one event
	Cleanup                             Distribution
	Bytes                               atomic.Int64
}

// Disk has the instruments of the log and the snapshots.
type Disk struct {
	Fsync, Batch, Wait, Flush, WaitAndFlush    Distribution
	Snapshot, Recovery, Load, Replay, Replayed Distribution
}

// Logged records that n transactions became durable at ended. The oldest had waited since queued.
func (d *Disk) Logged(n int, queued, began, ended time.Time) {
	d.Batch.Add(n)
	d.Wait.Took(began.Sub(queued))
	d.Flush.Took(ended.Sub(began))
	d.WaitAndFlush.Took(ended.Sub(queued))
}

// Quorum has the instruments of a member of an ensemble.
type Quorum struct {
	Looking, Disloyal, Commits, Revalidations      atomic.Int64
	ProposalsReceived, CommitsReceived             atomic.Int64
	Election, FollowerSync, ObserverSync           Distribution
	Unavailable, LeaderUnavailable                 Distribution
	Diffs, Snaps, Requests, Events                 Distribution // sizes
	Propose, QuorumAck, RelayProposal, RelayCommit Distribution
	ProposalAge, AckAge, CommitAge                 Distribution
	Ack, SendQueue, SendTime                       Keyed // by server id
}

// Admin has the instruments of the admin server.
type Admin struct {
	SnapshotErrors, SnapshotsLimited atomic.Int64
	RestoreErrors, RestoresLimited   atomic.Int64
	Insecure                         atomic.Int64
	Restore                          Distribution
}
