// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"slices"

	"paddock/proto"
)

// ForgetWatches is like [Client.RemoveWatches], but removes the watches from the client only
// and needs no connection. The client does not restore them on its next connection.
func (c *Client) ForgetWatches(path string, kind WatchKind) error {
	abs, err := c.abs(proto.OpRemoveWatches, path)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	w := &c.watches
	count := func() int { return len(w.data) + len(w.exist) + len(w.child) + len(w.persistent) + len(w.recursive) }
	before := count()
	if w.remove(abs, kind); count() == before {
		return fail(proto.OpRemoveWatches, path, ErrNoWatcher)
	}
	return nil
}

// CancelWatch frees a one-shot watch that the caller no longer needs. Pass the watched
// path and the channel returned by a call such as [Client.GetWatch]. Unless the watch has
// already fired, the channel receives no event and is never closed. Other watches on path
// are not affected.
//
// CancelWatch does not contact the server, which keeps a single watch entry for the path
// until the next change or reconnect.
func (c *Client) CancelWatch(path string, watch <-chan Event) {
	abs, err := c.abs(proto.OpRemoveWatches, path)
	if err != nil {
		return // an invalid path has no watch
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, table := range []map[string][]chan Event{c.watches.data, c.watches.exist, c.watches.child} {
		if rest := slices.DeleteFunc(table[abs], func(ch chan Event) bool { return ch == watch }); len(rest) > 0 {
			table[abs] = rest
		} else {
			delete(table, abs)
		}
	}
}
