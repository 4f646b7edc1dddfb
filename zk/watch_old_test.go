// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"testing"
	"testing/synctest"

	"paddock/proto"
)

// beginWatch lets AddWatch on /a send its request, and returns the function that answers it.
func beginWatch(t *testing.T, c *Client, fc *fakeConn, mode Mode) (answer func() *Watcher) {
	var w *Watcher
	got := later(func() (err error) { w, err = c.AddWatch(t.Context(), "/a", mode); return })
	xid := fc.request(proto.OpAddWatch, nil)
	return func() *Watcher {
		fc.reply(xid, 1, 0, &proto.Number{})
		wantErr(t, "AddWatch", <-got, nil)
		return w
	}
}

func watchChildren(t *testing.T, c *Client, fc *fakeConn) <-chan Event {
	f := c.Async(t.Context(), ChildrenOp("/a").Watch())
	fc.reply(fc.request(proto.OpGetChildren, nil), 1, 0, &proto.Names{})
	r, err := f.Wait()
	wantErr(t, "the list", err, nil)
	return r.Events
}

func wantNext(t *testing.T, events <-chan Event, want EventType) {
	t.Helper()
	synctest.Wait()
	select {
	case ev := <-events:
		if ev.Type != want {
			t.Errorf("the event is %v, want %v", ev.Type, want)
		}
	default:
		t.Errorf("no event, want %v", want)
	}
}

// The fake answers as Apache 3.8 does. TestOlderApache runs the real servers.
func TestOneKindOfWatch(t *testing.T) {
	bubble(t, "a newer server is asked once", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		beginWatch(t, c, fc, Recursive)()
		watchChildren(t, c, fc)
		fc.reply(fc.request(proto.OpCheckWatches, nil), 1, 0, nil)
		watchChildren(t, c, fc)
		fc.request(proto.OpPing, nil)
	})
	bubble(t, "a one-shot watch replaces a Watcher's", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		w := beginWatch(t, c, fc, Recursive)()
		children := watchChildren(t, c, fc)
		fc.reply(fc.request(proto.OpCheckWatches, nil), 1, ErrMarshalling, nil)
		fc.reply(fc.request(proto.OpSetWatches2, nil), 1, 0, nil)
		wantNext(t, w.Events(), EventSession)
		fc.event(EventCreated, "/a/b", -1)
		wantNext(t, children, EventChildrenChanged)
	})
	bubble(t, "a Watcher arrives during a removal", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		watchChildren(t, c, fc)
		beginWatch(t, c, fc, Persistent)().Close()
		fc.reply(fc.request(proto.OpRemoveWatches, nil), 1, ErrMarshalling, nil)
		removal := fc.request(proto.OpRemoveWatches, nil)
		answer := beginWatch(t, c, fc, Recursive)
		fc.reply(removal, 1, 0, nil)
		oneShots := fc.request(proto.OpSetWatches, nil) // this replaces the new watch
		w := answer()
		fc.reply(oneShots, 1, 0, nil)
		fc.reply(fc.request(proto.OpSetWatches2, nil), 1, 0, nil)
		wantNext(t, w.Events(), EventSession)
		fc.request(proto.OpPing, nil)
	})
}
