// SPDX-License-Identifier: Apache-2.0

package watch

import "math/bits"

// Counts returns the number of watches, watched paths and watching connections. As in
// mntr's watch_count, a pair of path and connection counts once in the data table and once
// in the child table.
func (t *Table) Counts() (watches, paths, watchers int) {
	for i := range t.shards {
		sh := &t.shards[i]
		sh.mu.Lock()
		watches += sh.watches
		paths += sh.paths
		sh.mu.Unlock()
	}
	return watches, paths, int(t.watchers.Load())
}

// Summary returns the counts for the wchs command. Like wchc and wchp, it covers only the
// data table. Monitors call it often, so it visits no watch.
func (t *Table) Summary() (watchers, paths, watches int) {
	for i := range t.shards {
		sh := &t.shards[i]
		sh.mu.Lock()
		watches += sh.dataWatches
		paths += sh.dataPaths
		sh.mu.Unlock()
	}
	return int(t.dataWatchers.Load()), paths, watches
}

// ByPath calls yield for each path and watcher in the data table, grouped by path. It
// copies one shard at a time, so the result is not a consistent snapshot. No lock is held
// during yield.
func (t *Table) ByPath(yield func(path string, w Watcher)) {
	t.each(dataTable, func(path string, w Watcher, _ Kind) { yield(path, w) })
}

// All is like ByPath, but covers every kind. A watcher may have several watches on a path.
func (t *Table) All(yield func(path string, w Watcher, watches int)) {
	t.each(anyKind, func(path string, w Watcher, k Kind) { yield(path, w, bits.OnesCount8(uint8(k))) })
}

func (t *Table) each(kinds Kind, yield func(path string, w Watcher, k Kind)) {
	type pair struct {
		path string
		kind Kind
		set  *Set
	}
	var pairs []pair
	for i := range t.shards {
		sh := &t.shards[i]
		pairs = pairs[:0]
		sh.mu.Lock()
		for _, n := range sh.buckets {
			for ; n != nil; n = n.next {
				for pos := range n.len() {
					if k := n.kind(pos) & kinds; k != 0 {
						pairs = append(pairs, pair{n.path, k, n.set(pos)})
					}
				}
			}
		}
		sh.mu.Unlock()
		for _, p := range pairs {
			yield(p.path, p.set.owner, p.kind)
		}
	}
}

// Watchers returns the number of connections that have a watch of any kind on path.
func (t *Table) Watchers(path string) int {
	hash := t.hash(path)
	sh := t.shard(hash)
	sh.mu.Lock()
	defer sh.mu.Unlock()
	if n := sh.find(path, hash); n != nil {
		return n.len()
	}
	return 0
}

// EachPath calls yield for each watched path, with the number of its watchers. Like ByPath, it
// copies one shard at a time.
func (t *Table) EachPath(yield func(path string, watchers int)) {
	var paths []string
	var watchers []int
	for i := range t.shards {
		sh := &t.shards[i]
		paths, watchers = paths[:0], watchers[:0]
		sh.mu.Lock()
		for _, n := range sh.buckets {
			for ; n != nil; n = n.next {
				paths, watchers = append(paths, n.path), append(watchers, n.len())
			}
		}
		sh.mu.Unlock()
		for j, path := range paths {
			yield(path, watchers[j])
		}
	}
}
