// SPDX-License-Identifier: Apache-2.0

package value

import (
	"cmp"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/aymanbagabas/go-udiff"

	"paddock/internal/ops/znodes/subtree"
)

// maxDiffLines bounds the lines of a Diff.
const maxDiffLines = 5000

// A Diff says how two values differ.
type Diff struct {
	Same  bool   `json:"same"` // also in null against empty
	Lines []Line `json:"lines"`
	Note  string `json:"note,omitempty"` // what the lines do not show

	Indented bool `json:"indented,omitempty"` // the lines are those of the indented values
}

// A Line is one of a unified diff. Its numbers count from 1, and are 0 on the side that lacks it.
type Line struct {
	Kind string `json:"kind"` // "same", "removed", "added", or "gap" between two hunks
	Old  int    `json:"old,omitempty"`
	New  int    `json:"new,omitempty"`
	Text string `json:"text"`

	// Parts is the text of a line that has changed within: "same", "changed", or "skipped" in place of a long unchanged part.
	Parts []Token `json:"parts,omitempty"`
}

// Same reports whether two values are equal. Null is not the same as empty.
func Same(a, b []byte) bool { return subtree.SameData(a, b) }

// Compare returns the diff of two values' texts. If only one is binary, both are shown as hex.
func Compare(a, b *Value) Diff { return compare(a, b, false) }

// CompareIndented is like Compare, but indents compact JSON and XML, unless that would hide the change.
func CompareIndented(a, b *Value) Diff { return compare(a, b, true) }

func compare(a, b *Value, indent bool) Diff {
	d := Diff{Same: Same(a.Data, b.Data), Lines: []Line{}}
	if d.Same {
		return d
	}
	if a.IsBinary() || b.IsBinary() {
		a, b = new(*a), new(*b)
		a.Format, b.Format = Hex, Hex
	} else {
		a, b = a.escaped(), b.escaped()
	}
	before, after := a.Text(), b.Text()
	left, right := before, after
	if indent {
		left, right = cmp.Or(a.Indented(), before), cmp.Or(b.Indented(), after)
	}
	if left == right {
		left, right = before, after
	}
	d.Lines, d.Indented = CompareLines(left, right), left != before || right != after
	switch {
	case len(d.Lines) > maxDiffLines:
		d.Lines, d.Note = d.Lines[:maxDiffLines], fmt.Sprintf("The diff has %d more lines.", len(d.Lines)-maxDiffLines)
	case b.Data == nil:
		d.Note = "The value becomes null."
	case a.Data == nil && len(b.Data) == 0:
		d.Note = "The value was null and becomes empty."
	case before == after:
		d.Note = "The values differ only in their line ends, their compression, or bytes that are not text."
	case before == "" || after == "":
	case strings.HasSuffix(before, "\n") && !strings.HasSuffix(after, "\n"):
		d.Note = "The value loses its final line end."
	case strings.HasSuffix(after, "\n") && !strings.HasSuffix(before, "\n"):
		d.Note = "The value gains a final line end."
	}
	return d
}

// IsBinary reports whether v is shown as hex, and not just for want of a character set.
func (v *Value) IsBinary() bool { return v.Format == Hex && !v.NeedsCharset }

// escaped returns v with \xNN for each byte beyond ASCII if it needs a character set, since a diff offers none.
func (v *Value) escaped() *Value {
	if !v.NeedsCharset {
		return v
	}
	text := new(*v)
	text.Format, text.plain = Text, nil
	for _, b := range v.plain {
		if b < utf8.RuneSelf {
			text.plain = append(text.plain, b)
		} else {
			text.plain = fmt.Appendf(text.plain, `\x%02x`, b)
		}
	}
	return text
}

// CompareLines returns the lines that differ between two texts, with three lines around them.
func CompareLines(before, after string) []Line {
	lines := []Line{}
	u, err := udiff.ToUnifiedDiff("", "", before, udiff.Lines(before, after), udiff.DefaultContextLines)
	if err != nil {
		panic(err) // the edits were made for this text
	}
	shift := 0 // of the new line numbers
	for i, h := range u.Hunks {
		if i > 0 {
			lines = append(lines, Line{Kind: "gap"})
		}
		at := h.FromLine
		for _, l := range h.Lines {
			switch text := strings.TrimSuffix(l.Content, "\n"); l.Kind {
			case udiff.Delete:
				lines = append(lines, Line{Kind: "removed", Old: at, Text: text})
				at, shift = at+1, shift-1
			case udiff.Insert:
				lines = append(lines, Line{Kind: "added", New: at + shift, Text: text})
				shift++
			default:
				lines = append(lines, Line{Kind: "same", Old: at, New: at + shift, Text: text})
				at++
			}
		}
	}
	markChanges(lines[:min(len(lines), maxDiffLines)])
	return lines
}
