// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"paddock/zk"
)

// makeDir creates dir and its parents, and reports whether dir was missing. The server
// deletes an empty container with its data, so only the recipe's own directories are containers.
func (b base) makeDir(ctx context.Context, dir string) (made bool, err error) {
	op := zk.CreateOp(dir, []byte{}, b.dirACL, 0)
	if b.layout == Curator && strings.HasPrefix(dir+"/", b.home+"/") {
		op = zk.CreateContainerOp(dir, []byte{}, b.dirACL)
	}
	err = b.withParents(ctx, dir, func() error {
		return Retry(ctx, func() error {
			_, err := b.c.Async(ctx, op).Wait()
			return err
		})
	})
	return err == nil, ignore(err, zk.ErrNodeExists)
}

// withParents calls create until the parent of path is not missing. It does not
// create the client's chroot. Unlike [zk.Client.CreateWithParents] it takes any
// transaction, makes containers, and continues after a lost connection.
func (b base) withParents(ctx context.Context, path string, create func() error) error {
	if path == "/" {
		return b.refuseRoot(ctx)
	}
	dir, _ := split(path)
	for made := false; ; {
		err := create()
		if made && errors.Is(err, zk.ErrNoAuth) {
			return b.unmakeDir(ctx, dir, err)
		}
		if !errors.Is(err, zk.ErrNoNode) {
			return err
		}
		if dir == "/" {
			return b.noChroot(err)
		}
		if made, err = b.makeDir(ctx, dir); err != nil {
			return err
		}
	}
}

// refuseRoot returns the error of a create of "/", without one. It would create a missing chroot.
func (b base) refuseRoot(ctx context.Context) error {
	return Retry(ctx, func() error {
		switch _, exists, err := b.c.Exists(ctx, "/"); {
		case exists, errors.Is(err, zk.ErrNoAuth):
			return &zk.Error{Op: "create", Path: "/", Code: zk.ErrNodeExists}
		case err != nil:
			return err
		}
		return b.noChroot(&zk.Error{Op: "create", Path: "/", Code: zk.ErrNoNode})
	})
}

func (b base) noChroot(err error) error {
	return fmt.Errorf("%w (the chroot %s does not exist, and recipes do not create it)", err, b.c.Chroot())
}

// unmakeDir deletes a new directory whose ACL has refused a child, since it would refuse a call
// with a better ACL too. It adds advice to the refusal.
func (b base) unmakeDir(ctx context.Context, dir string, refusal error) error {
	b.c.Delete(ctx, dir, 0)
	return fmt.Errorf("%w (the ACL for parents must let the caller create children: see recipes.WithParentACL)", refusal)
}

// create creates a znode and its parents. It does not retry: after a transient
// error the znode may exist.
func (b base) create(ctx context.Context, path string, data []byte, flags zk.CreateFlags) (created string, err error) {
	err = b.withParents(ctx, path, func() error {
		created, err = b.c.Create(ctx, path, data, b.acl, flags)
		return err
	})
	return created, err
}

// ensure creates a persistent znode and its parents, unless the znode exists.
func (b base) ensure(ctx context.Context, path string, data []byte) error {
	return Retry(ctx, func() error {
		_, err := b.create(ctx, path, data, 0)
		return ignore(err, zk.ErrNodeExists)
	})
}

// createProtected creates exactly one ephemeral znode, even if replies are lost. The
// name in prefix must be unique, so that the znode can be found. A failed call leaves
// no znode behind while the session lasts.
func (b base) createProtected(ctx context.Context, prefix string, data []byte, flags zk.CreateFlags) (path string, err error) {
	if err := ctx.Err(); err != nil {
		return "", err
	}
	unknown := false // whether an attempt may have succeeded
	size := sizeCheck{size: len(data)}
	err = Retry(ctx, func() error {
		if unknown {
			if path, err = b.find(ctx, prefix); path != "" || err != nil {
				return err
			}
		}
		path, err = b.create(ctx, prefix, data, flags)
		unknown = transient(err) || ctx.Err() != nil
		return size.check(err)
	})
	if err != nil && unknown {
		cleanUp(func(ctx context.Context) {
			if path, _ := b.find(ctx, prefix); path != "" {
				b.remove(ctx, path)
			}
		})
	}
	return path, err
}

// find returns the path of the session's ephemeral znode that begins with prefix, or
// "". It lists the parent only on a server before 3.6, since that reply may be too large.
func (b base) find(ctx context.Context, prefix string) (string, error) {
	var paths []string
	err := Retry(ctx, func() (err error) {
		// A new server may not have applied what the old one forwarded.
		if err = b.c.Sync(ctx, "/"); err == nil {
			paths, err = b.c.GetEphemerals(ctx, prefix)
		}
		return err
	})
	if errors.Is(err, zk.ErrUnimplemented) {
		return b.findByList(ctx, prefix)
	}
	if len(paths) == 0 {
		return "", err
	}
	return paths[0], nil
}

func (b base) findByList(ctx context.Context, prefix string) (string, error) {
	dir, start := split(prefix)
	var names []string
	err := Retry(ctx, func() (err error) {
		// The old server has closed the connection, so the client may have moved again.
		if err = b.c.Sync(ctx, "/"); err == nil {
			names, err = b.c.Children(ctx, dir)
		}
		return ignore(err, zk.ErrNoNode)
	})
	if i := slices.IndexFunc(names, func(name string) bool { return strings.HasPrefix(name, start) }); i >= 0 {
		return b.at(dir).child(names[i]), nil
	}
	return "", err
}

// children lists dir. A missing dir has no children.
func (b base) children(ctx context.Context, dir string) (names []string, err error) {
	err = Retry(ctx, func() error {
		names, err = b.c.Children(ctx, dir)
		return ignore(err, zk.ErrNoNode)
	})
	return names, err
}

// awaitChange waits until a znode is set or deleted. It returns ErrNoNode if the
// znode is gone.
func (b base) awaitChange(ctx context.Context, path string) error {
	return Retry(ctx, func() error {
		_, _, watch, err := b.c.GetWatch(ctx, path)
		if err != nil {
			return err
		}
		defer b.c.CancelWatch(path, watch)
		event, err := nextEvent(ctx, watch)
		if event == zk.EventDeleted {
			return zk.ErrNoNode
		}
		return err
	})
}

// remove deletes a znode, if it exists.
func (b base) remove(ctx context.Context, path string) error {
	return Retry(ctx, func() error { return ignore(b.c.Delete(ctx, path, zk.AnyVersion), zk.ErrNoNode) })
}

// discard deletes the znode of a call that has failed.
func (b base) discard(path string) {
	cleanUp(func(ctx context.Context) { b.remove(ctx, path) })
}

// cleanUpWait bounds how long a failed call waits for its znodes to be deleted.
const cleanUpWait = 250 * time.Millisecond

// cleanUp runs f without a deadline, since a forgotten znode blocks others for the
// rest of the session. It waits briefly, so that the caller's next attempt does
// not meet that znode. Then f continues in the background.
func cleanUp(f func(context.Context)) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f(context.Background())
	}()
	select {
	case <-done:
	case <-time.After(cleanUpWait):
	}
}
