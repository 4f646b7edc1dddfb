// SPDX-License-Identifier: Apache-2.0

package watch

import (
	"hash/maphash"
	"strings"

	"paddock/proto"
)

// Created, Deleted and DataChanged announce changes (docs/protocol/watches.md#what-fires).
// Only the goroutine that applies transactions may call them. Each event is one step,
// which calls send once per connection; the steps run in order. One-shot watches are
// removed first. No lock is held during send, so it may use the table, but must not
// announce. The path that send receives shares memory with the argument.
//
// When no watch fires they do not allocate. They cost one lookup per step, and one per
// ancestor while any recursive watch exists.

// maxRecipients is the largest capacity of Table.recipients that is kept between steps.
const maxRecipients = 1 << 14

// Created announces a new node: NodeCreated to the data watches at the path,
// then NodeChildrenChanged to the child watches at its parent.
func (t *Table) Created(path string, send func(w Watcher, e proto.EventType, path string)) {
	t.changed(path, dataTable, Data)
	t.notify(proto.EventCreated, path, send)
	t.parent(path, send)
}

// Deleted announces a deleted node: NodeDeleted to the data and the
// child watches at the path, once where a connection has both, then
// NodeChildrenChanged to the child watches at its parent.
func (t *Table) Deleted(path string, send func(w Watcher, e proto.EventType, path string)) {
	// Data and child watches fire in one step: the event and path are the same, and each
	// connection gets it once.
	t.changed(path, anyKind, Data|Child)
	t.notify(proto.EventDeleted, path, send)
	t.parent(path, send)
}

// DataChanged announces new data: NodeDataChanged to the data watches at the
// path.
func (t *Table) DataChanged(path string, send func(w Watcher, e proto.EventType, path string)) {
	t.changed(path, dataTable, Data)
	t.notify(proto.EventDataChanged, path, send)
}

// changed gathers the watchers of path, including recursive watchers of its ancestors.
func (t *Table) changed(path string, match, consume Kind) {
	t.step++
	if path == "" {
		return // reads accept "" for the root, but a watch on it never fires
	}
	t.gather(path, t.hash(path), match, consume)
	if t.recursive.Load() == 0 {
		return
	}
	// Each byte is hashed once, because a path may have thousands of ancestors.
	var h maphash.Hash
	h.SetSeed(t.seed)
	for from, end := 0, 1; end < len(path); end++ {
		if end == 1 || path[end] == '/' {
			h.WriteString(path[from:end])
			from = end
			t.gather(path[:end], uint32(h.Sum64()), Recursive, 0)
		}
	}
}

func (t *Table) parent(path string, send func(w Watcher, e proto.EventType, path string)) {
	p := parentOf(path)
	if p == "" {
		return
	}
	t.step++
	t.gather(p, t.hash(p), childTable, Child)
	t.notify(proto.EventChildrenChanged, p, send)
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
func (t *Table) gather(path string, hash uint32, match, consume Kind) {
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
			t.count(sh, n, s, old, left)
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
		t.truncate(sh, n, stay)
	}
}

// notify calls send for each gathered recipient.
func (t *Table) notify(e proto.EventType, path string, send func(w Watcher, e proto.EventType, path string)) {
	if len(t.recipients) == 0 {
		return
	}
	for _, s := range t.recipients {
		send(s.owner, e, path)
	}
	clear(t.recipients)
	t.recipients = t.recipients[:0]
	if cap(t.recipients) > maxRecipients {
		t.recipients = nil
	}
}
