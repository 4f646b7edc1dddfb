// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"cmp"
	"context"

	"paddock/internal/cli/terminal"
	"paddock/internal/ops/progress"
	"paddock/internal/ops/subtree"
)

// survey walks a subtree. It reports znodes that may not be read, and continues.
func (s *shell) survey(ctx context.Context, root string, r subtree.Reading, visit func(*subtree.Node) error) error {
	return subtree.Survey(ctx, s.c, root, r, visit, s.printError)
}

// walk calls visit for path and all below it, in zkCli's order: the children of a znode,
// sorted, and then what is below each of them.
func (s *shell) walk(ctx context.Context, path string, visit func(string) error) error {
	return s.survey(ctx, path, subtree.Reading{}, func(n *subtree.Node) (err error) {
		if n.Depth == 0 {
			err = visit(path)
		}
		for i := 0; i < len(n.Children) && err == nil; i++ {
			err = cmp.Or(visit(subtree.Join(n.Path, n.Children[i])), ctx.Err())
		}
		return err
	})
}

// progress returns the display for a long command. With --json, stderr has only JSON.
func (s *shell) progress() progress.Reporter {
	if s.json {
		return progress.None
	}
	return terminal.NewProgress(s.err.w)
}

// deleteBatch is how many znodes deleteall removes in one transaction.
const deleteBatch = 1000

func runDeleteAll(ctx context.Context, s *shell, a *arguments) error {
	batch, err := a.number('b', deleteBatch)
	if err != nil {
		return err
	}
	if batch < 1 {
		return badf("-b argument must be greater than zero")
	}
	deleted, err := subtree.DeleteAll(ctx, s.c, a.word(0), int(batch), s.progress(), s.printError)
	if err != nil {
		return err
	}
	return s.answer(object{"path": a.word(0), "deleted": deleted})
}
