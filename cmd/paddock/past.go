// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"paddock/internal/cli/terminal"
	"paddock/internal/config"
	"paddock/internal/ops/past"
)

const momentHelp = `A MOMENT is a zxid (0x1f), a time (2026-01-31T12:00:00Z; local without a zone), an age (90m), or now.
0x1f^ is the moment just before that transaction.`

// fromFlag adds the flag that says where the snapshots and logs are.
func fromFlag(cmd *cobra.Command) *string {
	return cmd.Flags().String("from", config.DefaultDataDir(os.Getenv),
		"read this `SOURCE`: a zoo.cfg, a data directory, DATADIR,DATALOGDIR or a backup")
}

// openFiles opens the value of fromFlag. Progress and warnings go to standard error.
func openFiles(from string) (*past.Files, error) {
	files, err := past.Open(from)
	if err != nil {
		return nil, fmt.Errorf("%w (--from names the server's zoo.cfg, its data directory or a backup)", err)
	}
	files.Progress = terminal.NewProgress(os.Stderr)
	files.Warn = func(text string) { fmt.Fprintln(os.Stderr, "paddock: warning:", text) }
	return files, nil
}
