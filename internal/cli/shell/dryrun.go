// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"cmp"
	"context"
	"fmt"

	"paddock/internal/ops/znodes/subtree"
)

var dryRunOption = map[string]string{"--dry-run": "-n"}

// wouldDo prints one change of a dry run.
func (s *shell) wouldDo(ctx context.Context, action subtree.Action, path string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return s.answer(object{"action": action, "path": path}, string(action)+" "+path)
}

// summary prints the last line of a command that has a dry run. That also names its server and its moment.
func (s *shell) summary(o object, dry bool, text string) error {
	if o["dryRun"] = dry; dry {
		text += " (dry run)"
		if !s.json {
			defer s.warn("Nothing was written. The dry run read from %s at zxid %s.", s.login.Servers, s.c.LastZxid())
		}
	}
	return s.answer(o, text)
}

// dryRunOnSubtree prints what deleteall or setAcl -R would do. Deletions come in their order, and ACLs parents first.
func (s *shell) dryRunOnSubtree(ctx context.Context, a *arguments, action subtree.Action) error {
	paths, unlisted, err := subtree.Paths(ctx, s.c, a.word(0), s.progress(), s.printError)
	if err != nil {
		return err
	}
	defer paths.Close()
	field, words := "aclsSet", "ACLs set"
	if action == subtree.Delete {
		if unlisted != nil { // deleteall would delete nothing
			return unlisted
		}
		field, words = "deleted", "deleted"
	}
	if err := paths.Backward(func(path *string) error { return s.wouldDo(ctx, action, *path) }); err != nil {
		return err
	}
	return cmp.Or(s.summary(object{"path": a.word(0), field: paths.Len()}, true, fmt.Sprint(paths.Len(), " ", words)), unlisted)
}
