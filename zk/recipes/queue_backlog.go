// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"slices"
	"sync"
	"time"

	"paddock/zk"
)

// backlogLife bounds how long a consumer overlooks an item that another released.
const backlogLife = time.Second

// A backlog is the rest of a consumer's last list of available items. Without it,
// emptying a long queue would take quadratic time.
type backlog struct {
	mu        sync.Mutex
	entries   []entry
	listed    time.Time
	parent    zk.Stat         // when the entries were listed
	malformed map[string]bool // by name
}

// fill replaces the entries, and returns how many it kept.
func (b *backlog) fill(entries []entry, parent zk.Stat) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	if parent.Czxid != b.parent.Czxid {
		b.malformed = nil // a new parent reuses the names
	}
	b.entries = slices.DeleteFunc(entries, func(e entry) bool { return b.malformed[e.name] })
	b.listed, b.parent = time.Now(), parent
	return len(b.entries)
}

func (b *backlog) pop() (e entry, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.entries) == 0 || time.Since(b.listed) > backlogLife {
		return e, false
	}
	e, b.entries = b.entries[0], b.entries[1:]
	return e, true
}

// Reading headSize znodes costs about as much as listing longBacklog names.
const (
	headSize    = 128
	longBacklog = 1000
)

// head returns the first entries, or nil if a new list is cheap or due.
func (b *backlog) head() []entry {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.entries) < longBacklog || time.Since(b.listed) > backlogLife {
		return nil
	}
	return b.entries[:headSize]
}

// drop removes e if it is still the first entry.
func (b *backlog) drop(e entry) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.entries) > 0 && b.entries[0] == e {
		b.entries = b.entries[1:]
	}
}

func (b *backlog) clear() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.entries = nil
}

// clearIfGrown clears the backlog if an item was added after it was listed.
func (b *backlog) clearIfGrown(parent zk.Stat) {
	b.mu.Lock()
	defer b.mu.Unlock()
	// A create raises this sum by two, and a delete leaves it unchanged.
	if parent.Cversion+parent.NumChildren != b.parent.Cversion+b.parent.NumChildren {
		b.entries = nil
	}
}

// skip keeps a malformed item out of later lists.
func (b *backlog) skip(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.malformed == nil {
		b.malformed = map[string]bool{}
	}
	b.malformed[name] = true
}
