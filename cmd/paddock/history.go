// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"paddock/internal/ops/history"
	"paddock/internal/ops/inspect"
	"paddock/internal/ops/past"
	"paddock/zk"
)

func historyCommand() *cobra.Command {
	var opt history.Options
	cmd := pastCommand(&opt, (*history.Tool).History, "the logs lack a part of the range", &cobra.Command{
		Use:     "history PATH",
		Short:   "print who changed a znode or its descendants, and when",
		Example: "  paddock history /config --from /etc/zookeeper/zoo.cfg --since 2h",
		Args:    pastArgs(&opt, 1),
	})
	f := cmd.Flags()
	f.Var(&opt.Since, "since", "only changes from this moment on")
	f.Var(&opt.Until, "until", "only changes up to this moment")
	f.BoolVar(&opt.Data, "data", false, "print the data of znodes")
	f.StringArrayVar(&opt.Clients, "clients", nil,
		"name clients from this `FILE` too: a client log, an audit log, Apache's log or an answer to cons (repeatable)")
	return cmd
}

func diffCommand() *cobra.Command {
	var opt history.Options
	cmd := pastCommand(&opt, (*history.Tool).Diff, "they differ", &cobra.Command{
		Use:     "diff MOMENT MOMENT [PATH]",
		Short:   "print the znodes that differ between two moments",
		Example: "  paddock diff 1h now /config --from /etc/zookeeper/zoo.cfg --data",
		Args:    pastArgs(&opt, 2, &opt.Since, &opt.Until),
	})
	cmd.Flags().BoolVar(&opt.Data, "data", false, "print the data of znodes")
	return cmd
}

func getCommand() *cobra.Command {
	var opt history.Options
	cmd := pastCommand(&opt, (*history.Tool).Get, "the znode did not exist", &cobra.Command{
		Use:     "get [--at MOMENT] PATH",
		Short:   "print a znode as it was at a moment",
		Example: "  paddock get --at 10m /config --from /etc/zookeeper/zoo.cfg",
		Args:    pastArgs(&opt, 1),
	})
	f := cmd.Flags()
	f.Var(&opt.Until, "at", "read at this moment (default now)")
	f.BoolVar(&opt.Stat, "stat", false, "print the stat and the ACL too")
	f.BoolVar(&opt.Raw, "raw", false, "add no newline to the data")
	cmd.MarkFlagsMutuallyExclusive("raw", "stat")
	cmd.MarkFlagsMutuallyExclusive("raw", "json")
	return cmd
}

// pastArgs parses moments and then a path. The path is / if it is not required and missing.
func pastArgs(opt *history.Options, required int, moments ...*past.Moment) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < required || len(args) > len(moments)+1 {
			return errors.New("usage: " + cmd.UseLine())
		}
		for i, m := range moments {
			if err := m.Set(args[i]); err != nil {
				return fmt.Errorf("%q: %w", args[i], err)
			}
		}
		opt.Path = append(args[len(moments):], "/")[0]
		return cmp.Or(zk.CheckPath(opt.Path), cmd.ValidateFlagGroups()) // cobra's own check comes too late for status 2
	}
}

// pastCommand completes cmd. finding says when its exit status is 1.
func pastCommand(opt *history.Options, run history.Command, finding string, cmd *cobra.Command) *cobra.Command {
	from := fromFlag(cmd)
	cmd.Flags().BoolVar(&opt.JSON, "json", false, "print one JSON object a line")
	cmd.Long = fmt.Sprintf("%s\n\nIt reads the logs and snapshots of a server, which may be running.\n%s\n"+
		"The exit status is 1 if %s, and 2 after an error.", cmd.Short, momentHelp, finding)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		endOnSignals() // nothing is written, and a pipe may block
		files, err := openFiles(*from)
		if err == nil {
			err = history.Run(cmd.Context(), run, files, *opt, os.Stdout)
		}
		switch {
		case errors.Is(err, inspect.ErrDifferent):
			return errors.New("") // the output says it
		case err == nil, errors.Is(err, history.ErrIncomplete), errors.Is(err, history.ErrNoNode):
			return err
		}
		return &exitError{2, err}
	}
	return cmd
}
