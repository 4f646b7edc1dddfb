// SPDX-License-Identifier: Apache-2.0

package meter

import (
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"unicode"
	"unicode/utf8"
)

// Clients choose the names of znodes, so the keys are bounded.
const (
	MaxKeys     = 500
	maxKeyBytes = 255
	OtherKey    = "_other" // takes the values of keys that are too many, too long or not printable
)

// Keyed has a Distribution for each top znode, or for each server. It is safe for concurrent use.
type Keyed struct {
	mu      sync.Mutex                        // for adding a key
	entries atomic.Pointer[map[string]*Entry] // replaced, never changed
}

// Entry is the Distribution of one key.
type Entry struct {
	Distribution
	key string
}

// All returns the entries by key. The caller must not change the map.
func (k *Keyed) All() map[string]*Entry {
	if m := k.entries.Load(); m != nil {
		return *m
	}
	return nil
}

// Of returns the entry of a key. It does not keep the string.
func (k *Keyed) Of(key string) *Entry {
	if e := k.All()[key]; e != nil {
		return e
	}
	if key != OtherKey && !Admits(len(k.All()), key) {
		return k.Of(OtherKey)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.All()[key] == nil {
		e := &Entry{key: strings.Clone(key)}
		next := map[string]*Entry{e.key: e}
		maps.Copy(next, k.All())
		k.entries.Store(&next)
	}
	return k.All()[key]
}

// Admits reports whether a metric that has n keys takes another one.
func Admits(n int, key string) bool {
	return n < MaxKeys && len(key) <= maxKeyBytes && utf8.ValidString(key) && !strings.ContainsFunc(key, unicode.IsControl)
}

// Namespace returns the name of a path's top znode, or "" for the root.
func Namespace(path string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	return name
}

// Traffic records adjacent sizes of one namespace together. Their totals are exact, but for
// quantiles each counts as their mean. One goroutine uses a Traffic, and calls Flush at the end.
type Traffic struct {
	entry                *Entry
	count, sum, min, max int64
}

// Add records the length of a path plus bytes in k, which is the same in each call, and may be nil.
func (t *Traffic) Add(k *Keyed, path string, bytes int) {
	if t.entry == nil || !within(path, t.entry.key) {
		name := Namespace(path)
		if name == "" || k == nil {
			return
		}
		t.Flush()
		t.entry = k.Of(name)
	}
	v := int64(len(path) + bytes)
	if t.count == 0 {
		t.min = v
	}
	t.count, t.sum, t.min, t.max = t.count+1, t.sum+v, min(t.min, v), max(t.max, v)
}

func within(path, namespace string) bool {
	end := 1 + len(namespace)
	return (len(path) == end || len(path) > end && path[end] == '/') && path[1:end] == namespace
}

// Flush passes the sizes on.
func (t *Traffic) Flush() {
	if t.count > 0 {
		sum := float64(t.sum)
		t.entry.add(Totals{Count: t.count, Min: t.min, Max: t.max, Sum: sum}, int64(sum/float64(t.count)))
		t.count, t.sum, t.max = 0, 0, 0
	}
}
