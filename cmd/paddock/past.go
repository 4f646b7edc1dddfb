// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"paddock/internal/cli/terminal"
	"paddock/internal/config"
	"paddock/internal/ops/history/chains"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/target"
)

const momentHelp = `POINT is a point in time: a zxid (0x1f), a timestamp (2026-01-31T12:00:00Z; local time if
it has no zone), an age (90m), or now. 0x1f^ means just before that transaction.`

// fromFlag adds the flag that says where the snapshots and logs are.
func fromFlag(cmd *cobra.Command) *string {
	from := cmd.Flags().String("from", config.DefaultDataDir(os.Getenv),
		"read this `SOURCE`: a zoo.cfg, a data directory, DATADIR,DATALOGDIR, a backup, s3://BUCKET/PREFIX, DESTINATION@SERIES, archives, - or an admin server snapshot")
	cmd.Flags().Lookup("from").DefValue = "" // not in help: the command also looks for a local server
	return from
}

// openFiles opens the value of fromFlag. Progress and warnings go to standard error.
func openFiles(from string) (*past.Files, error) {
	return openPeriod(from, past.Moment{}, past.Moment{})
}

// openPeriod is like openFiles. Among chains it takes the one that has these moments.
func openPeriod(from string, since, until past.Moment) (*past.Files, error) {
	if chains.In(from) {
		return openChain(from, since, until)
	}
	open := past.Open
	if from == "-" {
		open = receiveInput
	}
	files, err := open(from)
	if errors.Is(err, context.Canceled) {
		return nil, plainInterrupt(err)
	}
	if errors.Is(err, os.ErrPermission) {
		return nil, fmt.Errorf("%w; run the command as the server's user", err)
	}
	if err != nil {
		return nil, target.BadSource(err)
	}
	files.Progress, files.Warn = terminal.NewProgress(os.Stderr), printWarning
	return files, nil
}

func openChain(from string, since, until past.Moment) (*past.Files, error) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	source := chains.Source{Name: from, Warn: printWarning, Progress: terminal.NewProgress(os.Stderr)}
	files, err := source.Open(ctx, since, until)
	if err != nil {
		return nil, plainInterrupt(err)
	}
	files.Progress, files.Warn = source.Progress, source.Warn
	return files, nil
}

// receiveInput reads archives from standard input.
func receiveInput(string) (*past.Files, error) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	in, out := io.Pipe() // unlike standard input, it can be closed during a read
	defer context.AfterFunc(ctx, func() { in.Close() })()
	go func() {
		_, err := io.Copy(out, os.Stdin)
		out.CloseWithError(err)
	}()
	return past.Receive(ctx, "stdin", in, terminal.NewProgress(os.Stderr))
}

func printWarning(text string) { fmt.Fprintln(os.Stderr, "paddock: warning:", text) }

// queryFlags adds the flags that select changes.
func queryFlags(cmd *cobra.Command, q *past.Query) {
	f := cmd.Flags()
	f.Func("since", "only changes since this `POINT`", func(s string) error {
		switch s {
		case "now": // the zero Moment would set no limit
			s = "0s"
		case "0":
			printWarning(`--since 0 means "0 seconds ago"; to start from the first transaction, use --since 0x0`)
		}
		return q.Since.Set(s)
	})
	f.Func("until", "only changes up to this `POINT`", q.Until.Set)
	f.Func("session", "only the session with this `ID` (repeatable)", q.SetSession)
}
