// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"strings"

	"paddock/internal/ops/znodes/space"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/ops/znodes/znode"
)

// root returns the i-th word, or "/" if there is none. An empty word stays an invalid path.
func (a *arguments) root(i int) string {
	if i < len(a.words) {
		return a.words[i]
	}
	return "/"
}

// levels returns the number of levels that the depth in -d covers, or missing without -d.
func (a *arguments) levels(missing int) (int, error) {
	depth, err := a.number('d', int32(missing-1))
	if err == nil && a.has('d') && depth < 0 {
		err = badf("The depth must not be negative")
	}
	return int(depth) + 1, err
}

// survey walks a subtree. It reports znodes that may not be read, and continues.
func (s *shell) survey(ctx context.Context, root string, r subtree.Reading, visit func(*subtree.Node) error) error {
	return subtree.Survey(ctx, s.c, root, r, visit, s.printError)
}

func nodeJSON(n *subtree.Node) object {
	o := object{"path": n.Path, "depth": n.Depth}
	if n.Denied == nil {
		o["stat"] = znode.StatOf(n.Stat)
	}
	return o
}

func runTree(ctx context.Context, s *shell, a *arguments) error {
	levels, err := a.levels(0)
	if err != nil {
		return err
	}
	var rails []string // what each ancestor draws beside its descendants
	return s.survey(ctx, a.root(0), subtree.Reading{Levels: levels}, func(n *subtree.Node) error {
		if s.json {
			return writeJSON(s.out, nodeJSON(n))
		}
		branch, rail, name := "├── ", "│   ", path.Base(n.Path)
		if n.Depth == 0 {
			branch, rail, name = "", "", n.Path
		} else if n.Last {
			branch, rail = "└── ", "    "
		}
		rails = append(rails[:n.Depth], rail)
		_, err := fmt.Fprintln(s.out, strings.Join(rails[:n.Depth], "")+branch+s.label(n, name))
		return err
	})
}

func (s *shell) label(n *subtree.Node, name string) string {
	switch {
	case n.Stat.NumChildren > 0:
		return s.out.paint(blue, name)
	case n.Stat.EphemeralOwner != 0:
		return s.out.paint(yellow, name) + " (ephemeral)"
	}
	return s.out.safe(name)
}

// runDu prints children before their parent, as du does.
func runDu(ctx context.Context, s *shell, a *arguments) error {
	levels, err := a.levels(2)
	if err != nil {
		return err
	}
	totals := space.Counter{Levels: levels, Done: func(t space.Total, _ int) {
		s.answer(t, fmt.Sprintf("%d\t%d\t%s", t.Bytes, t.Znodes, t.Path))
	}}
	err = s.survey(ctx, a.root(0), subtree.Reading{}, func(n *subtree.Node) error {
		totals.Add(n)
		return s.out.err
	})
	if err != nil && err != subtree.ErrUnlisted {
		return err
	}
	totals.Close()
	return cmp.Or(s.out.err, err)
}
