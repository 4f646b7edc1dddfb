// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"paddock/internal/reply"
	"paddock/internal/watch"
	"paddock/proto"
)

// notifier turns the changes of the tree into watch events. The tree calls it under the
// write lock, so an event is queued before any reply that shows its change.
type notifier struct {
	srv   *shared
	visit func(watch.Watcher, proto.EventType, string) // notify, bound once
	dirty []*Client                                    // have something to flush

	zxid           proto.Zxid // of the change
	acl, parentACL []proto.ACL

	// The last event, encoded once for all its watchers.
	frame []byte
	event proto.EventType
	path  string
}

func (n *notifier) Created(path string, list, parent []proto.ACL) {
	n.acl, n.parentACL, n.frame = list, parent, n.frame[:0]
	n.srv.reads.Watches.Created(path, n.visit)
}

func (n *notifier) Deleted(path string, list, parent []proto.ACL) {
	n.acl, n.parentACL, n.frame = list, parent, n.frame[:0]
	n.srv.reads.Watches.Deleted(path, n.visit)
}

func (n *notifier) DataChanged(path string, list []proto.ACL) {
	n.acl, n.frame = list, n.frame[:0]
	n.srv.reads.Watches.DataChanged(path, n.visit)
}

// notify queues an event for a client that may read its znode.
func (n *notifier) notify(w watch.Watcher, e proto.EventType, path string) {
	c, list := w.(*Client), n.acl
	if e == proto.EventChildrenChanged {
		list = n.parentACL
	}
	if !n.srv.opt.ACL.Allowed(list, proto.PermRead, c.IDs()) {
		return
	}
	if len(n.frame) == 0 || n.event != e || n.path != path {
		n.frame, n.event, n.path = reply.AppendEvent(n.frame[:0], e, n.zxid, path), e, path
	}
	n.srv.counts.Events.Add(1)
	c.out.AddFrames(n.frame, nil)
	n.flushLater(c)
}

func (n *notifier) flushLater(c *Client) {
	if !c.dirty {
		c.dirty, n.dirty = true, append(n.dirty, c)
	}
}

// flush writes to all clients that got an event or a reply. The tree is unlocked.
func (n *notifier) flush() {
	for i, c := range n.dirty {
		c.dirty, n.dirty[i] = false, nil
		c.link.Flush()
	}
	n.dirty = n.dirty[:0]
}
