// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"slices"

	"paddock/internal/data/contender"
)

// A LeaderWatcher follows the leader of an election, without being a candidate. Like every
// cache it may lag, so only a [Hold] proves a leadership. It is safe for concurrent use.
type LeaderWatcher struct{ cache *Cache }

// WatchLeader follows the election or the exclusive lock at path, in either layout. If
// onChange is not nil, it receives the id of each leader with present set. It is called
// without when the last candidate has left. The rules of [WatchNode] apply to it and to ctx.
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

// Leader returns what the leader has passed to [WithID], if there is a leader.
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

// Done is like [Cache.Done].
func (w *LeaderWatcher) Done() <-chan struct{} { return w.cache.Done() }

// Close stops following the election.
func (w *LeaderWatcher) Close() { w.cache.Close() }
