// SPDX-License-Identifier: Apache-2.0

package value

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aymanbagabas/go-udiff/lcs"
)

// A Section is a part of a merge of lines, or of the entries of an ACL: either items that both sides
// can agree on, or a conflict. The result is the items of all sections, with a choice for each conflict.
type Section[T comparable] struct {
	Items    []T          `json:"items"`
	Conflict *Conflict[T] `json:"conflict,omitempty"`
	Keys     []string     `json:"keys,omitempty"` // what the sides of the conflict set on different lines
}

// A Conflict is a part that both sides have changed, each in another way.
type Conflict[T comparable] struct {
	Base   []T `json:"base"`
	Mine   []T `json:"mine"`
	Theirs []T `json:"theirs"`
}

// MergePart takes the side that has changed a part. No slice of the result is nil.
func MergePart[T comparable](base, mine, theirs []T) Section[T] {
	own := func(items []T) []T { return append([]T{}, items...) }
	switch {
	case slices.Equal(mine, base):
		return Section[T]{Items: own(theirs)}
	case slices.Equal(theirs, base), slices.Equal(theirs, mine):
		return Section[T]{Items: own(mine)}
	}
	return Section[T]{Items: []T{}, Conflict: &Conflict[T]{own(base), own(mine), own(theirs)}}
}

// A hunk replaces the lines of the base from start up to end.
type hunk struct {
	start, end int
	lines      []string
	mine       bool
}

// inPlace reports whether h changes lines without adding or removing any.
func (h hunk) inPlace() bool { return len(h.lines) == h.end-h.start }

// A part is a range of the base, and what each side has in its place.
type part struct{ base, mine, theirs []string }

func (p part) merge() Section[string] { return MergePart(p.base, p.mine, p.theirs) }

// Merge merges two edits of a text line by line. The items are lines, to be joined with \n.
// It is also a conflict if the sides set the same key on different lines.
func Merge(base, mine, theirs string) []Section[string] {
	parts := splitInParts(strings.Split(base, "\n"), strings.Split(mine, "\n"), strings.Split(theirs, "\n"))
	return mergeSettings(parts)
}

func mergeLines(lines, mine, theirs []string) (sections []Section[string]) {
	for _, p := range splitInParts(lines, mine, theirs) {
		sections = append(sections, p.merge())
	}
	return sections
}

// splitInParts cuts three texts into parts that have independent lines.
func splitInParts(lines, mine, theirs []string) (parts []part) {
	hunks := slices.Concat(hunksOf(lines, mine, true), hunksOf(lines, theirs, false))
	slices.SortStableFunc(hunks, func(a, b hunk) int { return cmp.Or(a.start-b.start, a.end-b.end) })
	done := 0
	keepUpTo := func(end int) {
		if end > done {
			same := lines[done:end]
			parts = append(parts, part{same, same, same})
		}
	}
	for len(hunks) > 0 {
		n, end := overlapping(hunks)
		group, start := hunks[:n], hunks[0].start
		keepUpTo(start)
		parts = append(parts, part{lines[start:end], apply(lines[:end], group, true), apply(lines[:end], group, false)})
		hunks, done = hunks[n:], end
	}
	keepUpTo(len(lines))
	return parts
}

func hunksOf(base, lines []string, mine bool) (hunks []hunk) {
	for _, d := range align(base, lines) {
		hunks = append(hunks, splitByKeys(base, hunk{d.Start, d.End, lines[d.ReplStart:d.ReplEnd], mine})...)
	}
	return hunks
}

// align returns the differences of an edit, and prefers changes in place. Among equal lines, a diff may
// describe one changed line as an insertion here and a deletion there. That would shift the other
// side's change to a neighbouring line.
func align(base, lines []string) []lcs.Diff {
	shortest := lcs.DiffLines(base, lines)
	if len(base) != len(lines) {
		return shortest
	}
	removed := 0
	for _, d := range shortest {
		removed += d.End - d.Start
	}
	var inPlace []lcs.Diff
	changed := 0
	for i := range base {
		if base[i] == lines[i] {
			continue
		}
		changed++
		if i == 0 || base[i-1] == lines[i-1] {
			inPlace = append(inPlace, lcs.Diff{Start: i, ReplStart: i})
		}
		run := &inPlace[len(inPlace)-1]
		run.End, run.ReplEnd = i+1, i+1
	}
	if changed > removed {
		return shortest
	}
	return inPlace
}

// splitByKeys gives a hunk of its own to each line at the ends of h that only changes the value of its key.
// Otherwise the choice in a conflict about one setting would also take back the changes of its neighbours.
func splitByKeys(base []string, h hunk) []hunk {
	var first, last []hunk
	hasPair := func() bool { return h.start < h.end && len(h.lines) > 0 }
	for hasPair() && sameKey(base[h.start], h.lines[0]) {
		first = append(first, hunk{h.start, h.start + 1, h.lines[:1], h.mine})
		h.start, h.lines = h.start+1, h.lines[1:]
	}
	for hasPair() && sameKey(base[h.end-1], h.lines[len(h.lines)-1]) {
		n := len(h.lines) - 1
		last = append(last, hunk{h.end - 1, h.end, h.lines[n:], h.mine})
		h.end, h.lines = h.end-1, h.lines[:n]
	}
	if h.start < h.end || len(h.lines) > 0 {
		first = append(first, h)
	}
	return append(first, last...) // Merge sorts them
}

// sameKey reports whether two lines are equal up to the end of a key of JSON, YAML or properties, or of a tag.
func sameKey(a, b string) bool {
	end := strings.IndexAny(a, ":=>")
	return end > 0 && strings.HasPrefix(b, a[:end+1])
}

// overlapping returns how many of the first hunks must be decided together, and the line where they end.
// Hunks that only touch are independent if one is in place. Otherwise the order of their lines is a guess.
func overlapping(hunks []hunk) (n, end int) {
	last := hunks[0] // the hunk that reaches furthest
	for n = 1; n < len(hunks); n++ {
		h := hunks[n]
		independent := h.start > last.end || h.start == last.end && (h.inPlace() || last.inPlace())
		if independent {
			break
		}
		if h.end >= last.end {
			last = h
		}
	}
	return n, last.end
}

// apply returns the lines from the start of a group of hunks on, with the hunks of one side.
func apply(base []string, group []hunk, mine bool) (lines []string) {
	done := group[0].start
	for _, h := range group {
		if h.mine == mine {
			lines = append(append(lines, base[done:h.start]...), h.lines...)
			done = h.end
		}
	}
	return append(lines, base[done:]...)
}
