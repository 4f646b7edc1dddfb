// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"paddock/internal/cli/terminal"
	"paddock/internal/ops/progress"
	"paddock/internal/ops/subtree"
	"paddock/zk"
)

// errUnlisted reports that a walk skipped part of the subtree.
var errUnlisted = badf("Some of the subtree could not be listed!")

// survey walks a subtree. It reports znodes that may not be read, and continues.
func (s *shell) survey(ctx context.Context, root string, r subtree.Reading, visit func(*subtree.Node) error) error {
	var unlisted error
	err := subtree.Walk(ctx, s.c, root, r, func(n *subtree.Node) error {
		err := visit(n)
		if n.Denied != nil {
			s.printError(n.Denied)
			unlisted = errUnlisted
		}
		return err
	})
	return cmp.Or(err, unlisted)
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

// allPaths returns root and the paths below it, parents first, and shows its progress.
func (s *shell) allPaths(ctx context.Context, root string) ([]string, error) {
	line, paths := s.progress(), []string{root}
	line.Start("listing", 0, "znodes")
	defer line.Clear()
	err := s.survey(ctx, root, subtree.Reading{}, func(n *subtree.Node) error {
		if line.Add(1); n.Denied != nil {
			line.Clear() // survey prints the error next
		}
		for _, name := range n.Children {
			paths = append(paths, subtree.Join(n.Path, name))
		}
		return nil
	})
	return paths, err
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
	paths, err := s.allPaths(ctx, a.word(0))
	if err != nil {
		return err
	}
	slices.Reverse(paths) // children before parents
	if !s.deletePaths(ctx, paths, int(batch)) {
		return badf("Failed to delete some node(s) in the subtree!")
	}
	return s.answer(object{"path": a.word(0), "deleted": len(paths)})
}

// deletePaths prints its errors, and reports whether there were none.
func (s *shell) deletePaths(ctx context.Context, paths []string, batch int) bool {
	line, ok := s.progress(), true
	line.Start("deleting", int64(len(paths)), "znodes")
	defer line.Clear()
	for part := range subtree.Batches(s.c, paths, batch, func(p string) int { return len(p) }) {
		ops := make([]zk.Op, len(part))
		for i, p := range part {
			ops[i] = zk.DeleteOp(p, zk.AnyVersion)
		}
		if _, err := s.c.Multi(ctx, ops...); err != nil {
			ok = false
			line.Clear()
			s.printError(err)
			var e *zk.Error
			if !errors.As(err, &e) || !strings.Contains(e.Op, "[") {
				break // the error is not about one znode, so the next batch would fail too
			}
		}
		line.Add(int64(len(part)))
	}
	return ok
}
