// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"paddock/internal/ops/progress"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/sys/display"
	"paddock/zk"
)

// compareZnodes reads the trees of two members as a client, and reports the first znode that differs.
func (e *exam) compareZnodes(trial, voter *server) {
	e.Progress.Start("comparing with "+voter.name, int64(trial.Znodes), "znodes")
	closed, err := e.readBoth(trial, voter)
	trial.wasRead, voter.wasRead = true, true
	path, differs := errors.AsType[differingZnode](err)
	switch {
	case differs:
		e.find(failure, "digests", voter, "its znode %s differs from that of %s", string(path), trial).
			adviseAs(digestMismatch, adviceDigests)
	case err != nil:
		e.unchecked(voter, "its znodes could not be compared: "+err.Error(), "digests")
	case closed > 0:
		e.unchecked(voter, fmt.Sprintf("ACLs prevent the doctor from reading %s and any descendants; "+
			"all other znodes match those on %s",
			display.Count(closed, "znode"), trial), "digests")
	default:
		trial.compared, voter.compared = true, true
	}
}

// readBoth returns the number of znodes that it may not read. The error may be a differingZnode.
func (e *exam) readBoth(trial, voter *server) (closed int, err error) {
	ours, err := e.openSession(trial)
	if err != nil {
		return 0, err
	}
	defer ours.Close()
	theirs, err := e.openSession(voter)
	if err != nil {
		return 0, err
	}
	defer theirs.Close()

	ctx, cancel := context.WithCancelCause(e.ctx)
	defer cancel(nil)
	stalled := time.AfterFunc(e.Timeout, func() { cancel(fmt.Errorf("no response for %v", e.Timeout)) })
	defer stalled.Stop()
	r := &znodeReader{ctx: ctx, ours: ours, theirs: theirs, progress: e.Progress}
	r.answered = func() { stalled.Reset(e.Timeout) }
	err = subtree.Walk(ctx, ours, "/", subtree.Reading{Data: true}, r.visit)
	if err == nil {
		err = r.compareBatch()
	}
	if ctx.Err() != nil {
		return 0, context.Cause(ctx)
	}
	return r.closed, err
}

// A differingZnode is the path of a znode that two members do not agree on.
type differingZnode string

func (path differingZnode) Error() string { return string(path) + " differs" }

// A znodeReader compares the znodes that a walk finds on one member with those of another. It lists no children
// there: a znode that only the other member has shows in its parent's Stat.
type znodeReader struct {
	ctx          context.Context
	ours, theirs *zk.Client
	progress     progress.Reporter
	answered     func() // safe for concurrent use

	batch      []*subtree.Node
	batchBytes int
	closed     int
}

const (
	maxBatch      = 512
	maxBatchBytes = 2 << 20
)

func (r *znodeReader) visit(n *subtree.Node) error {
	r.answered()
	if n.Denied != nil {
		r.closed++
		return nil
	}
	if n.Path == "/" { // each server writes parts of /zookeeper by itself, so the digest leaves them out too
		n.Children = slices.DeleteFunc(n.Children, func(name string) bool { return name == "zookeeper" })
	}
	r.batch = append(r.batch, n)
	r.batchBytes += len(n.Data)
	if len(r.batch) < maxBatch && r.batchBytes < maxBatchBytes {
		return nil
	}
	return r.compareBatch()
}

func (r *znodeReader) compareBatch() error {
	err := subtree.Each(len(r.batch), func(i int) error { return r.compare(r.batch[i]) })
	r.progress.Add(int64(len(r.batch)))
	r.batch, r.batchBytes = nil, 0
	return err
}

// compare returns a differingZnode only if no write explains the difference. A sync before each further read puts
// the other member's state between two of ours. If those two are equal, the znode has not changed meanwhile.
func (r *znodeReader) compare(n *subtree.Node) error {
	defer r.answered()
	if same, err := r.has(r.theirs, n); same || err != nil {
		return err
	}
	if same, err := r.hasAfterSync(r.theirs, n); same || err != nil {
		return err
	}
	if unchanged, err := r.hasAfterSync(r.ours, n); !unchanged || err != nil {
		return err
	}
	return differingZnode(n.Path)
}

func (r *znodeReader) hasAfterSync(c *zk.Client, n *subtree.Node) (bool, error) {
	if err := c.Sync(r.ctx, "/"); err != nil {
		return false, err
	}
	return r.has(c, n)
}

// has reports whether a member has n as the walk found it.
func (r *znodeReader) has(c *zk.Client, n *subtree.Node) (bool, error) {
	data, stat, err := c.Get(r.ctx, n.Path)
	if errors.Is(err, zk.ErrNoNode) || errors.Is(err, zk.ErrNoAuth) {
		return false, nil
	}
	return err == nil && stat == n.Stat && bytes.Equal(data, n.Data), err
}
