// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"fmt"

	"paddock/internal/data/tree"
	"paddock/proto"
)

// Restore replaces the tree. load gets an empty Loader and need not close it. fuzzy means that the new tree is a fuzzy
// snapshot, which later transactions will complete. Any goroutine may call Restore during an election, but not
// concurrently with Commit. After an error the tree must not be served.
//
// The differences between the two trees are unknown, so these clients are disconnected:
//
//   - Those with a pending write, which may or may not be in the new tree.
//   - Those with a global session, if the new tree is ahead. The session may have written through
//     another server. A stale write could still arrive here, and the next leader could not tell.
//   - Those with a watch. They get the missed events when they reconnect and restore it.
//   - Those that have seen a later zxid than the new tree's.
func (p *Pipeline) Restore(load func(*tree.Loader) error, fuzzy bool) error {
	p.loading.Store(true)
	defer p.loading.Store(false)
	l := p.tree.Load()
	l.Reset()
	if err := load(l); err != nil {
		l.Writer.Close()
		return fmt.Errorf("loading a new tree: %w", err)
	}
	l.Close()
	before := proto.Zxid(p.applied.Load())
	last := p.adoptTree(fuzzy)

	p.mu.Lock()
	defer p.mu.Unlock()
	const why = "the server's data was replaced"
	for _, c := range p.clients.all() {
		switch writes, _ := c.queue.pendingWrite(); {
		case writes:
			c.drop("the outcome of a pending write is unknown: " + why)
		case last > before && !c.session.Local():
			c.drop("its session may have moved: " + why)
		case c.watches.Len() > 0:
			c.drop("it has watches that may have missed events: " + why)
		case c.out.Stats().LastZxid > last:
			c.drop("the client has seen zxids after this server's last zxid " + last.String() + ": " + why)
		}
	}
	p.refuseNewSessions(why, wasSent)
	p.forgetProposals()
	p.resetSessions(0)
	// End each session whose upgrade was sent but is not in the new tree. It may have been upgraded and closed since.
	for _, r := range p.proposals.findPendingCreates(true, wasSent) {
		if s := p.sessions.Get(r.write.Session); s != nil && s.Fail() {
			p.endSession(s)
		}
	}
	return nil
}

// adoptTree resets the applier's state for a newly loaded tree, and returns the tree's zxid.
func (p *Pipeline) adoptTree(fuzzy bool) proto.Zxid {
	v := p.tree.View(0)
	defer v.Close()
	p.applied.Store(int64(v.Zxid()))
	p.digests.reset(Digest{v.Zxid(), v.Digest()}, p.tree.Shows(), fuzzy)
	return v.Zxid()
}
