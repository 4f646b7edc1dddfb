// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/spf13/cobra"

	"paddock/internal/cli/output"
	"paddock/internal/cli/terminal"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/target"
	"paddock/internal/sys/display"
	"paddock/zk"
)

var errNoNode = errors.New("no such znode")

// pastFlags are the flags and arguments of history, diff and get.
type pastFlags struct {
	past.Query // diff compares Since with Until, and get reads at Until

	json, data, stat, raw bool
	clients               []string
}

func historyCommand() *cobra.Command {
	var opt pastFlags
	cmd := pastCommand(&opt, opt.history, "the transaction logs do not cover the requested range", &cobra.Command{
		Use:     "history PATH",
		Short:   "print who changed a znode or its descendants, and when",
		Example: "  paddock history /config --from /etc/zookeeper/zoo.cfg --since 2h",
		Args:    pastArgs(&opt, 1),
	})
	queryFlags(cmd, &opt.Query)
	clientFlags(cmd, &opt.Who, "only changes")
	f := cmd.Flags()
	f.BoolVar(&opt.data, "data", false, "print znode data")
	f.StringArrayVar(&opt.clients, "clients", nil,
		"also identify clients from this `FILE`: a client log, an audit log, Apache's log or cons output (repeatable)")
	return cmd
}

// clientFlags defines the flags that choose authors by more than their session. Their help begins with what.
func clientFlags(cmd *cobra.Command, who *past.Who, what string) {
	f := cmd.Flags()
	f.Func("user", what+" by this `USER`, such as digest:alice or alice (repeatable)", who.AddUser)
	f.Func("address", what+" from this `IP` address (repeatable)", who.AddAddress)
}

func (opt *pastFlags) history(ctx context.Context, files *past.Files, out *output.Records) error {
	found := false
	err := files.History(ctx, opt.Query, opt.clients, func(c past.Change, by past.Author) error {
		found = true
		return out.Change(c, by)
	}, out.Gap)
	searched := err == nil || errors.Is(err, past.ErrIncomplete)
	if searched && !found && opt.Path != "/" {
		opt.warnIfMissing(ctx, files)
	}
	return err
}

// warnIfMissing tells a misspelt path from a znode that nobody has changed.
func (opt *pastFlags) warnIfMissing(ctx context.Context, files *past.Files) {
	switch z, at, err := files.Znode(ctx, opt.Until, opt.Path); {
	case err != nil: // logs without a snapshot still have a history
		files.Warnf("no matching changes to %s, and cannot determine from the data files whether it exists", opt.Path)
	case z == nil:
		files.Warnf("%s does not exist at %s, and no matching changes to it were found", opt.Path, at)
	}
}

func diffCommand() *cobra.Command {
	var opt pastFlags
	cmd := pastCommand(&opt, opt.diff, "they differ", &cobra.Command{
		Use:     "diff POINT POINT [PATH]",
		Short:   "print the znodes that differ between two points in time",
		Example: "  paddock diff 1h now /config --from /etc/zookeeper/zoo.cfg --data",
		Args: func(cmd *cobra.Command, args []string) error {
			err := pastArgs(&opt, 2, &opt.Since, &opt.Until)(cmd, args)
			if err != nil && len(args) > 0 && filepath.Ext(args[0]) != "" && new(past.Moment).Set(args[0]) != nil {
				return fmt.Errorf("%w\nTo compare a file with a running server, write: paddock cli diff FILE", err)
			}
			return err
		},
	})
	cmd.Flags().BoolVar(&opt.data, "data", false, "print znode data")
	return cmd
}

func (opt *pastFlags) diff(ctx context.Context, files *past.Files, out *output.Records) error {
	different := 0
	from, to, err := files.Diff(ctx, opt.Path, opt.Since, opt.Until, func(d past.Difference) error {
		different++
		return out.Difference(d)
	})
	if err != nil {
		return err
	}
	return out.DiffEnd(from, to, different)
}

func getCommand() *cobra.Command {
	var opt pastFlags
	cmd := pastCommand(&opt, opt.get, "the znode did not exist", &cobra.Command{
		Use:     "get [--at POINT] PATH",
		Short:   "print a znode as of a point in time",
		Example: "  paddock get --at 10m /config --from /etc/zookeeper/zoo.cfg",
		Args:    pastArgs(&opt, 1),
	})
	f := cmd.Flags()
	f.Var(&opt.Until, "at", "read as of this point in time (default now)")
	f.BoolVar(&opt.stat, "stat", false, "print the stat and the ACL too")
	f.BoolVar(&opt.raw, "raw", false, "omit the trailing newline")
	cmd.MarkFlagsMutuallyExclusive("raw", "stat")
	cmd.MarkFlagsMutuallyExclusive("raw", "json")
	return cmd
}

func (opt *pastFlags) get(ctx context.Context, files *past.Files, out *output.Records) error {
	z, at, err := files.Znode(ctx, opt.Until, opt.Path)
	if err != nil {
		return err
	}
	if z == nil {
		return fmt.Errorf("%s: %w at %s", opt.Path, errNoNode, at)
	}
	if out.Data = true; opt.stat || opt.json {
		return out.ZnodeAt(at, z)
	}
	if terminal.Is(os.Stdout) {
		z.Data = []byte(display.Escape(string(z.Data)))
	}
	if !opt.raw {
		z.Data = append(z.Data, '\n')
	}
	_, err = out.Write(z.Data)
	return err
}

// pastArgs parses moments and then a path. The path is / if it is not required and missing.
func pastArgs(opt *pastFlags, required int, moments ...*past.Moment) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := checkQuotedTimes(args); err != nil {
			return err
		}
		if len(args) < required || len(args) > len(moments)+1 {
			return errors.New("usage: " + cmd.UseLine())
		}
		for i, m := range moments {
			if err := m.Set(args[i]); err != nil {
				return fmt.Errorf("%q: %w", args[i], err)
			}
		}
		opt.Path = append(args[len(moments):], "/")[0]
		if err := zk.CheckPath(opt.Path); err != nil {
			return err
		}
		return cmd.ValidateFlagGroups() // cobra's own check comes too late for status 2
	}
}

var timeOfDay = regexp.MustCompile(`^\d\d:\d\d:\d\d`)

// checkQuotedTimes recognizes the second half of a time that was copied from the console without quotes.
func checkQuotedTimes(args []string) error {
	if i := slices.IndexFunc(args, timeOfDay.MatchString); i >= 0 {
		return fmt.Errorf("unexpected argument %q: put a date and its time in quotes", args[i])
	}
	return nil
}

// pastCommand completes cmd. finding says when its exit status is 1.
func pastCommand(opt *pastFlags, run func(context.Context, *past.Files, *output.Records) error, finding string, cmd *cobra.Command) *cobra.Command {
	from := fromFlag(cmd)
	cmd.Flags().BoolVar(&opt.json, "json", false, "print one JSON object per line")
	cmd.Long = fmt.Sprintf("%s\n\nReads a server's logs and snapshots. The server can be running.\n%s\n"+
		"The exit status is 1 if %s, and 2 on error.", cmd.Short, localHelp+"\n"+momentHelp, finding)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		endOnSignals() // nothing is written, and a pipe may block
		since, until := opt.Since, opt.Until
		if cmd.Name() == "diff" && since.IsLatest() { // there it means now, and not the beginning
			since, until = until, since
		}
		if cmd.Name() == "history" && since.IsLatest() { // so that a backup names the chains that are not read
			since = past.AtZxid(0)
		}
		var files *past.Files
		var err error
		if cmd.Flags().Changed("from") {
			files, err = openPeriod(*from, since, until)
		} else {
			r := newResolver()
			r.Kind, r.Given = target.Anonymous, cmd.Flags().Changed
			files, _, err = r.LocalFiles(cmd.Context())
		}
		if err != nil && cmd.Name() == "get" && !cmd.Flags().Changed("from") {
			err = fmt.Errorf("%w\n%s", err, liveGetHint(opt.Path))
		}
		if err == nil {
			out := output.NewRecords(os.Stdout, opt.json)
			out.Data, out.Progress = opt.data, files.Progress
			files.Warn = func(text string) { out.Flush(); printWarning(text) } // after the records that it is about
			err = run(cmd.Context(), files, out)
			err = cmp.Or(out.Flush(), err)
		}
		switch {
		case errors.Is(err, output.ErrDifferent):
			return errors.New("") // the output says it
		case err == nil, errors.Is(err, past.ErrIncomplete), errors.Is(err, errNoNode):
			return err
		}
		return &exitError{2, err}
	}
	return cmd
}
