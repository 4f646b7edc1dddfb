// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"paddock/proto"
)

// Apache's servers from 3.6 to 3.8 keep one kind of watch for each path and connection, so a
// new watch replaces a Watcher's. They also cannot remove a persistent watch by its kind, which
// is how the client recognizes them. The functions here make up for both. The caller of each
// must hold Client.mu.

// watchKinds is what the client knows about the watches of its server.
type watchKinds int

const (
	kindsUnknown watchKinds = iota
	manyKinds
	oneKind
)

// askKinds sends op, which checks or removes a watch by its kind, and calls ifOld if the server
// cannot do that. It sends nothing to a server that is known to be old.
func (c *Client) askKinds(op proto.OpCode, key watchKey, send func(*request), ifOld func()) {
	if c.kinds == oneKind {
		ifOld()
		return
	}
	r := newRequest(op, &proto.PathType{Path: key.path, Type: int32(key.mode.kind())})
	r.arm = func(code proto.Code) error {
		switch code {
		case proto.OK, ErrNoWatcher:
			c.kinds = manyKinds
		case ErrMarshalling:
			c.kinds = oneKind
			ifOld()
		}
		return nil
	}
	send(r)
}

// mendWatchers follows a request that may have replaced the watch of the Watchers with these
// modes. On an old server it sets the watch again.
func (c *Client) mendWatchers(path string, modes ...Mode) {
	for _, mode := range modes {
		if key := (watchKey{path, mode}); c.kinds != manyKinds && c.state.connected() && c.needs(key) {
			c.askKinds(proto.OpCheckWatches, key, c.sendFirst, func() { c.rewatch(path, c.lastZxid, c.reportGap(path, mode)) })
		}
	}
}

// reportGap returns a function that tells Watchers that they may have missed changes.
func (c *Client) reportGap(path string, modes ...Mode) func() {
	return func() {
		for _, mode := range modes {
			for _, w := range c.watches.table(mode)[path] {
				w.events.put(Event{Type: EventSession, State: c.state, Zxid: -1})
			}
		}
	}
}

// unwatchOld removes a watch from an old server. The client has the events up to the zxid seen.
func (c *Client) unwatchOld(key watchKey, seen proto.Zxid) {
	path, w := key.path, &c.watches
	switch {
	case c.needs(watchKey{path, Recursive}): // it replaces the other kind
	case c.needs(watchKey{path, Persistent}):
		c.rewatch(path, seen, func() { // the recursive watch has hidden changes of the children
			for _, p := range w.persistent[path] {
				p.events.put(Event{Type: EventChildrenChanged, State: Connected, Path: c.rel(path), Zxid: -1})
			}
		})
	default:
		r := newRequest(proto.OpRemoveWatches, &proto.PathType{Path: path, Type: int32(WatchAny)})
		r.arm = func(proto.Code) error {
			c.rewatch(path, seen, c.reportGap(path, Persistent, Recursive))
			return nil
		}
		c.sendFirst(r)
	}
}

// rewatch sets the watches on path as after a reconnect, and then calls done. The recursive
// watch comes last, and so stays. It serves the others too: see childChanged.
func (c *Client) rewatch(path string, seen proto.Zxid, done func()) {
	w := &c.watches
	own := watches{data: only(w.data, path), exist: only(w.exist, path), child: only(w.child, path),
		persistent: only(w.persistent, path), recursive: only(w.recursive, path)}
	for _, rec := range own.batches(seen) {
		r := c.setWatchesRequest(rec)
		arm := r.arm
		r.arm = func(code proto.Code) error {
			done()
			for _, mode := range []Mode{Persistent, Recursive} {
				if len(w.table(mode)[path]) > 0 && own.table(mode) == nil && own.recursive == nil { // r has replaced what was added meanwhile
					c.mendWatchers(path, mode)
				}
			}
			return arm(code)
		}
		c.unset++
		c.sendFirst(r)
	}
}

func only[T any](table map[string][]T, path string) map[string][]T {
	if len(table[path]) == 0 {
		return nil
	}
	return map[string][]T{path: table[path]}
}

// childChanged derives the event of the parent from that of a child, if an old server omits it
// because the parent has a recursive watch. The events of such a server have no zxid.
func (w *watches) childChanged(e *proto.WatcherEvent, zxid proto.Zxid) {
	if zxid < 0 && (e.Type == EventCreated || e.Type == EventDeleted) && len(w.recursive[parent(e.Path)]) > 0 {
		w.fire(&proto.WatcherEvent{Type: EventChildrenChanged, Path: parent(e.Path)}, zxid)
	}
}
