// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"paddock/zk"
)

// A stray is an item that a producer of another layout has put. The queue never takes it.

// reportStray fails once if a stray waits. Consumers call it when they find no item.
func (b *backlog) reportStray(ctx context.Context) error {
	var others []string
	b.mu.Lock()
	due := !b.strayTold && time.Since(b.straySought) >= auditInterval
	if due {
		b.straySought = time.Now()
		for name := range b.items.names {
			if !strings.HasPrefix(name, b.q.prefix) {
				others = append(others, name)
			}
		}
	}
	b.mu.Unlock()
	if !due {
		return nil
	}
	path, options, err := b.q.findStray(ctx, others)
	if path == "" {
		return ignore(ignore(err, zk.ErrNoNode), zk.ErrNoAuth)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.strayTold = true
	return fmt.Errorf("%w: %s belongs to another layout: a consumer needs %s", ErrMalformed, path, options)
}

// findStray returns the path of a stray or of their directory, and the options that would take it.
// others are the names beside the queue's items.
func (q *queue) findStray(ctx context.Context, others []string) (path, options string, err error) {
	home := q.at(q.home)
	if q.path != q.home {
		if others, err = q.children(ctx, q.home); err != nil {
			return "", "", err
		}
	}
	others = slices.DeleteFunc(others, func(name string) bool { return home.child(name) == q.path || home.child(name) == q.lockPath })
	for _, name := range others {
		switch path := home.child(name); {
		case strings.HasPrefix(name, curatorItem):
			return path, "WithLayout(Curator)", nil
		case strings.HasPrefix(name, kazooItem):
			return path, "WithLayout(Kazoo) and WithLockPath", nil
		case name == kazooItems:
			var stat zk.Stat
			err = retry(ctx, func() (err error) {
				stat, _, err = q.c.Exists(ctx, path)
				return err
			})
			if stat.NumChildren > 0 {
				return path, "WithLayout(Kazoo) and no WithLockPath", nil
			}
		}
	}
	return "", "", err
}
