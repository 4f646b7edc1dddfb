// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"bytes"
	"context"
	"fmt"
	"regexp"

	"paddock/internal/ops/znodes/subtree"
)

// filters make the conditions from the values of their options.
var filters = []struct {
	option byte
	parse  func(value string) subtree.Filter
	hint   string
}{
	{'n', subtree.NameFilter, "-name takes a pattern such as 'lock-*'"},
	{'t', subtree.TypeFilter, "-type takes ephemeral or persistent"},
	{'s', subtree.SizeFilter, "-size takes bytes: 100, +100 or -100"},
	{'m', subtree.AgeFilter, "-mtime takes an age with a sign: +24h or -10m"},
	{'D', subtree.MinDepthFilter, "-mindepth takes a depth, such as 1"},
}

func runFind(ctx context.Context, s *shell, a *arguments) error {
	levels, err := a.levels(0)
	if err != nil {
		return err
	}
	var all []subtree.Filter
	for _, f := range filters {
		if a.has(f.option) {
			accepts := f.parse(a.values[f.option])
			if accepts == nil {
				return badf("%s", f.hint)
			}
			all = append(all, accepts)
		}
	}
	visit := func(n *subtree.Node) error { return s.answer(nodeJSON(n), n.Path) }
	return subtree.Find(ctx, s.c, a.root(0), levels, all, visit, s.printError)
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
			writeJSON(s.out, object{"path": n.Path, "line": number}.withData(line))
		case !found && !subtree.IsText(n.Data):
			fmt.Fprintf(s.out, "%s: binary data matches\n", s.out.paint(blue, n.Path))
			return true
		default:
			fmt.Fprintf(s.out, "%s:%s\n", s.out.paint(blue, n.Path), s.out.safe(string(line)))
		}
		found = true
	}
	return found
}
