// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"

	"paddock/zk"
)

// An identity tells a znode from a later one at the same path, whose versions start again.
// A transaction cannot check it, so a write must directly follow the check.
// The zero value needs no check.
type identity struct {
	path  string
	czxid zk.Zxid
}

// verify fails with zk.ErrNoNode if the znode has been deleted, even if another has taken its place.
func (id identity) verify(ctx context.Context, c *zk.Client) error {
	if id.path == "" {
		return nil
	}
	err := c.Sync(ctx, id.path)
	if err != nil {
		return err
	}
	return id.startCheck(ctx, c)()
}

// startCheck is like verify for a caller that has just synced. It shares a round trip with the caller's next request.
func (id identity) startCheck(ctx context.Context, c *zk.Client) (wait func() error) {
	if id.path == "" {
		return func() error { return nil }
	}
	read := c.Async(ctx, zk.ExistsOp(id.path))
	return func() error {
		r, err := read.Wait()
		if err == nil && (!r.Exists || r.Stat.Czxid != id.czxid) {
			return zk.ErrNoNode
		}
		return err
	}
}
