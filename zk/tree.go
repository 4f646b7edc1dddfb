// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"errors"
	"slices"

	"paddock/proto"
)

// CreateWithParents applies create, which is the result of [CreateOp] or of another
// function that makes a create. It first creates the parents that are missing, but not the
// chroot. They are persistent and empty, and have parentACL.
//
// The steps are not atomic, so a call that fails may leave parents behind. It deletes
// one whose ACL has refused the next step, since that would refuse a second call too.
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

// DeleteAll deletes a znode and all its descendants, also those that appear meanwhile. It is
// no error if the znode is missing. It refuses "/" and the server's own "/zookeeper".
//
// The steps are not atomic. DeleteAll stops at the first error, and can be called again.
// It deletes nothing if it lacks the permission to delete path itself.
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
		deletes := make([]*Future[OpResult], len(window))
		for i, path := range window {
			deletes[i] = c.Async(ctx, DeleteOp(path, AnyVersion))
		}
		for i, path := range window {
			_, err := deletes[i].Wait()
			for errors.Is(err, ErrNotEmpty) {
				if err = c.deleteChildren(ctx, path); err == nil {
					err = c.Delete(ctx, path, AnyVersion)
				}
			}
			if err != nil && !errors.Is(err, ErrNoNode) {
				return err
			}
		}
	}
	return nil
}

func (c *Client) deleteChildren(ctx context.Context, dir string) error {
	paths, err := c.Children(ctx, dir)
	if err != nil {
		return err
	}
	for i, name := range paths {
		paths[i] = dir + "/" + name
	}
	return c.deleteAll(ctx, paths)
}
