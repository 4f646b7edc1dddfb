// SPDX-License-Identifier: Apache-2.0

package zk

import "paddock/proto"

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
