// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"slices"

	"paddock/internal/data/contender"
)

// A LeaderWatcher tracks the leader of an election without taking part in it. Like any
// cache it may be stale, so only a [Hold] proves leadership. It is safe for concurrent
// use.
type LeaderWatcher struct{ cache *Cache }

// WatchLeader watches the election or exclusive lock at path, in either [Layout]. It
// blocks until the current candidates are loaded.
//
// If onChange is not nil, it is called with the id of the current leader, if any, and of
// each later one. In these calls, present is true. When the last candidate leaves,
// onChange is called with present set to false. See [WatchNode] for the scope of ctx and
// the restrictions on onChange.
func WatchLeader(ctx context.Context, conn *Connector, path string, onChange func(id string, present bool)) (*LeaderWatcher, error) {
	w := &LeaderWatcher{&Cache{root: path, scope: childrenOnly, complete: true}}
	var last Node
	w.cache.notify = func([]Change) {
		first, present := w.first()
		if onChange != nil && (first.Path != last.Path || differ(&first, &last)) {
			onChange(string(first.Data), present)
		}
		last = first
	}
	if err := w.cache.start(ctx, conn); err != nil {
		return nil, err
	}
	return w, nil
}

// Leader returns the id that the current leader set with [WithID]. If there is no leader,
// present is false.
func (w *LeaderWatcher) Leader() (id string, present bool) {
	first, present := w.first()
	return string(first.Data), present
}

func (w *LeaderWatcher) first() (Node, bool) {
	nodes := w.cache.Nodes()
	names := make([]string, len(nodes))
	for i, n := range nodes {
		_, names[i] = split(n.Path)
	}
	line := contender.Line(names)
	if len(line) == 0 {
		return Node{}, false
	}
	return nodes[slices.Index(names, line[0].Name)], true
}

// Err is like [Cache.Err].
func (w *LeaderWatcher) Err() error { return w.cache.Err() }

// Done returns a channel that is closed when the LeaderWatcher has stopped.
func (w *LeaderWatcher) Done() <-chan struct{} { return w.cache.Done() }

// Close stops watching the election.
func (w *LeaderWatcher) Close() { w.cache.Close() }
