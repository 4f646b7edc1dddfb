// SPDX-License-Identifier: Apache-2.0

package watch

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
// data table. It walks the whole table.
func (t *Table) Summary() (watchers, paths, watches int) {
	seen := make(map[Watcher]struct{})
	last := ""
	t.ByPath(func(path string, w Watcher) {
		if watches == 0 || path != last {
			paths++
			last = path
		}
		watches++
		seen[w] = struct{}{}
	})
	return len(seen), paths, watches
}

// ByPath calls yield for each path and watcher in the data table, grouped by path. It
// copies one shard at a time, so the result is not a consistent snapshot. No lock is held
// during yield.
func (t *Table) ByPath(yield func(path string, w Watcher)) {
	type pair struct {
		path string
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
					if n.kind(pos)&dataTable != 0 {
						pairs = append(pairs, pair{n.path, n.set(pos)})
					}
				}
			}
		}
		sh.mu.Unlock()
		for _, p := range pairs {
			yield(p.path, p.set.owner)
		}
	}
}
