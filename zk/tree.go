// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"errors"
	"slices"

	"paddock/proto"
)

// CreateWithParents runs create, which must come from [CreateOp] or one of its variants,
// and creates any missing parents except the chroot. The parents are persistent, have no
// data and use parentACL.
//
// The steps are not atomic, so a failed call may leave parents behind. However, if a new
// parent's ACL forbids creating its child, CreateWithParents deletes that parent, so that
// it cannot block a later call, and returns [ErrNoAuth].
func (c *Client) CreateWithParents(ctx context.Context, create Op, parentACL []ACL) (OpResult, error) {
	switch create.code {
	case proto.OpCreate, proto.OpCreate2, proto.OpCreateContainer, proto.OpCreateTTL, proto.OpCreateIfNotExists:
	default:
		return OpResult{}, create.invalid(errors.New("the operation is not a create"))
	}
	dir, made := parent(create.path), false
	for {
		r, err := c.do(ctx, create)
		if made && errors.Is(err, ErrNoAuth) {
			c.Delete(ctx, dir, 0) // fails if another client has begun to use it
		}
		if !errors.Is(err, ErrNoNode) || dir == "/" {
			return r, err
		}
		_, err = c.CreateWithParents(ctx, CreateOp(dir, []byte{}, parentACL, 0), parentACL)
		if made = err == nil; !made && !errors.Is(err, ErrNodeExists) {
			return OpResult{}, err
		}
	}
}

// DeleteAll deletes a znode and all its descendants, including any created during the
// call. It returns nil if the znode does not exist, and [ErrBadArguments] for "/" and the
// server's own "/zookeeper".
//
// The deletion is not atomic. DeleteAll stops at the first error, and is safe to retry.
// It deletes nothing if the client lacks permission to delete path itself.
func (c *Client) DeleteAll(ctx context.Context, path string) error {
	if path == "/" || c.chroot+path == "/zookeeper" {
		return &Error{Op: proto.OpDelete.String(), Path: path, Code: ErrBadArguments, Cause: errors.New("this znode cannot be deleted")}
	}
	return c.deleteAll(ctx, []string{path})
}

// deleteWindow bounds the deletes that DeleteAll has in flight on one level.
const deleteWindow = 256

// deleteAll tries to delete before it lists. Most znodes are leaves, and so need neither a
// read nor the permission for one.
func (c *Client) deleteAll(ctx context.Context, paths []string) error {
	for window := range slices.Chunk(paths, deleteWindow) {
		for len(window) > 0 {
			parents, err := c.deleteLeaves(ctx, window)
			if err == nil {
				err = c.deleteChildren(ctx, parents)
			}
			if err != nil {
				return err
			}
			window = parents
		}
	}
	return nil
}

// deleteLeaves deletes the paths that have no children, and returns the others.
func (c *Client) deleteLeaves(ctx context.Context, paths []string) (parents []string, _ error) {
	deletes := make([]*Future[OpResult], len(paths))
	for i, path := range paths {
		deletes[i] = c.Async(ctx, DeleteOp(path, AnyVersion))
	}
	for i, path := range paths {
		switch _, err := deletes[i].Wait(); {
		case errors.Is(err, ErrNotEmpty):
			parents = append(parents, path)
		case err != nil && !errors.Is(err, ErrNoNode):
			return nil, err
		}
	}
	return parents, nil
}

// deleteChildren empties dirs. It lists as many at a time as have about listNames children, judging by
// the last ones, so that small directories share round trips and large ones do not fill the memory.
func (c *Client) deleteChildren(ctx context.Context, dirs []string) error {
	const listNames = 16 * deleteWindow
	for count := 16; len(dirs) > 0; {
		lists := make([]*Future[OpResult], min(count, len(dirs)))
		for i := range lists {
			lists[i] = c.Async(ctx, ChildrenOp(dirs[i]))
		}
		var paths []string
		for i, list := range lists {
			r, err := list.Wait()
			if err != nil && !errors.Is(err, ErrNoNode) {
				return err
			}
			for _, name := range r.Names {
				paths = append(paths, dirs[i]+"/"+name)
			}
		}
		dirs = dirs[len(lists):]
		count = max(1, len(lists)*listNames/max(1, len(paths)))
		if err := c.deleteAll(ctx, paths); err != nil {
			return err
		}
	}
	return nil
}
