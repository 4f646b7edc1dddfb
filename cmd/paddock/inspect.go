// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"paddock/internal/cli/zktoolkit"
	"paddock/internal/ops/inspect"
)

const sourceHelp = `A SOURCE is a file, a data directory, or DATADIR,DATALOGDIR. A server may be using it.
The exit status is 1 if verify finds damage or compare finds a difference, and 2 after an error.`

func logCommand() *cobra.Command {
	return commandGroup("log", "read, check and repair transaction logs",
		inspectCommand("print SOURCE...", "print transactions", cobra.MinimumNArgs(1), (*inspect.Tool).PrintLog, filterFlags),
		inspectCommand("verify SOURCE...", "check checksums and the order of zxids", cobra.MinimumNArgs(1), (*inspect.Tool).VerifyLogs),
		inspectCommand("compare SOURCE SOURCE", "print the transactions that differ",
			cobra.ExactArgs(2), (*inspect.Tool).CompareLogs, filterFlags, overlapFlag),
		inspectCommand("chop FILE --at ZXID --output FILE", "copy a log up to a transaction",
			cobra.ExactArgs(1), (*inspect.Tool).ChopLog, atFlag, outputFlag),
		inspectCommand("repair FILE --output FILE", "copy a log without its damage",
			cobra.ExactArgs(1), (*inspect.Tool).RepairLog, repairFlags, outputFlag))
}

func snapshotCommand() *cobra.Command {
	return commandGroup("snapshot", "read, check and rebuild snapshots",
		inspectCommand("print SOURCE", "print znodes and sessions",
			cobra.ExactArgs(1), (*inspect.Tool).PrintSnapshot, filterFlags, atFlag),
		inspectCommand("verify SOURCE...", "check snapshots, and the tree that a server would start with",
			cobra.MinimumNArgs(1), (*inspect.Tool).VerifySnapshots),
		inspectCommand("compare SOURCE SOURCE", "print the znodes and sessions that differ",
			cobra.ExactArgs(2), (*inspect.Tool).CompareSnapshots, filterFlags, atFlag),
		inspectCommand("chop SOURCE --at ZXID --output DIR", "write a data directory with the tree as of a transaction",
			cobra.ExactArgs(1), (*inspect.Tool).ChopSnapshot, atFlag, outputFlag),
		inspectCommand("repair SOURCE --output DIR", "write a data directory from the newest readable snapshot and the logs",
			cobra.ExactArgs(1), (*inspect.Tool).RepairSnapshot, outputFlag))
}

func toolkitCommand() *cobra.Command {
	group := commandGroup("toolkit", "the file tools of Apache ZooKeeper, with their arguments and output")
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

type inspectFlags func(*cobra.Command, *inspect.Options)

func inspectCommand(use, short string, args cobra.PositionalArgs, run inspect.Command, flags ...inspectFlags) *cobra.Command {
	var opt inspect.Options
	cmd := &cobra.Command{
		Use: use, Short: short, Long: short + "\n\n" + sourceHelp,
		Args: func(cmd *cobra.Command, given []string) error {
			if args(cmd, given) != nil {
				return errors.New("usage: " + cmd.UseLine())
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error {
			endOnSignals()
			err := inspect.Run(run, opt, args, os.Stdout, os.Stderr)
			if err == nil || errors.Is(err, inspect.ErrDamaged) || errors.Is(err, inspect.ErrDifferent) {
				return err
			}
			return &exitError{2, err}
		},
	}
	cmd.Flags().BoolVar(&opt.JSON, "json", false, "print one JSON object a line")
	for _, add := range flags {
		add(cmd, &opt)
	}
	return cmd
}

// endOnSignals undoes main's handling of signals, for a command that watches no context.
func endOnSignals() { signal.Reset(os.Interrupt, syscall.SIGTERM) }

func filterFlags(cmd *cobra.Command, opt *inspect.Options) {
	f := cmd.Flags()
	f.Func("path", "only this `PATH` and what is below it", opt.SetPath)
	f.Func("session", "only the session with this `ID`", opt.SetSession)
	f.Func("zxid", "only this `ZXID`, or the range FIRST..LAST", opt.SetZxids)
	f.Func("since", "only changes from this `TIME` on: 2026-01-31T12:00:00Z, a date, or an age such as 90m", opt.SetSince)
	f.Func("until", "only changes up to this `TIME`", opt.SetUntil)
	f.BoolVar(&opt.Data, "data", false, "print the data of znodes")
}

func atFlag(cmd *cobra.Command, opt *inspect.Options) {
	cmd.Flags().Func("at", "stop after the transaction with this `ZXID`", opt.At.Set)
}

func outputFlag(cmd *cobra.Command, opt *inspect.Options) {
	cmd.Flags().StringVarP(&opt.Output, "output", "o", "", "write to this `PATH`, which must not exist")
}

func overlapFlag(cmd *cobra.Command, opt *inspect.Options) {
	cmd.Flags().BoolVar(&opt.Overlap, "overlap", false, "only the range of zxids that both sources have")
}

func repairFlags(cmd *cobra.Command, opt *inspect.Options) {
	cmd.Flags().BoolVar(&opt.Checksums, "checksums", false, "accept entries with a wrong checksum, though their content may be wrong")
	cmd.Flags().BoolVar(&opt.Truncate, "truncate", false, "drop everything from the first damage on, though it was acknowledged")
}
