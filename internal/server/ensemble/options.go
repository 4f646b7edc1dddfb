// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"log/slog"
	"time"

	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/request/pipeline"
	"paddock/internal/server/replica"
)

// Options of a Driver.
type Options struct {
	Logger *slog.Logger
	Sid    int64

	// Zab and State are the peer's. Its clock is the pipeline's.
	Zab   zab.Options
	State zab.State

	Store       *storage.Store
	Tree        *tree.Tree
	Pipeline    *pipeline.Pipeline
	Snapshotter *replica.Snapshotter
	Flush       replica.Flush

	// The driver fills in the loggers and callbacks, and Sid, Own, Lookup and Hosts.
	Ballots peernet.BallotOptions
	Links   peernet.LinkOptions

	// BacklogBytes bounds what is received and not yet durable and applied; 0 is 64 MiB.
	BacklogBytes int

	// SizeFactor bounds the log sent to a learner, as a multiple of the size of the
	// tree, which it would get otherwise. 0 is no bound.
	SizeFactor float64

	// MinLogBytes of log are sent however small the tree is.
	MinLogBytes int64

	// StallAfter is the time after which a call to the disk counts as hanging; 0 is never.
	StallAfter time.Duration

	// ReadOnlyAfter is the time without a leader after which read-only clients are served; 0
	// is never.
	ReadOnlyAfter time.Duration

	// EmptyWait says why a server without data does not vote, and after a full stop what ends that. "": it votes.
	EmptyWait string

	// Oracle is the file that says whether this server may go on without the other of
	// two voters; "" is none.
	Oracle string

	// MinVoters is the number of voters that a reconfig must leave: 2, or 1 with
	// standaloneEnabled=false.
	MinVoters int
	TLSPort   int // for clients, or 0; see checkTLSPorts

	// CheckMembers, if not nil, returns an error for a membership that servers would not start
	// with.
	CheckMembers func(*quorum.Config) error
	// Fixed refuses every reconfig, because this server cannot save a membership.
	Fixed bool
	// Membership saves a committed membership and Seen a proposed one. Seen with the committed
	// membership withdraws the proposal. The disk's goroutine calls them. Both may be nil.
	Membership, Seen func(*quorum.Config) error
	// DesiredMembers saves the state of the list in the same way. It is needed with State.Managed.
	DesiredMembers func(quorum.DesiredMembers) error

	// ClientPort, if not nil, moves or closes the client ports to match a new membership. Calls
	// do not overlap. If it returns false, the next membership calls it again.
	ClientPort func(to quorum.Member) (served bool)

	// OnFatal is called once if the server cannot go on. Nothing is acknowledged afterwards.
	OnFatal func(error)
}
