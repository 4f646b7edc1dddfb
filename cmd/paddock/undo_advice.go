// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"paddock/internal/cli/output"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/undo"
	"paddock/internal/ops/target"
)

// notCarried are the flags that say what one run selects, asks and prints. A dry run advises dry runs.
var notCarried = []string{"since", "until", "session", "user", "address", "values", "acls", "creates",
	"interactive", "force", "json"}

// A carriedFlag is one that the advised commands repeat, such as --server.
type carriedFlag struct {
	name string
	args []string
}

// carry keeps the flags as they were typed, since some do not remember their values.
func (w *writeFlags) carry(cmd *cobra.Command) error {
	typed := pflag.NewFlagSet("", pflag.ContinueOnError)
	typed.AddFlagSet(cmd.Flags())
	ofUndo := undoCommand().Flags() // restore has more
	return typed.ParseAll(w.conn.Args, func(f *pflag.Flag, value string) error {
		args := []string{"--" + f.Name, value}
		switch {
		case ofUndo.Lookup(f.Name) == nil, slices.Contains(notCarried, f.Name):
			return nil
		case f.NoOptDefVal == "":
		case value == f.NoOptDefVal:
			args = args[:1]
		default:
			args = []string{args[0] + "=" + value}
		}
		w.carried = append(w.carried, carriedFlag{f.Name, args})
		return nil
	})
}

func (w *writeFlags) carriedFlags(except ...string) string {
	var args []string
	for _, f := range w.carried {
		if !slices.Contains(except, f.name) {
			args = append(args, f.args...)
		}
	}
	return strings.Join(target.QuoteArgs(args), " ")
}

// takeBack returns the command that reverts a plan's writes. A backup or a copy of the files will not have them.
func (w *writeFlags) takeBack(plan *undo.Plan, files *past.Files) string {
	_, ofAServer := files.Note()
	if w.namedSource && (w.conn.SourceDoubt != nil || files.Config == nil && !ofAServer) {
		return plan.TakeBack(w.carriedFlags("from") + " --from ZOO_CFG")
	}
	return plan.TakeBack(w.carriedFlags())
}

func (w *writeFlags) printNextSteps(plan *undo.Plan, takeBack string) {
	switch {
	case plan.Summary().Total() == 0 && incomplete(plan) == nil:
		fmt.Fprintln(os.Stderr, "Nothing to do: the znodes are already as they were.")
	case w.dryRun:
		output.UndoScope(os.Stderr, plan, w.conn.Servers)
	case takeBack != "":
		fmt.Fprintln(os.Stderr, "To take this back:", takeBack)
	}
	if again := plan.Again(); again != "" && !w.dryRun {
		fmt.Fprintln(os.Stderr, "To undo again:", again)
	}
}
