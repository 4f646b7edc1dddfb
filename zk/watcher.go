// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"errors"
	"slices"

	"paddock/proto"
)

// Mode selects the events that a [Watcher] receives.
type Mode int32

const (
	// Persistent reports when the znode is created, set or deleted, and when its list
	// of children changes.
	Persistent = Mode(proto.AddWatchPersistent)
	// Recursive reports when the znode or any descendant is created, set or deleted.
	Recursive = Mode(proto.AddWatchPersistentRecursive)
)

// A Watcher is a watch that lasts until it is closed or removed.
//
// It also receives an [EventSession] when the client disconnects and when it reconnects.
// Changes between the two are not reported, so a caller that caches znodes must read them
// again. With Apache ZooKeeper before 3.9, a Watcher also receives an EventSession, and
// may have missed changes, after the client sets another kind of watch on the same path.
type Watcher struct {
	c      *Client
	path   string // on the server
	mode   Mode
	events *queue[Event]
}

// watchKey identifies a watch on the server. Several Watchers may share one.
type watchKey struct {
	path string
	mode Mode
}

func (m Mode) kind() WatchKind {
	if m == Recursive {
		return WatchPersistentRecursive
	}
	return WatchPersistent
}

func (w *watches) table(m Mode) map[string][]*Watcher {
	if m == Recursive {
		return w.recursive
	}
	return w.persistent
}

// AddWatch sets a persistent watch, and blocks until the server confirms it.
// The znode need not exist. After AddWatch returns, ctx has no effect; call
// [Watcher.Close] to remove the watch.
func (c *Client) AddWatch(ctx context.Context, path string, mode Mode) (*Watcher, error) {
	abs, err := c.abs(proto.OpAddWatch, path)
	if err != nil {
		return nil, err
	}
	w := &Watcher{c: c, path: abs, mode: mode, events: newQueue[Event]()}
	key, answered := watchKey{abs, mode}, false
	c.mu.Lock()
	c.adding[key]++
	c.mu.Unlock()
	err = c.call(ctx, proto.OpAddWatch, path, &proto.PathType{Path: abs, Type: int32(mode)}, nil, func(code proto.Code) error {
		answered = true
		if code == proto.OK || code == proto.ErrNoNode {
			table := c.watches.table(mode)
			table[abs] = append(table[abs], w)
		}
		return nil
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.adding[key]--; c.adding[key] == 0 {
		delete(c.adding, key)
	}
	if !answered { // the server may have set the watch anyway
		c.unwatch(key)
	}
	if mode == Persistent {
		c.mendWatchers(abs, Recursive)
	}
	if err != nil && !errors.Is(err, ErrNoNode) {
		return nil, err
	}
	return w, nil
}

// Events returns the channel of events. It is closed by [Watcher.Close], or after
// an event that reports the removal of the watch or the end of the session.
func (w *Watcher) Events() <-chan Event { return w.events.ch }

// Path returns the watched path, relative to the chroot.
func (w *Watcher) Path() string { return w.c.rel(w.path) }

// Close stops the Watcher and discards its backlog of events. It removes the
// watch from the server unless another Watcher shares it.
func (w *Watcher) Close() {
	c := w.c
	c.mu.Lock()
	defer c.mu.Unlock()
	table := c.watches.table(w.mode)
	if i := slices.Index(table[w.path], w); i >= 0 {
		if table[w.path] = slices.Delete(table[w.path], i, i+1); len(table[w.path]) == 0 {
			delete(table, w.path)
			c.unwatch(watchKey{w.path, w.mode})
		}
	}
	w.events.drop()
}

// unwatch removes a watch from the server if no Watcher needs it. The caller must
// hold c.mu.
func (c *Client) unwatch(key watchKey) {
	// A new connection will not have the watch anyway.
	if c.needs(key) || !c.state.connected() || c.closing {
		return
	}
	seen := c.watchZxid
	c.askKinds(proto.OpRemoveWatches, key, c.enqueue, func() { c.unwatchOld(key, seen) })
}

// needs reports whether a Watcher has this watch, or is about to. The caller must hold c.mu.
func (c *Client) needs(key watchKey) bool {
	return len(c.watches.table(key.mode)[key.path]) > 0 || c.adding[key] > 0
}
