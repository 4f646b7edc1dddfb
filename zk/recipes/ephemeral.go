// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"paddock/zk"
)

// An EphemeralNode is an ephemeral znode that is created again after its session
// expires or another client deletes it, like Curator's PersistentNode. It is safe
// for concurrent use.
type EphemeralNode struct {
	task    task
	updates chan *nodeUpdate
	closed  atomic.Bool

	// Owned by the task, and after it by Close.
	b       base // with the last client that may have created the znode
	data    []byte
	pending *nodeUpdate // not written yet, or nil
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

// KeepEphemeral creates the znode at path, and keeps it until Close. If another
// session owns the znode, as after the crash of an earlier process, it waits for
// the znode to be deleted. After it returns, ctx has no effect.
func KeepEphemeral(ctx context.Context, conn *Connector, path string, data []byte, opts ...Option) (*EphemeralNode, error) {
	return keepEphemeral(ctx, conn, newBase(nil, path, opts), data)
}

func keepEphemeral(ctx context.Context, conn *Connector, b base, data []byte) (*EphemeralNode, error) {
	n := &EphemeralNode{b: b, updates: make(chan *nodeUpdate), pending: newNodeUpdate(data)}
	if err := n.task.start(ctx, conn, n.keep); err != nil {
		cleanUp(func(ctx context.Context) { n.remove(ctx) })
		return nil, err
	}
	return n, nil
}

// Set replaces the data, now and in later sessions. If ctx ends first, the change
// may still take effect.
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

// Err returns why the znode may be missing, or nil.
func (n *EphemeralNode) Err() error { return n.task.lastErr() }

// Done is like [Cache.Done].
func (n *EphemeralNode) Done() <-chan struct{} { return n.task.done }

// Close deletes the znode. If ctx ends first, that continues in the background.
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
	n.b.c = c
	for {
		err := n.restore(ctx)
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
