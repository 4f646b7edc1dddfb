// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"bytes"
	"context"
	"fmt"
	"path"
	"regexp"
	"strconv"
	"strings"
	"time"

	"paddock/internal/ops/subtree"
)

// A filter is one condition of find.
type filter func(*subtree.Node) bool

// filters make the conditions from the values of their options. They return nil for a bad value.
var filters = []struct {
	option byte
	parse  func(value string) filter
	hint   string
}{
	{'n', nameFilter, "-name takes a pattern such as 'lock-*'"},
	{'t', typeFilter, "-type takes ephemeral or persistent"},
	{'s', sizeFilter, "-size takes bytes: 100, +100 or -100"},
	{'m', ageFilter, "-mtime takes an age with a sign: +24h or -10m"},
}

func nameFilter(pattern string) filter {
	if _, err := path.Match(pattern, ""); err != nil {
		return nil
	}
	return func(n *subtree.Node) bool {
		ok, _ := path.Match(pattern, path.Base(n.Path))
		return ok
	}
}

func typeFilter(kind string) filter {
	if kind != "ephemeral" && kind != "persistent" {
		return nil
	}
	return func(n *subtree.Node) bool {
		return n.Denied == nil && (n.Stat.EphemeralOwner != 0) == (kind == "ephemeral")
	}
}

func sizeFilter(value string) filter {
	size, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		return nil
	}
	return func(n *subtree.Node) bool {
		return n.Denied == nil && compares(value[0], int64(n.Stat.DataLength), size)
	}
}

func ageFilter(value string) filter {
	age, err := time.ParseDuration(value)
	if err != nil || !strings.ContainsAny(value[:1], "+-") {
		return nil
	}
	now := time.Now().UnixMilli()
	return func(n *subtree.Node) bool {
		return n.Denied == nil && compares(value[0], now-n.Stat.Mtime, age.Milliseconds())
	}
}

// compares reads the sign of a number as find does: more than, less than, or exactly.
func compares(sign byte, have, number int64) bool {
	switch sign {
	case '+':
		return have > number
	case '-':
		return have < -number
	}
	return have == number
}

func runFind(ctx context.Context, s *shell, a *arguments) error {
	levels, err := a.levels(0)
	if err != nil {
		return err
	}
	var all []filter
	for _, f := range filters {
		if a.has(f.option) {
			accepts := f.parse(a.values[f.option])
			if accepts == nil {
				return badf("%s", f.hint)
			}
			all = append(all, accepts)
		}
	}
	return s.survey(ctx, a.root(0), subtree.Reading{Levels: levels}, func(n *subtree.Node) error {
		for _, accepts := range all {
			if !accepts(n) {
				return nil
			}
		}
		return s.answer(nodeJSON(n), n.Path)
	})
}

func runGrep(ctx context.Context, s *shell, a *arguments) error {
	pattern := a.word(0)
	if a.has('F') {
		pattern = regexp.QuoteMeta(pattern)
	}
	if a.has('i') {
		pattern = "(?i)" + pattern
	}
	re, err := regexp.Compile(pattern)
	if err != nil {
		return err
	}
	found := false
	err = s.survey(ctx, a.root(1), subtree.Reading{Data: true}, func(n *subtree.Node) error {
		found = s.printMatches(n, re, a.has('l')) || found
		return s.out.err
	})
	if err == nil && !found {
		return badf("No match")
	}
	return err
}

func (s *shell) printMatches(n *subtree.Node, re *regexp.Regexp, onlyPath bool) (found bool) {
	number := 0
	for line := range bytes.Lines(n.Data) {
		number++
		line = bytes.TrimRight(line, "\r\n")
		switch {
		case !re.Match(line):
			continue
		case onlyPath:
			s.answer(object{"path": n.Path}, n.Path)
			return true
		case s.json:
			s.emit(object{"path": n.Path, "line": number}.withData(line))
		case !found && !subtree.IsText(n.Data):
			fmt.Fprintf(s.out, "%s: binary data matches\n", s.out.paint(blue, n.Path))
			return true
		default:
			fmt.Fprintf(s.out, "%s:%s\n", s.out.paint(blue, n.Path), s.safe(string(line)))
		}
		found = true
	}
	return found
}
