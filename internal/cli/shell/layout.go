// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"slices"
	"strings"

	"paddock/internal/data/contender"
	"paddock/zk"
	"paddock/zk/recipes"
)

// A layout is a value of --layout. It selects the recipes with which lock and elect can share a path.
type layout struct {
	name   string
	family contender.Family
}

// layouts begins with the default.
var layouts = []layout{
	{"curator", contender.CuratorMutex},
	{"curator-latch", contender.CuratorLatch},
	{"curator-write", contender.CuratorReadWrite},
	{"curator-semaphore", contender.CuratorSemaphore},
	{"kazoo", contender.KazooLock},
}

var (
	layoutOption = map[string]string{"--layout": "-Y"}
	layoutValues = map[string]string{"--layout": layoutNames(" "), "-Y": layoutNames(" ")}
)

func layoutNames(separator string) string {
	var names []string
	for _, l := range layouts {
		names = append(names, l.name)
	}
	return strings.Join(names, separator)
}

func layoutOf(a *arguments) (layout, error) {
	if !a.has('Y') {
		return layouts[0], nil
	}
	i := slices.IndexFunc(layouts, func(l layout) bool { return l.name == a.values['Y'] })
	if i < 0 {
		return layout{}, badf("--layout argument must be one of %s", layoutNames(", "))
	}
	return layouts[i], nil
}

// newLock returns a lock that has one holder at a time.
func (l layout) newLock(c *zk.Client, path string, id recipes.Option) exclusiveLock {
	switch l.family {
	case contender.CuratorLatch:
		return recipes.NewLatchLock(c, path, id)
	case contender.CuratorReadWrite:
		return recipes.NewWriteLock(c, path, id)
	case contender.CuratorSemaphore:
		return recipes.NewSemaphore(c, path, 1, id)
	case contender.KazooLock:
		return recipes.NewLock(c, path, id, recipes.WithLayout(recipes.Kazoo))
	}
	return recipes.NewLock(c, path, id)
}

type exclusiveLock interface {
	Acquire(context.Context) (*recipes.Hold, error)
	TryAcquire(context.Context) (*recipes.Hold, error)
}

// wrongLayout replaces the library's advice, which is for Go programs.
func wrongLayout(e contender.FamilyError) error {
	i := slices.IndexFunc(layouts, func(l layout) bool { return l.family == e.Found })
	if i < 0 {
		return badf("%w. Use another path.", e)
	}
	return badf("%w. Use --layout %s.", e, layouts[i].name)
}
