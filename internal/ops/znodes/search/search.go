// SPDX-License-Identifier: Apache-2.0

// Package search looks for a pattern in the names and values of a subtree. It leaves the server
// half of the time, so that other clients hardly notice it.
package search

import (
	"context"
	"path"
	"regexp"
	"strings"
	"time"
	"unicode/utf8"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/ops/znodes/value"
	"paddock/zk"
)

const (
	burst  = 10 * time.Millisecond // of work between two pauses
	around = 60                    // bytes of an excerpt on each side of the match, and of the match
)

// A Query says where to look for what.
type Query struct {
	Root          string
	Pattern       *regexp.Regexp
	Names, Values bool
	Path          *regexp.Regexp // if not nil, a name also matches if its whole path has this pattern
}

// A Match is the first place in a znode that has the pattern.
type Match struct {
	Path   string `json:"path"`
	Label  string `json:"label"`          // of the last name
	In     string `json:"in"`             // "name" or "value"
	Line   int    `json:"line,omitempty"` // of a value
	Before string `json:"before"`
	Text   string `json:"text"`
	After  string `json:"after"`
}

// Counts say how far a search has come.
type Counts struct {
	Visited    int `json:"visited"`
	Unreadable int `json:"unreadable"`
}

// Run calls each after every znode, with its match or nil. Names are searched as they are and as
// [value.Label] shows them, and values as [value.Open] unpacks and decodes them.
func Run(ctx context.Context, c *zk.Client, q Query, each func(*Match, Counts) error) error {
	var counts Counts
	began := time.Now()
	return subtree.Walk(ctx, c, q.Root, subtree.Reading{Data: q.Values}, func(n *subtree.Node) error {
		if counts.Visited++; n.Denied != nil {
			counts.Unreadable++
		}
		if err := each(q.match(n), counts); err != nil {
			return err
		}
		if worked := time.Since(began); worked >= burst {
			select {
			case <-time.After(min(worked, time.Second)):
			case <-ctx.Done():
			}
			began = time.Now()
		}
		return ctx.Err()
	})
}

func (q *Query) match(n *subtree.Node) (m *Match) {
	name := path.Base(n.Path)
	label := value.Label(name)
	if q.Names {
		if m = find(q.Pattern, label, "name"); m == nil && label != name {
			m = find(q.Pattern, name, "name")
		}
	}
	if m == nil && q.Names && q.Path != nil {
		m = find(q.Path, n.Path, "name")
	}
	if m == nil && len(n.Data) > 0 {
		m = findInValue(q.Pattern, n.Data)
	}
	if m != nil {
		m.Path, m.Label = n.Path, label
	}
	return m
}

// findInValue tries each character set for text that is not UTF-8.
func findInValue(pattern *regexp.Regexp, data []byte) *Match {
	v := value.Open(data, value.View{Format: value.Text})
	for _, v.Charset = range []string{value.UTF8, value.GBK, value.Latin1} {
		if m := find(pattern, v.Text(), "value"); m != nil || !v.NeedsCharset {
			return m
		}
	}
	return nil
}

func find(pattern *regexp.Regexp, text, in string) *Match {
	at := pattern.FindStringIndex(text)
	if at == nil {
		return nil
	}
	// whole moves an offset back to the start of a character.
	whole := func(i int) int {
		for i = max(0, min(i, len(text))); i > 0 && i < len(text) && !utf8.RuneStart(text[i]); {
			i--
		}
		return i
	}
	start, end := at[0], min(at[1], whole(at[0]+around))
	before := text[whole(start-around):start]
	after, _, _ := strings.Cut(text[end:whole(end+around)], "\n")
	m := &Match{In: in, Before: before[strings.LastIndexByte(before, '\n')+1:], Text: text[start:end], After: after}
	if in == "value" {
		m.Line = 1 + strings.Count(text[:start], "\n")
	}
	return m
}
