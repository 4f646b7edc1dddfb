// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"paddock/internal/cli/output"
	"paddock/internal/cli/zktoolkit"
	"paddock/internal/ops/history/chains"
	"paddock/internal/ops/history/inspect"
	"paddock/internal/ops/history/past"
)

const sourceHelp = "A SOURCE is a file, a zoo.cfg, a data directory, DATADIR,DATALOGDIR or a backup. It can be in use."

func logCommand() *cobra.Command {
	return commandGroup("log", "read, check and repair transaction logs",
		inspectCommand("print SOURCE...", "print transactions", cobra.MinimumNArgs(1), printLogs, filterFlags),
		inspectCommand("verify SOURCE...", "verify checksums and zxid order",
			cobra.MinimumNArgs(1), verifier(inspect.VerifyLogs, (*output.Records).LogCheck)),
		inspectCommand("compare SOURCE SOURCE", "print the transactions that differ",
			cobra.ExactArgs(2), compareLogs, filterFlags, overlapFlag),
		inspectCommand("chop FILE --at POINT --output FILE", "copy a log up to a transaction",
			cobra.ExactArgs(1), chopLog, requiredAtFlag, outputFlag),
		inspectCommand("repair FILE --output FILE", "write a repaired copy of a log",
			cobra.ExactArgs(1), repairLog, repairFlags, outputFlag))
}

func snapshotCommand() *cobra.Command {
	return commandGroup("snapshot", "read, check and rebuild snapshots",
		inspectCommand("print SOURCE", "print znodes and sessions",
			cobra.ExactArgs(1), printTree, filterFlags, atFlag),
		inspectCommand("verify SOURCE...", "check snapshots, and the tree that a server would start with",
			cobra.MinimumNArgs(1), verifier(inspect.VerifySnapshots, (*output.Records).TreeCheck)),
		inspectCommand("compare SOURCE SOURCE", "print the znodes and sessions that differ",
			cobra.ExactArgs(2), compareTrees, filterFlags, atFlag),
		inspectCommand("chop SOURCE --at POINT --output DIR", "write a data directory with the tree as of a transaction",
			cobra.ExactArgs(1), rebuildTree, requiredAtFlag, outputFlag),
		inspectCommand("repair SOURCE --output DIR", "write a data directory from the newest readable snapshot and the logs",
			cobra.ExactArgs(1), rebuildTree, acceptLossFlag, outputFlag))
}

func toolkitCommand() *cobra.Command {
	group := commandGroup("toolkit", "drop-in replacements for Apache ZooKeeper's file tools")
	for _, tool := range zktoolkit.Tools {
		group.AddCommand(&cobra.Command{
			Use:                tool.Name + " [ARG...]",
			Short:              "the command behind " + tool.Script,
			DisableFlagParsing: true,
			RunE: func(_ *cobra.Command, args []string) error {
				endOnSignals()
				if code := tool.Run(args, os.Stdin, os.Stdout, os.Stderr); code != 0 {
					return &exitError{code, errors.New("")}
				}
				return nil
			},
		})
	}
	return group
}

// commandGroup returns a parent of commands. Without RunE, cobra would answer a misspelled
// subcommand with status 0.
func commandGroup(name, short string, commands ...*cobra.Command) *cobra.Command {
	group := &cobra.Command{
		Use: name, Short: short, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	group.AddCommand(commands...)
	return group
}

// An inspection is one run of a command of log or snapshot.
type inspection struct {
	inspect.Filter
	inspect.Risks
	at                  past.Moment
	json, data, overlap bool
	acceptLoss          bool
	output              string
	needsAt             bool
	from                []string

	sources []*past.Files
	out     *output.Records
}

type (
	inspectFunc  func(context.Context, *inspection) error
	inspectFlags func(*cobra.Command, *inspection)
)

func printLogs(ctx context.Context, in *inspection) error {
	for _, files := range in.sources {
		if err := inspect.ReadLogs(ctx, files, &in.Filter, func(op inspect.Op) error { return in.out.Op(op) }); err != nil {
			return err
		}
	}
	return nil
}

func printTree(ctx context.Context, in *inspection) error {
	return inspect.ReadTree(ctx, in.sources[0], in.at, &in.Filter, func(item inspect.Item) error { return in.out.Item(item) })
}

func compareLogs(ctx context.Context, in *inspection) error {
	return in.out.Tally(inspect.CompareLogs(ctx, in.sources[0], in.sources[1], &in.Filter, in.overlap, in.out.Ops))
}

func compareTrees(ctx context.Context, in *inspection) error {
	return in.out.Tally(inspect.CompareTrees(ctx, in.sources[0], in.sources[1], in.at, &in.Filter, in.out.Items))
}

func chopLog(ctx context.Context, in *inspection) error {
	c, err := inspect.ChopLog(ctx, in.sources[0], in.at, in.output)
	return in.out.LogCopy(in.output, c, err)
}

func repairLog(ctx context.Context, in *inspection) error {
	c, err := inspect.RepairLog(ctx, in.sources[0], in.Risks, in.output)
	return in.out.LogCopy(in.output, c, err)
}

func rebuildTree(ctx context.Context, in *inspection) error {
	in.sources[0].AcceptLoss = in.acceptLoss
	s, err := inspect.Rebuild(ctx, in.sources[0], in.at, in.output)
	if err != nil {
		return err
	}
	return in.out.Rebuilt(in.output, s)
}

// verifier returns a command that checks all sources, whatever it finds. It reports each error once.
func verifier[C any](verify func(context.Context, *past.Files) ([]C, error), print func(*output.Records, C) error) inspectFunc {
	return func(ctx context.Context, in *inspection) (all error) {
		for _, files := range in.sources {
			checks, err := verify(ctx, files)
			all = errors.Join(all, err)
			for _, c := range checks {
				if err := print(in.out, c); err != nil && !errors.Is(all, err) {
					all = errors.Join(all, err)
				}
			}
		}
		return all
	}
}

func inspectCommand(use, short string, args cobra.PositionalArgs, run inspectFunc, flags ...inspectFlags) *cobra.Command {
	var in inspection
	cmd := &cobra.Command{
		Use: use, Short: short,
		Args: func(cmd *cobra.Command, given []string) error {
			switch in.from = append(in.from, given...); {
			case args(cmd, in.from) != nil:
				return errors.New("usage: " + cmd.UseLine())
			case in.needsAt && !cmd.Flags().Changed("at"):
				return errors.New("--at is required")
			case cmd.Flags().Lookup("output") != nil && in.output == "":
				return errors.New("--output is required")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, _ []string) error {
			endOnSignals()
			for _, name := range in.from {
				files, err := in.open(name)
				if err != nil {
					return &exitError{2, err}
				}
				files.Warn, in.sources = printWarning, append(in.sources, files)
			}
			in.out = output.NewRecords(cmd.OutOrStdout(), in.json)
			in.out.Data = in.data
			err := output.AdviseOnKind(run(cmd.Context(), &in))
			err = cmp.Or(in.out.Flush(), err)
			if err == nil || errors.Is(err, output.ErrDamaged) || errors.Is(err, output.ErrDifferent) {
				return err
			}
			return &exitError{2, err}
		},
	}
	cmd.Flags().BoolVar(&in.json, "json", false, "print one JSON object per line")
	cmd.Flags().StringArrayVar(&in.from, "from", nil, "read this `SOURCE`, as if it were the first argument")
	for _, add := range flags {
		add(cmd, &in)
	}
	cmd.Long = inspectHelp(cmd)
	return cmd
}

// inspectHelp explains only the arguments and exit statuses that cmd has.
func inspectHelp(cmd *cobra.Command) string {
	lines := []string{cmd.Short, ""}
	if !strings.Contains(cmd.Use, "SOURCE") {
		lines = append(lines, "The input FILE is a single transaction log. It is not modified.")
	} else {
		lines = append(lines, sourceHelp)
	}
	if cmd.Flags().Lookup("at") != nil || cmd.Flags().Lookup("since") != nil {
		lines = append(lines, momentHelp)
	}
	switch cmd.Name() {
	case "verify":
		lines = append(lines, "The exit status is 1 if the files are corrupt, and 2 on error.")
	case "compare":
		lines = append(lines, "The exit status is 1 if the sources differ, and 2 on error.")
	default:
		lines = append(lines, "The exit status is 2 on error.")
	}
	return strings.Join(lines, "\n")
}

func (in *inspection) open(name string) (*past.Files, error) {
	if !chains.In(name) {
		return past.LocateFile(name)
	}
	files, err := openChain(name, in.Since, cmp.Or(in.at, in.Until))
	if err == nil {
		files.Progress = nil // these commands print beside it
	}
	return files, err
}

// endOnSignals undoes main's handling of signals, for a command that watches no context.
func endOnSignals() { signal.Reset(os.Interrupt, syscall.SIGTERM) }

func filterFlags(cmd *cobra.Command, in *inspection) {
	f := cmd.Flags()
	f.Func("path", "only this `PATH` and its descendants", in.SetPath)
	f.Func("zxid", "only this `ZXID`, or the range FIRST..LAST", in.SetZxids)
	queryFlags(cmd, &in.Query)
	f.BoolVar(&in.data, "data", false, "print znode data")
}

func atFlag(cmd *cobra.Command, in *inspection) {
	cmd.Flags().Var(&in.at, "at", "include transactions up to this point in time")
}

func requiredAtFlag(cmd *cobra.Command, in *inspection) {
	atFlag(cmd, in)
	in.needsAt = true
}

func outputFlag(cmd *cobra.Command, in *inspection) {
	cmd.Flags().StringVarP(&in.output, "output", "o", "", "write to this `PATH`, which must not exist")
}

func overlapFlag(cmd *cobra.Command, in *inspection) {
	cmd.Flags().BoolVar(&in.overlap, "overlap", false, "only the zxid range common to both sources")
}

func repairFlags(cmd *cobra.Command, in *inspection) {
	cmd.Flags().BoolVar(&in.Checksums, "checksums", false, "accept entries with a bad checksum, which may be corrupt")
	cmd.Flags().BoolVar(&in.Truncate, "truncate", false, "truncate at the first corrupt entry, losing acknowledged writes")
}

func acceptLossFlag(cmd *cobra.Command, in *inspection) {
	cmd.Flags().BoolVar(&in.acceptLoss, "accept-loss", false,
		"skip missing transactions, losing acknowledged writes, "+
			"and accept digest mismatches")
}
