// SPDX-License-Identifier: Apache-2.0

package datalimit

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
)

// These bound the memory of a Growth to about 2 MiB, and its work for one write.
const (
	mostSubtrees = 4096
	mostLevels   = 64
	longestName  = 200 // siblings whose names differ only later count together
)

// Levels yields the path and the name of each subtree that holds a znode, from its top znode down to itself. A very
// deep znode counts as its ancestor does.
func Levels(path string) iter.Seq2[string, string] {
	return func(yield func(prefix, name string) bool) {
		for end, level := 0, 0; end+1 < len(path) && level < mostLevels; level++ {
			name, _, _ := strings.Cut(path[end+1:], "/")
			end += 1 + len(name)
			if !yield(path[:end], name) {
				return
			}
		}
	}
}

// A subtree is a znode and all below it, of which something has changed during the shortage. A nil subtree has not.
type subtree struct {
	name     string
	grown    Size
	allowed  int64 // the highest result of bytes that the rule has allowed, or 0
	children map[string]*subtree
	foremost *subtree // the child that had grown most at its last change, or nil
}

func (s *subtree) growth() Size {
	if s == nil {
		return Size{}
	}
	return s.grown
}

func (s *subtree) bytes() int64 { return s.growth().All }

func (s *subtree) allowance() int64 {
	if s == nil {
		return 0
	}
	return s.allowed
}

func (s *subtree) child(name string) *subtree {
	if s == nil {
		return nil
	}
	return s.children[name[:min(len(name), longestName)]]
}

func (s *subtree) addChild(name string) *subtree {
	if s.children == nil {
		s.children = map[string]*subtree{}
	}
	child := &subtree{name: strings.Clone(name[:min(len(name), longestName)])}
	s.children[child.name] = child
	return child
}

// countChange adds a change to each subtree on a path from the root, and raises its allowance as far as the remaining
// room r permits. Merely regaining memory raises no allowance. Otherwise a leak could take what its neighbour frees
// again and again, on the allowance of their parent.
func countChange(line []*subtree, change Size, r room) {
	blame := line[0].bytes() + change.All
	for i, s := range line {
		s.grown = s.grown.Plus(change)
		blame = min(blame, s.bytes())
		if r.judge(blame, GrowingZnode, AnyZnode) == None {
			s.allowed = max(s.allowed, s.bytes())
		}
		if i > 0 {
			line[i-1].noteGrowthOf(s)
		}
	}
}

func (s *subtree) noteGrowthOf(child *subtree) {
	if child.bytes() > s.foremost.bytes() {
		s.foremost = child
	}
}

// nearlyAll returns three quarters of a growth.
func nearlyAll(bytes int64) int64 { return bytes - bytes/4 }

// growthBeside returns the growth of another child than own, if that one has nearly all of the growth of s.
func (s *subtree) growthBeside(own *subtree) Size {
	if s == nil || s.foremost == own || s.foremost.bytes() < max(1, nearlyAll(s.bytes())) {
		return Size{}
	}
	return Size{s.foremost.bytes(), max(0, s.foremost.grown.Ephemeral)}
}

func (s *subtree) accept() {
	s.allowed = max(s.allowed, s.grown.All)
	for _, child := range s.children {
		child.accept()
	}
}

// weight returns how many bytes of blame or of allowance would be lost with the subtree.
func (s *subtree) weight() int64 { return max(s.bytes(), s.allowed-s.grown.All) }

// childrenBy returns the children, the highest figure first.
func (s *subtree) childrenBy(figure func(*subtree) int64) []*subtree {
	return slices.SortedFunc(maps.Values(s.children), func(a, b *subtree) int {
		return cmp.Or(cmp.Compare(figure(b), figure(a)), cmp.Compare(a.name, b.name))
	})
}

// prune forgets descendants until at most budget are left, and returns their number. The children that stay get equal
// parts of the budget, so a leak displaces only its own subtrees. What is forgotten still counts for its ancestors.
func (s *subtree) prune(budget int) (left int) {
	if len(s.children) == 0 {
		return 0
	}
	kept := s.childrenBy((*subtree).weight)
	kept = kept[:min(len(kept), (budget+3)/4)]
	s.children, s.foremost = nil, nil
	if len(kept) > 0 {
		s.children = make(map[string]*subtree, len(kept))
	}
	for _, child := range kept {
		s.children[child.name] = child
		left += 1 + child.prune(budget/len(kept)-1)
		s.noteGrowthOf(child)
	}
	return left
}

// origin returns the path of the deepest subtree that has nearly all of the growth of s.
func (s *subtree) origin(parent string) string {
	path, most := parent+"/"+s.name, nearlyAll(s.bytes())
	for len(s.children) > 0 {
		s = s.childrenBy((*subtree).bytes)[0]
		if s.bytes() < most {
			break
		}
		path += "/" + s.name
	}
	return path
}
