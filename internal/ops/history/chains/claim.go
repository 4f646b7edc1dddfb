// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A claim says that a line continues or replaces the history of a chain, since a time.
type claim struct {
	kind  string
	chain string
	since time.Time
}

// note returns the name of the claim's object. The time is rounded up, so that no earlier run seems to be later.
func (c claim) note() string { return fmt.Sprintf("%s%s-%d", c.kind, c.chain, c.since.UnixMilli()+1) }

func notesOf(claims []claim) (notes []string) {
	for _, c := range claims {
		notes = append(notes, c.note())
	}
	return notes
}

// parentIn returns the name of the chain that one of the claims continues.
func parentIn(claims []claim) (chain string, ok bool) {
	for _, c := range claims {
		if c.kind == continues {
			return c.chain, true
		}
	}
	return "", false
}

func (l *line) claims(kind string) (all []claim) {
	for _, c := range l.chains {
		for _, note := range c.notes(kind) {
			i := strings.LastIndexByte(note, '-')
			if ms, err := strconv.ParseInt(note[i+1:], 10, 64); err == nil && i > 0 {
				all = append(all, claim{kind, note[:i], time.UnixMilli(ms)})
			}
		}
	}
	return all
}

// historiesOf joins lines by their claims. A claim holds only while the history that it names has not been alive
// since: two ensembles that both write are two histories, whatever data they began with.
func historiesOf(lines []*line) []*history {
	t := new(target)
	for _, l := range lines {
		t.histories = append(t.histories, &history{lines: []*line{l}})
	}
	for _, kind := range []string{continues, replaces} {
		for _, l := range lines {
			for _, c := range l.claims(kind) {
				t.join(l, lineOf(lines, c.chain), c)
			}
		}
	}
	return t.histories
}

// join applies a claim of l on the line named, which is nil if its chains are gone.
func (t *target) join(l, named *line, c claim) {
	ours, theirs := t.historyOf(l), t.historyOf(named)
	if theirs == nil || theirs == ours || !slices.Contains(theirs.lines, named) || theirs.lastAlive().After(c.since) {
		return
	}
	if c.kind == continues {
		ours.lines = slices.Concat(theirs.lines, ours.lines)
	} else {
		ours.replaced = slices.Concat(ours.replaced, theirs.lines, theirs.replaced)
	}
	t.histories = slices.DeleteFunc(t.histories, func(h *history) bool { return h == theirs })
}

// inherited returns the notes of the claims of l and of the lines that it continues, on chains that still exist.
// Each new chain repeats them. Otherwise they could expire before the chains that they name, and split the history.
func (t *target) inherited(l *line) (notes []string) {
	lines := []*line{l}
	if h := t.historyOf(l); slices.Contains(h.lines, l) {
		lines = h.lines[:slices.Index(h.lines, l)+1]
	}
	for _, l := range lines {
		for _, c := range slices.Concat(l.claims(continues), l.claims(replaces)) {
			if lineOf(t.lines, c.chain) != nil {
				notes = append(notes, fmt.Sprintf("%s%s-%d", c.kind, c.chain, c.since.UnixMilli()))
			}
		}
	}
	return notes
}
