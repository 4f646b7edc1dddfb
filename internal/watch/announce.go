// SPDX-License-Identifier: Apache-2.0

package watch

import (
	"strings"

	"paddock/proto"
)

// The announcements (docs/protocol/watches.md#what-fires). Each is called by the one
// goroutine that applies transactions and calls visit once per connection and
// step, the steps in order. One-shot watches are gone before visit is called.
// No lock is held meanwhile, so visit may use the table, other announcements
// excepted. The path visited shares memory with the path given.
//
// When no watch fires they do not allocate. They cost one lookup per step, and one per
// ancestor while any recursive watch exists.

// heardMax is the number of watchers for which room is kept between steps.
const heardMax = 1 << 14

// Created announces a new node: NodeCreated to the data watches at the path,
// then NodeChildrenChanged to the child watches at its parent.
func (t *Table) Created(path string, visit func(w Watcher, e proto.EventType, path string)) {
	t.changed(path, dataTable, Data)
	t.notify(proto.EventCreated, path, visit)
	t.parent(path, visit)
}

// Deleted announces a node that is no more: NodeDeleted to the data and the
// child watches at the path, once where a connection has both, then
// NodeChildrenChanged to the child watches at its parent.
func (t *Table) Deleted(path string, visit func(w Watcher, e proto.EventType, path string)) {
	// Data and child watches fire in one step: the event and path are the same, and each
	// connection gets it once.
	t.changed(path, anyKind, Data|Child)
	t.notify(proto.EventDeleted, path, visit)
	t.parent(path, visit)
}

// DataChanged announces new data: NodeDataChanged to the data watches at the
// path.
func (t *Table) DataChanged(path string, visit func(w Watcher, e proto.EventType, path string)) {
	t.changed(path, dataTable, Data)
	t.notify(proto.EventDataChanged, path, visit)
}

// changed gathers the watchers of path, including recursive watchers of its ancestors.
func (t *Table) changed(path string, match, consume Kind) {
	t.step++
	if path == "" {
		return // an alias of the root for reads, and a key that nothing fires
	}
	t.gather(path, match, consume)
	if t.recursive.Load() == 0 {
		return
	}
	for p := parentOf(path); p != ""; p = parentOf(p) {
		t.gather(p, Recursive, 0)
	}
}

func (t *Table) parent(path string, visit func(w Watcher, e proto.EventType, path string)) {
	p := parentOf(path)
	if p == "" {
		return
	}
	t.step++
	t.gather(p, childTable, Child)
	t.notify(proto.EventChildrenChanged, p, visit)
}

// parentOf returns "" for the root and for an invalid path.
func parentOf(path string) string {
	switch i := strings.LastIndexByte(path, '/'); {
	case i > 0:
		return path[:i]
	case i == 0 && len(path) > 1:
		return "/"
	}
	return ""
}

// gather adds the matching watchers of path to recipients, each once per step, and disarms
// the watches that the event consumes.
func (t *Table) gather(path string, match, consume Kind) {
	hash := t.hash(path)
	sh := t.shard(hash)
	sh.mu.Lock()
	defer sh.mu.Unlock()
	n := sh.find(path, hash)
	if n == nil {
		return
	}
	stay := 0
	for i, end := 0, n.len(); i < end; i++ {
		s, old := n.set(i), n.kind(i)
		if old&match != 0 && s.step != t.step {
			s.step = t.step
			t.recipients = append(t.recipients, s)
		}
		left := old &^ consume
		if left != old {
			t.count(sh, old, left)
		}
		if left == 0 {
			t.forget(s, n)
			continue
		}
		if stay != i {
			n.place(stay, s)
		}
		n.setKind(stay, left)
		stay++
	}
	if stay != n.len() {
		n.truncate(stay)
		sh.tidy(n)
	}
}

// notify visits the gathered recipients.
func (t *Table) notify(e proto.EventType, path string, visit func(w Watcher, e proto.EventType, path string)) {
	if len(t.recipients) == 0 {
		return
	}
	for _, s := range t.recipients {
		visit(s.owner, e, path)
	}
	clear(t.recipients)
	t.recipients = t.recipients[:0]
	if cap(t.recipients) > heardMax {
		t.recipients = nil
	}
}
