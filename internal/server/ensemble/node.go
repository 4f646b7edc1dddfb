// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/internal/request/pipeline"
)

// node holds the parts of a driver that any goroutine may use. The peer is not among
// them: the only way to reach it is to put an event in the queue.
type node struct {
	opt Options
	log *slog.Logger

	events  *queue[zab.Event] // for the loop
	budget  *budget
	view    view
	disk    disk
	applier applier
	links   *peernet.Links
	ballots *peernet.Ballots

	restores      atomic.Int64 // how often a leader has replaced or truncated the history
	quick         atomic.Bool  // see zab.Lease
	confirmed     atomic.Int64 // zab.Lease.Heard
	lineageStatus atomic.Pointer[zab.LineageStatus]
	moved         atomic.Int64 // see advanced
	queuedPauses  atomic.Int32 // above 0 while the applier is still in a role that the peer has left

	// For the Reason.
	hasServed    atomic.Bool             // since the start
	isTwin       atomic.Bool             // see peernet.Ballots.IsTwin
	cannotListen atomic.Bool             // on the port for learners
	unjoined     atomic.Pointer[Missing] // the leader that this server has dialled since it last served

	digestStatus atomic.Pointer[zab.DigestStatus]
	match        pipeline.DigestResult // the last zab.Compared; the applier owns it

	stop    context.Context // ends with Close or a failure
	cancel  context.CancelFunc
	failure atomic.Pointer[error]
	helpers sync.WaitGroup // goroutines for slow work that must not hold up the loop
}

// now is the peer's clock.
func (n *node) now() time.Duration { return n.opt.Pipeline.Now() }

// own is this server's own line of the membership.
func (n *node) own() (quorum.Member, error) {
	for _, m := range n.view.lookup(n.opt.Sid) {
		return m, nil
	}
	if managed := n.opt.State.Managed; managed != nil {
		if m, ok := managed.DesiredMembers.OwnLine(); ok {
			return m, nil
		}
	}
	return quorum.Member{}, fmt.Errorf("server %d is not in the membership", n.opt.Sid)
}

// fail stops the service. A server that cannot log a transaction, or contradicts
// what was decided, must not answer any more.
func (n *node) fail(err error) {
	if n.failure.CompareAndSwap(nil, &err) {
		n.cancel()
		n.events.close()
		n.opt.OnFatal(err)
	}
}

// apply applies decided transactions.
func (n *node) apply(list []pipeline.Entry) {
	if err := n.opt.Pipeline.Commit(list); err != nil {
		n.fail(fmt.Errorf("a committed transaction cannot be applied: %w", err))
	}
}
