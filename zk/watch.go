// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"iter"
	"maps"
	"strings"

	"paddock/jute"
	"paddock/proto"
)

// EventType is what happened to a watched znode.
type EventType = proto.EventType

// Event types.
const (
	EventSession                = proto.EventNone // the session's state changed: see Event.State
	EventCreated                = proto.EventCreated
	EventDeleted                = proto.EventDeleted
	EventDataChanged            = proto.EventDataChanged
	EventChildrenChanged        = proto.EventChildrenChanged
	EventDataWatchRemoved       = proto.EventDataWatchRemoved
	EventChildWatchRemoved      = proto.EventChildWatchRemoved
	EventPersistentWatchRemoved = proto.EventPersistentWatchRemoved
)

// An Event is a notification from a watch.
type Event struct {
	Type EventType
	// State is the session's new state for an EventSession, and otherwise Connected.
	State State
	// Path is relative to the chroot; "" for an EventSession.
	Path string
	// Zxid is the transaction that changed the znode. It is -1 if the change was
	// detected after a reconnect, the client generated the event, or the server is
	// older than 3.9.
	Zxid proto.Zxid
	// Err is the reason that the session ended, if State is final.
	Err error
}

// WatchKind names kinds of watches for RemoveWatches and CheckWatches.
type WatchKind int32

// The kinds of watches.
const (
	WatchChildren            = WatchKind(proto.WatcherChildren)            // set by ChildrenWatch
	WatchData                = WatchKind(proto.WatcherData)                // set by GetWatch and ExistsWatch
	WatchAny                 = WatchKind(proto.WatcherAny)                 // all kinds
	WatchPersistent          = WatchKind(proto.WatcherPersistent)          // set by AddWatch with Persistent
	WatchPersistentRecursive = WatchKind(proto.WatcherPersistentRecursive) // set by AddWatch with Recursive
)

// watches maps server paths to the receivers of their events. Client.mu guards
// it.
type watches struct {
	data       map[string][]chan Event // znodes that existed
	exist      map[string][]chan Event // znodes that were missing
	child      map[string][]chan Event
	persistent map[string][]*Watcher
	recursive  map[string][]*Watcher
	rel        func(string) string
}

func newWatches() watches {
	return watches{
		data: map[string][]chan Event{}, exist: map[string][]chan Event{}, child: map[string][]chan Event{},
		persistent: map[string][]*Watcher{}, recursive: map[string][]*Watcher{},
	}
}

// fireOnce sends ev to the one-shot watches on path and removes them.
func fireOnce(table map[string][]chan Event, path string, ev Event) {
	for _, ch := range table[path] {
		ch <- ev
		close(ch)
	}
	delete(table, path)
}

// fire delivers an event from the server to the matching watches
// (docs/protocol/libraries.md#watchers), and returns it.
func (w *watches) fire(e *proto.WatcherEvent, zxid proto.Zxid) Event {
	ev := Event{Type: e.Type, State: Connected, Path: w.rel(e.Path), Zxid: zxid}
	switch e.Type {
	case EventCreated, EventDataChanged:
		fireOnce(w.data, e.Path, ev)
		fireOnce(w.exist, e.Path, ev)
	case EventChildrenChanged:
		fireOnce(w.child, e.Path, ev)
	case EventDeleted:
		fireOnce(w.data, e.Path, ev)
		fireOnce(w.exist, e.Path, ev)
		fireOnce(w.child, e.Path, ev)
	}
	for _, p := range w.persistent[e.Path] {
		p.events.put(ev)
	}
	// Recursive watches never receive child events, which other watches cause.
	if e.Type == EventChildrenChanged || len(w.recursive) == 0 {
		return ev
	}
	for path := e.Path; ; path = parent(path) {
		for _, p := range w.recursive[path] {
			p.events.put(ev)
		}
		if len(path) <= 1 {
			return ev
		}
	}
}

func parent(path string) string {
	if i := strings.LastIndexByte(path, '/'); i > 0 {
		return path[:i]
	}
	return "/"
}

// stateChanged sends the session's new state to the Watchers. One-shot watches
// receive only a final state, since the client restores them until then.
func (w *watches) stateChanged(s State, why error) {
	ev := Event{Type: EventSession, State: s, Zxid: -1}
	if s.Final() {
		ev.Err = why
		for _, table := range []map[string][]chan Event{w.data, w.exist, w.child} {
			for path := range table {
				fireOnce(table, path, ev)
			}
		}
	}
	for _, table := range []map[string][]*Watcher{w.persistent, w.recursive} {
		for _, list := range table {
			for _, p := range list {
				p.events.put(ev)
				if s.Final() {
					p.events.end()
				}
			}
		}
		if s.Final() {
			clear(table)
		}
	}
}

// remove removes the watches of the given kind from path and sends each an event.
func (w *watches) remove(path string, kind WatchKind) {
	gone := func(t EventType) Event {
		return Event{Type: t, State: Connected, Path: w.rel(path), Zxid: -1}
	}
	if kind == WatchData || kind == WatchAny {
		fireOnce(w.data, path, gone(EventDataWatchRemoved))
		fireOnce(w.exist, path, gone(EventDataWatchRemoved))
	}
	if kind == WatchChildren || kind == WatchAny {
		fireOnce(w.child, path, gone(EventChildWatchRemoved))
	}
	end := func(table map[string][]*Watcher) {
		for _, p := range table[path] {
			p.events.put(gone(EventPersistentWatchRemoved))
			p.events.end()
		}
		delete(table, path)
	}
	if kind == WatchPersistent || kind == WatchAny {
		end(w.persistent)
	}
	if kind == WatchPersistentRecursive || kind == WatchAny {
		end(w.recursive)
	}
}

// setWatchesBatch bounds the path text of one setWatches request, in bytes.
const setWatchesBatch = 128 << 10

// batches returns the requests that restore all watches on a new connection. The
// server sends events for the changes after the zxid seen.
func (w *watches) batches(seen proto.Zxid) []*proto.SetWatches {
	var all []*proto.SetWatches
	var cur *proto.SetWatches
	size := 0
	for kind, paths := range []iter.Seq[string]{maps.Keys(w.data), maps.Keys(w.exist), maps.Keys(w.child), maps.Keys(w.persistent), maps.Keys(w.recursive)} {
		for path := range paths {
			if cur == nil || size+len(path) > setWatchesBatch && size > 0 {
				// The server refuses null lists, so use empty ones.
				cur = &proto.SetWatches{
					RelativeZxid: int64(seen),
					Data:         []string{}, Exist: []string{}, Child: []string{}, Persistent: []string{}, Recursive: []string{},
				}
				all, size = append(all, cur), 0
			}
			list := [...]*[]string{&cur.Data, &cur.Exist, &cur.Child, &cur.Persistent, &cur.Recursive}[kind]
			*list, size = append(*list, path), size+len(path)
		}
	}
	for _, r := range all {
		r.WithPersistent = len(r.Persistent)+len(r.Recursive) > 0
	}
	return all
}

// setWatchesRequest uses the older opcode if it can, to support old servers.
func (c *Client) setWatchesRequest(rec *proto.SetWatches) *request {
	op := proto.OpSetWatches
	if rec.WithPersistent {
		op = proto.OpSetWatches2
	}
	r := newRequest(op, jute.Record(rec))
	r.arm = func(code proto.Code) error {
		if code != proto.OK {
			return &errProtocol{op.String() + ": " + code.Error()} // reconnect rather than lose the watches
		}
		c.unset--
		return nil
	}
	return r
}
