// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"paddock/zk"
)

// An EphemeralNode is an ephemeral znode that is created again after its session expires
// or another client deletes it, like Curator's PersistentNode. If the znode still belongs
// to a session that the [Connector] has abandoned, it is moved to the new session
// atomically, so readers never find it missing. An EphemeralNode is safe for concurrent
// use.
type EphemeralNode struct {
	task    task
	updates chan *nodeUpdate
	closed  atomic.Bool
	retired *retirement

	// Owned by the task, and after it by Close.
	b       base // with the last client that may have created the znode
	data    []byte
	pending *nodeUpdate // not written yet, or nil

	// The sessions that may own the znode; retired counts the node in each. Owned by the task,
	// and emptied when the task has ended.
	sessions []*zk.Client
}

type nodeUpdate struct {
	data []byte
	size sizeCheck
	done chan error
}

func newNodeUpdate(data []byte) *nodeUpdate {
	return &nodeUpdate{append([]byte{}, data...), sizeCheck{size: len(data)}, make(chan error, 1)}
}

// errOccupied means that the znode will be free when another session ends.
var errOccupied = fmt.Errorf("recipes: another session owns the znode: %w", zk.ErrNodeExists)

// KeepEphemeral creates an ephemeral znode at path, and recreates it as needed until
// [EphemeralNode.Close] is called. If another session owns the znode, for example that of
// a crashed process, KeepEphemeral blocks until the znode is deleted or ctx is done. It
// returns [zk.ErrNodeExists] if path is a persistent znode. After it returns, ctx has no
// effect.
//
// Do not use the znode as a lock. If two processes use the same path, a rare race lets
// one that is recovering from an outage take the znode from the other, which then waits
// for it to be deleted.
func KeepEphemeral(ctx context.Context, conn *Connector, path string, data []byte, opts ...Option) (*EphemeralNode, error) {
	return keepEphemeral(ctx, conn, newBase(nil, path, opts), data)
}

func keepEphemeral(ctx context.Context, conn *Connector, b base, data []byte) (*EphemeralNode, error) {
	n := &EphemeralNode{b: b, updates: make(chan *nodeUpdate), retired: conn.retired, pending: newNodeUpdate(data)}
	if err := n.task.start(ctx, conn, n.keep); err != nil {
		n.leaveAllBut(nil)
		cleanUp(func(ctx context.Context) { n.remove(ctx) })
		return nil, err
	}
	go func() {
		<-n.task.done
		n.leaveAllBut(nil)
	}()
	return n, nil
}

// Set replaces the znode's data, and blocks until it is written. The new data is also
// used whenever the znode is recreated. If ctx is done first, Set returns the context's
// error, but the change may still take effect. After Close, Set returns [zk.ErrClosed].
func (n *EphemeralNode) Set(ctx context.Context, data []byte) error {
	u := newNodeUpdate(data)
	for updates := n.updates; ; updates = nil {
		select {
		case updates <- u:
		case err := <-u.done:
			return err
		case <-n.task.done:
			return zk.ErrClosed
		case <-ctx.Done():
			return errors.Join(ctx.Err(), n.Err())
		}
	}
}

// Err returns nil while the znode is being maintained. Otherwise it returns an error that
// explains why the znode may be missing.
func (n *EphemeralNode) Err() error { return n.task.lastErr() }

// Done returns a channel that is closed when the EphemeralNode has stopped.
func (n *EphemeralNode) Done() <-chan struct{} { return n.task.done }

// Close stops maintaining the znode and deletes it. If ctx is done first, Close returns
// the context's error and the deletion continues in the background.
func (n *EphemeralNode) Close(ctx context.Context) error {
	if n.closed.Swap(true) {
		return nil
	}
	n.task.stop()
	return complete(ctx, n.remove)
}

func (n *EphemeralNode) remove(ctx context.Context) error {
	if n.b.c == nil {
		return nil
	}
	if _, err := n.b.removeOwn(ctx, n.b.path, n.owns); !sessionOver(err) {
		return ignore(err, zk.ErrNoNode)
	}
	return nil // the znode ends with its session
}

func (n *EphemeralNode) owns(_ []byte, stat zk.Stat) bool {
	return int64(stat.EphemeralOwner) == int64(n.b.c.SessionID())
}

// keep restores the znode after each event, until the connection breaks.
func (n *EphemeralNode) keep(ctx context.Context, c *zk.Client) error {
	w, err := c.AddWatch(ctx, n.b.path, zk.Persistent)
	if err != nil {
		return err
	}
	defer w.Close()
	n.enter(c)
	for {
		err := n.restore(ctx)
		if !recoverable(err) {
			n.leaveAllBut(c)
		}
		if err != nil && err != errOccupied {
			return err
		}
		n.task.report(err)
		updates := n.updates
		if n.pending != nil {
			updates = nil
		}
		select {
		case n.pending = <-updates:
		case ev := <-w.Events():
			if err := gap(ev); err != nil {
				return err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// restore creates the znode if it is missing, and writes a pending update. It drops
// an update that the server refuses, so that the znode keeps its earlier data.
func (n *EphemeralNode) restore(ctx context.Context) error {
	u := n.pending
	if u == nil {
		return n.write(ctx, n.data)
	}
	err := u.size.check(n.write(ctx, u.data))
	if recoverable(err) || sessionOver(err) || err == errOccupied || ctx.Err() != nil {
		return err
	}
	if err == nil {
		n.data = u.data
	}
	n.pending = nil
	u.done <- err
	return err
}

func (n *EphemeralNode) write(ctx context.Context, data []byte) error {
	for {
		stat, exists, err := n.b.c.Exists(ctx, n.b.path)
		switch {
		case err != nil:
			return err
		case !exists:
			if _, err := n.b.create(ctx, n.b.path, data, zk.Ephemeral); !errors.Is(err, zk.ErrNodeExists) {
				return err
			}
		case stat.EphemeralOwner == 0:
			return fmt.Errorf("recipes: %s is not ephemeral: %w", n.b.path, zk.ErrNodeExists)
		case n.ownedEarlier(stat):
			if err := n.move(ctx, data); err != errChanged {
				return err
			}
		case !n.owns(nil, stat):
			return errOccupied
		case n.pending == nil:
			return nil
		default:
			if _, err := n.b.c.Set(ctx, n.b.path, data, zk.AnyVersion); !errors.Is(err, zk.ErrNoNode) {
				return err
			}
		}
	}
}

// errChanged means that a znode was changed or deleted between a read and a write.
var errChanged = errors.New("recipes: the znode has changed")

// move replaces the znode of an earlier session in one transaction.
//
// A transaction can check a znode's version, but not its owner. If the earlier session expires and a rival
// creates the znode between the read and the transaction, the rival's znode is replaced; see [KeepEphemeral].
func (n *EphemeralNode) move(ctx context.Context, data []byte) error {
	// A server that lags may show a znode whose name another process has taken since.
	if err := n.b.c.Sync(ctx, n.b.path); err != nil {
		return err
	}
	stat, _, err := n.b.c.Exists(ctx, n.b.path)
	if err != nil {
		return err
	}
	if !n.ownedEarlier(stat) {
		return errChanged
	}
	results, err := n.b.c.Multi(ctx, zk.DeleteOp(n.b.path, stat.Version), zk.CreateOp(n.b.path, data, n.b.acl, zk.Ephemeral))
	switch {
	case errors.Is(err, zk.ErrNoNode), errors.Is(err, zk.ErrBadVersion):
		return errChanged
	case len(results) > 0 && forbidden(err): // the end of the earlier session needs no permission
		return errOccupied
	}
	return err
}

// ownedEarlier reports whether the znode belongs to one of the node's earlier sessions.
func (n *EphemeralNode) ownedEarlier(stat zk.Stat) bool {
	return slices.ContainsFunc(n.sessions, func(c *zk.Client) bool {
		return c != n.b.c && int64(c.SessionID()) == int64(stat.EphemeralOwner)
	})
}

// enter makes c the node's client. The Connector will not end that session before the node has left it.
func (n *EphemeralNode) enter(c *zk.Client) {
	n.b.c = c
	if !slices.Contains(n.sessions, c) {
		n.sessions = append(n.sessions, c)
		n.retired.countNode(c, +1)
	}
}

// leaveAllBut lets the Connector end the node's other sessions.
func (n *EphemeralNode) leaveAllBut(kept *zk.Client) {
	for _, c := range n.sessions {
		if c != kept {
			n.retired.countNode(c, -1)
		}
	}
	n.sessions = slices.DeleteFunc(n.sessions, func(c *zk.Client) bool { return c != kept })
}
