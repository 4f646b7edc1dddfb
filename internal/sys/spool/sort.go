// SPDX-License-Identifier: Apache-2.0

package spool

import (
	"slices"
)

// runBytes is how much of a list Sort holds at a time.
const runBytes = 8 << 20

// Sort sorts the list by merging sorted runs. It needs room for a second copy.
func (l *List[T]) Sort(compare func(a, b *T) int) error {
	runs := NewList(l.size)
	defer runs.Close()
	var heads []*Cursor[T] // of the runs, sorted by their items
	advance := func(c *Cursor[T]) error {
		if err := c.Next(); err != nil || c.Item == nil {
			return err
		}
		at, _ := slices.BinarySearchFunc(heads, c, func(a, b *Cursor[T]) int { return compare(a.Item, b.Item) })
		heads = slices.Insert(heads, at, c)
		return nil
	}
	var run []*T
	bytes, left := 0, l.n
	err := l.Each(func(item *T) error {
		run, bytes, left = append(run, item), bytes+itemBytes+l.size(item), left-1
		if bytes < runBytes && left > 0 {
			return nil
		}
		slices.SortFunc(run, compare)
		first := len(runs.blocks)
		for _, item := range run {
			if err := runs.Add(*item); err != nil {
				return err
			}
		}
		run, bytes = nil, 0
		if err := runs.flush(); err != nil {
			return err
		}
		return advance(&Cursor[T]{list: runs, blocks: runs.blocks[first:]})
	})
	if err != nil {
		return err
	}
	l.Close()
	*l = List[T]{size: l.size}
	for len(heads) > 0 {
		c := heads[0]
		heads = slices.Delete(heads, 0, 1)
		if err := l.Add(*c.Item); err != nil {
			return err
		}
		if err := advance(c); err != nil {
			return err
		}
	}
	return nil
}
