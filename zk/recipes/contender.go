// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"paddock/internal/data/contender"
	"paddock/zk"
)

// A grant is a znode whose turn has come.
type grant struct {
	path string
	// fence is the last change of the children that the caller saw at its turn. The
	// next turn needs the deletion of path, which is later. Unlike a sequence
	// number, a zxid keeps growing when the parent is deleted and created again.
	fence int64
}

// errRemoved means that another client deleted the znode of a waiting caller.
var errRemoved = errors.New("recipes: the waiter's znode was deleted")

// contend joins the contenders and waits for its turn. Without wait it returns
// ErrBusy instead. A failed call leaves no znode behind.
func (b base) contend(ctx context.Context, m contender.Marker, wait bool) (grant, error) {
	marker := m.Curator
	if b.layout == Kazoo {
		marker = m.Kazoo
	}
	for {
		path, err := b.createProtected(ctx, b.child(b.layout.protect(marker)), []byte(b.id), zk.Ephemeral|zk.Sequential)
		if err != nil {
			return grant{}, err
		}
		g, err := b.awaitTurn(ctx, path, wait)
		if err == errRemoved {
			b.joined = true
			continue
		}
		if err != nil {
			b.discard(path)
		}
		return g, err
	}
}

// awaitTurn watches only the nearest blocker, so that a release wakes no caller
// that must go on waiting. It refuses another family only when the caller first
// joins: a newcomer with the wrong layout must not end those that were there before.
func (b base) awaitTurn(ctx context.Context, path string, wait bool) (grant, error) {
	_, name := split(path)
	own, ok := contender.Parse(name)
	if !ok {
		return grant{}, fmt.Errorf("recipes: %s has used up its sequence numbers: delete it when it is empty", b.path)
	}
	for {
		var names []string
		var stat zk.Stat
		err := Retry(ctx, func() (err error) {
			names, stat, err = b.c.ChildrenWithStat(ctx, b.path)
			return ignore(err, zk.ErrNoNode)
		})
		blocker := own.Blocker(names)
		switch {
		case err != nil:
			return grant{}, err
		case !slices.Contains(names, name):
			return grant{}, errRemoved
		case !b.joined:
			if err := b.checkFamily(ctx, own.Family(), names); err != nil {
				return grant{}, err
			}
			b.joined = true
		}
		if b.inLine != nil {
			b.inLine()
		}
		switch {
		case blocker == "":
			return grant{path, int64(stat.Pzxid)}, nil
		case !wait:
			return grant{}, ErrBusy
		}
		if err := ignore(b.awaitChange(ctx, b.child(blocker)), zk.ErrNoNode); err != nil {
			return grant{}, err
		}
	}
}
