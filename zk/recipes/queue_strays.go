// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"paddock/zk"
)

// A stray is an item that a producer of another layout has put. The queue never takes it.

// strayName matches the name of an item of either layout.
var strayName = regexp.MustCompile(`^(` + curatorItem + `|` + kazooItem + `).*[0-9]{10}$`)

// reportStray fails if strays have begun to wait. Consumers call it when they find no item.
func (b *backlog) reportStray(ctx context.Context) error {
	var others []string
	b.mu.Lock()
	due := !b.crowded && time.Since(b.straySought) >= auditInterval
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
	b.mu.Lock()
	defer b.mu.Unlock()
	if _, b.crowded = errors.AsType[*zk.ReplyTooLargeError](err); b.crowded {
		return nil
	}
	if err != nil {
		return ignore(err, zk.ErrNoAuth)
	}
	told := b.strayTold
	if b.strayTold = path != ""; told || path == "" {
		return nil
	}
	return fmt.Errorf("%w: the queue item %s was written in another layout: create the consumer with %s",
		ErrMalformed, path, options)
}

// findStray returns the path of a stray or of their directory, and the options that would take it.
// others are the names beside the queue's items.
func (q *queue) findStray(ctx context.Context, others []string) (path, options string, err error) {
	home := q.at(q.home)
	if q.path != q.home {
		if others, err = q.children(ctx, q.home); err != nil {
			return "", "", err
		}
	} else if slices.Contains(others, kazooItems) && slices.Contains(others, kazooClaims) {
		var stat zk.Stat
		err = Retry(ctx, func() (err error) {
			stat, _, err = q.c.Exists(ctx, home.child(kazooItems))
			return err
		})
		if err != nil || stat.NumChildren > 0 {
			return home.child(kazooItems), "WithLayout(Kazoo) and no WithLockPath", err
		}
	}
	switch i := slices.IndexFunc(others, strayName.MatchString); {
	case i < 0:
		return "", "", nil
	case strings.HasPrefix(others[i], curatorItem):
		return home.child(others[i]), "WithLayout(Curator)", nil
	default:
		return home.child(others[i]), "WithLayout(Kazoo) and WithLockPath", nil
	}
}
