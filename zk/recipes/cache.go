// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"paddock/zk"
)

// A Node is a copy of a znode. Callers must not modify its data. Its Stat is from the
// last read, so the fields about children may be stale.
type Node struct {
	Path string
	Data []byte
	Stat zk.Stat
}

// A Change is an update of a [Cache]. Old is nil if the znode is new to the cache,
// and New is nil if it was deleted.
type Change struct {
	Path     string
	Old, New *Node
}

// A Cache is a local copy of znodes that is kept up to date, even across lost connections
// and expired sessions. Create one with [WatchNode], [WatchChildren] or [WatchTree].
//
// A Cache may skip intermediate states of a znode, but never reverts to an older state
// unless the servers do, as after a restore. The changes made by one Multi may become
// visible separately.
//
// A Cache creates no znodes, and omits descendants that it lacks permission to read.
// Because ACL changes trigger no watch events, it periodically rereads everything: once a
// minute for a small cache, and at an average of ten znodes per second for a large one.
//
// A Cache requires ZooKeeper 3.6 or later, and is safe for concurrent use.
type Cache struct {
	root   string
	scope  scope
	notify func([]Change)
	task   task

	complete bool // an unreadable descendant is an error

	mu    sync.RWMutex
	nodes map[string]map[string]Node // by parent, then by path
}

// A scope says which znodes a Cache holds.
type scope int

const (
	rootOnly scope = iota
	childrenOnly
	wholeTree
)

// WatchNode caches the znode at path, which need not exist. It blocks until the cache is
// loaded. After it returns, ctx has no effect; call [Cache.Close] to stop the cache.
//
// If onChange is not nil, it is called for each znode in the initial load and then for
// each change, one call at a time. Updates are blocked while onChange runs, and it must
// not close the cache or the Connector, which would deadlock.
func WatchNode(ctx context.Context, conn *Connector, path string, onChange func(Change)) (*Cache, error) {
	return startCache(ctx, conn, path, rootOnly, oneByOne(onChange))
}

// WatchChildren is like [WatchNode], but caches the children of path.
func WatchChildren(ctx context.Context, conn *Connector, path string, onChange func(Change)) (*Cache, error) {
	return startCache(ctx, conn, path, childrenOnly, oneByOne(onChange))
}

// WatchTree is like [WatchNode], but caches path and all its descendants.
func WatchTree(ctx context.Context, conn *Connector, path string, onChange func(Change)) (*Cache, error) {
	return startCache(ctx, conn, path, wholeTree, oneByOne(onChange))
}

func oneByOne(onChange func(Change)) func([]Change) {
	return func(changes []Change) {
		if onChange == nil {
			return
		}
		for _, ch := range changes {
			onChange(ch)
		}
	}
}

func startCache(ctx context.Context, conn *Connector, path string, s scope, notify func([]Change)) (*Cache, error) {
	ca := &Cache{root: path, scope: s, notify: notify}
	if err := ca.start(ctx, conn); err != nil {
		return nil, err
	}
	return ca, nil
}

func (ca *Cache) start(ctx context.Context, conn *Connector) error {
	ca.nodes = map[string]map[string]Node{}
	return ca.task.start(ctx, conn, ca.follow)
}

// Get returns the cached znode with the given full path.
func (ca *Cache) Get(path string) (Node, bool) {
	ca.mu.RLock()
	defer ca.mu.RUnlock()
	n, ok := ca.nodes[parentOf(path)][path]
	return n, ok
}

// Children returns the cached children of path, sorted by path.
func (ca *Cache) Children(path string) []Node {
	ca.mu.RLock()
	defer ca.mu.RUnlock()
	return slices.SortedFunc(maps.Values(ca.nodes[path]), byPath)
}

// Nodes returns all cached znodes, sorted by path.
func (ca *Cache) Nodes() []Node {
	var all []Node
	ca.mu.RLock()
	for _, siblings := range ca.nodes {
		all = slices.AppendSeq(all, maps.Values(siblings))
	}
	ca.mu.RUnlock()
	slices.SortFunc(all, byPath)
	return all
}

// Err returns nil while the cache is receiving updates. Otherwise it returns the error
// that interrupted them, and the cache keeps its last contents. A cache can be loaded
// from a read-only server, in which case Err returns [zk.ErrNotReadOnly] until there is a
// quorum.
func (ca *Cache) Err() error { return ca.task.lastErr() }

// Done returns a channel that is closed when the cache has stopped. Only [Cache.Close]
// and [Connector.Close] stop a cache; it retries after errors.
func (ca *Cache) Done() <-chan struct{} { return ca.task.done }

// Close stops the cache and waits for any running onChange callback to return.
func (ca *Cache) Close() { ca.task.stop() }

// apply stores what was read, and reports what differs. It ignores the Old fields.
func (ca *Cache) apply(read []Change) {
	var changes []Change
	ca.mu.Lock()
	for _, ch := range read {
		ch.Old = ca.swap(ch.Path, ch.New)
		if differ(ch.Old, ch.New) {
			changes = append(changes, ch)
		}
	}
	ca.mu.Unlock()
	if len(changes) > 0 {
		ca.notify(changes)
	}
}

// differ also compares the data, since a server that was wiped or restored uses zxids again.
func differ(a, b *Node) bool {
	if a == nil || b == nil {
		return a != b
	}
	return a.Stat.Mzxid != b.Stat.Mzxid || !bytes.Equal(a.Data, b.Data)
}

// swap stores n, or deletes the znode if n is nil. The caller must hold ca.mu.
func (ca *Cache) swap(path string, n *Node) (old *Node) {
	dir := parentOf(path)
	siblings := ca.nodes[dir]
	if o, ok := siblings[path]; ok {
		old = &o
	}
	switch {
	case n == nil:
		if delete(siblings, path); len(siblings) == 0 {
			delete(ca.nodes, dir)
		}
	case siblings == nil:
		ca.nodes[dir] = map[string]Node{path: *n}
	default:
		siblings[path] = *n
	}
	return old
}

func byPath(a, b Node) int { return strings.Compare(a.Path, b.Path) }

// parentOf returns the parent of a znode, or "" for the root.
func parentOf(path string) string {
	if path == "/" {
		return ""
	}
	dir, _ := split(path)
	return dir
}
