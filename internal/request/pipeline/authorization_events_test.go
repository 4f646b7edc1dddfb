// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"encoding/binary"
	"slices"
	"testing"

	"paddock/jute"
	"paddock/proto"
)

// An event needs READ on the znode that it names, at the time of the change (docs/protocol/watches.md#permissions).
func TestWatchEventsNeedRead(t *testing.T) {
	once := func(op proto.OpCode, path string) step { return step{op, get(path, true).rec} }
	persistent := func(path string) step {
		return step{proto.OpAddWatch, &proto.PathType{Path: path, Type: proto.AddWatchPersistent}}
	}
	recursive := step{proto.OpAddWatch, &proto.PathType{Path: "/", Type: proto.AddWatchPersistentRecursive}}
	for name, tc := range map[string]struct {
		watch step
		event watchEvent
	}{
		"exists, created":      {once(proto.OpExists, "/new"), newCreated},
		"exists, changed":      {once(proto.OpExists, "/a"), aChanged},
		"data, changed":        {once(proto.OpGetData, "/a"), aChanged},
		"data, deleted":        {once(proto.OpGetData, "/a"), aDeleted},
		"children, added":      {once(proto.OpGetChildren, "/b"), childAdded},
		"children, removed":    {once(proto.OpGetChildren, "/b"), childRemoved},
		"children, deleted":    {once(proto.OpGetChildren, "/a"), aDeleted},
		"persistent, created":  {persistent("/new"), newCreated},
		"persistent, changed":  {persistent("/a"), aChanged},
		"persistent, deleted":  {persistent("/a"), aDeleted},
		"persistent, children": {persistent("/b"), childAdded},
		"recursive, created":   {recursive, newCreated},
		"recursive, changed":   {recursive, aChanged},
		"recursive, deleted":   {recursive, aDeleted},
	} {
		t.Run(name, func(t *testing.T) {
			tc.event.verify(t, func(user *peer, change func()) {
				user.ask(tc.watch.op, tc.watch.rec)
				change()
			})
		})
	}
}

// Unlike Apache, paddock also filters the events that a client missed while it was disconnected
// (docs/protocol/watches.md#restoring-watches).
func TestMissedEventsNeedRead(t *testing.T) {
	none := []string{}
	for name, tc := range map[string]struct {
		data, exist, child []string
		event              watchEvent
	}{
		"data":  {[]string{"/a"}, none, none, aChanged},
		"exist": {none, []string{"/new"}, none, newCreated},
		"child": {none, none, []string{"/b"}, childAdded},
	} {
		for _, op := range []proto.OpCode{proto.OpSetWatches, proto.OpSetWatches2} {
			t.Run(op.String()+" "+name, func(t *testing.T) {
				tc.event.verify(t, func(user *peer, change func()) {
					change()
					user.send(op, &proto.SetWatches{Data: tc.data, Exist: tc.exist, Child: tc.child,
						WithPersistent: op == proto.OpSetWatches2, Persistent: none, Recursive: none})
				})
			})
		}
	}
}

// A watchEvent is an event, and the write that causes it.
type watchEvent struct {
	kind  proto.EventType
	path  string
	cause step
}

var (
	newCreated   = watchEvent{proto.EventCreated, "/new", mk("/new", 0)}
	aChanged     = watchEvent{proto.EventDataChanged, "/a", set("/a", "changed", -1)}
	aDeleted     = watchEvent{proto.EventDeleted, "/a", rm("/a", -1)}
	childAdded   = watchEvent{proto.EventChildrenChanged, "/b", mk("/b/new", 0)}
	childRemoved = watchEvent{proto.EventChildrenChanged, "/b", rm("/b/child", -1)}
)

// verify runs a scenario with only READ on the event's znode, and again with every other permission. The user has
// all permissions until the scenario calls change.
func (e watchEvent) verify(t *testing.T, scenario func(user *peer, change func())) {
	for _, tc := range []struct {
		onZnode, elsewhere int32
		want               []proto.WatcherEvent
	}{
		{proto.PermRead, 0, []proto.WatcherEvent{{Type: e.kind, Path: e.path}}},
		{proto.PermAll &^ proto.PermRead, proto.PermAll, nil},
	} {
		r := newACLRig(t, aclSetup{}, grantEverywhere(proto.PermAll))
		aclOf := func(path string) []proto.ACL {
			if path == e.path {
				return userACL(tc.onZnode)
			}
			return userACL(tc.elsewhere)
		}
		scenario(r.user, func() {
			for path := range grantEverywhere(0) {
				r.setACL(path, aclOf(path))
			}
			write := e.cause
			if create, ok := write.rec.(*proto.Create); ok {
				write.rec = &proto.Create{Path: create.Path, ACL: aclOf(create.Path)}
			}
			r.super.succeed(write)
		})
		got := r.user.unreadEvents()
		if !slices.Equal(got, tc.want) {
			t.Errorf("with the permissions %05b on %s: got the events %v, want %v", tc.onZnode, e.path, got, tc.want)
		}
	}
}

// unreadEvents returns the type and the path of each event since the last call of read.
func (w *peer) unreadEvents() (events []proto.WatcherEvent) {
	w.Flush()
	for frames := w.in; len(frames) > 0; {
		var frame []byte
		frame, frames = cutFrame(frames)
		if int32(binary.BigEndian.Uint32(frame)) != proto.XidEvent {
			continue
		}
		var e proto.WatcherEvent
		err := jute.Unmarshal(frame[16:], &e)
		if err != nil {
			w.Fatal(err)
		}
		events = append(events, proto.WatcherEvent{Type: e.Type, Path: e.Path})
	}
	return events
}
