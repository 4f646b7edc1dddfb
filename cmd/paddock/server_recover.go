// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/config"
	"paddock/internal/config/shellenv"
	"paddock/internal/data/datadir"
	"paddock/internal/ops/probe/words"
	"paddock/internal/server/recovery"
	"paddock/internal/sys/vfs"
)

func serverRecoverCommand() *cobra.Command {
	var goneItems []string
	var dryRun, takeBack bool
	cmd := &cobra.Command{
		Use:   "recover zoo.cfg {--gone ID,... | --take-back}",
		Short: "go on with the survivors of an ensemble that has lost its quorum for good",
		Long: `Prepare a stopped survivor to go on without the servers of --gone. First leave only
the survivors in its server lines, and make observers participants. Run the command
on each survivor, and then start them all. The command does not wait for them. They
serve once all of them run, and until then paddock status names those that are missing.

The survivors elect the newest data among them, begin a new lineage and end all
sessions. Writes that only the lost servers had are given up. A lost server that
reaches a serving survivor refuses to serve, and keeps its files. Otherwise it can
serve its old data: never use this command for a site that is only cut off.

To fail back, back up both sides, wipe the lost servers, have the survivors running as
voters, and then add the wiped servers one at a time. Wiped voters that start alone can
form an empty ensemble.

--take-back is for the other side, after a rehearsal or a mistake. Stop the recovered
servers, and run it on each stopped server that stays out. That server keeps its data.

The command refuses if this server runs, if a server of --gone answers, or if the
survivors are a quorum. The exit status is then 1.`,
		Example: `  paddock server recover zoo.cfg --gone 1,2,3 --dry-run`,
		Args:    configFileAnd(0),
		RunE: func(cmd *cobra.Command, args []string) error {
			gone, err := recovery.ParseGone(goneItems)
			if err != nil {
				return &exitError{2, fmt.Errorf("--gone: %w", err)}
			}
			switch {
			case takeBack && len(gone) > 0:
				return &exitError{2, errors.New("give either --gone or --take-back")}
			case !takeBack && len(gone) == 0:
				return &exitError{2, errors.New("--gone must name the servers that are lost")}
			}
			cfg, err := shellenv.LoadConfig(config.Source{File: args[0], Env: os.Getenv})
			if err != nil {
				return &exitError{2, err}
			}
			// The server must read its list, also in a directory of root's.
			files := vfs.OSFor(datadir.Files(cfg.DataDir))
			var report string
			if takeBack {
				report, err = recovery.TakeBack(cmd.Context(), cfg, dryRun, files, recovery.DialTCP)
			} else {
				report, err = recovery.Stopped(cmd.Context(), cfg, gone, dryRun, files, recovery.DialTCP)
			}
			if errors.Is(err, recovery.ErrRuns) {
				return fmt.Errorf("%w%s", err, whatItKnows(cmd.Context(), cfg.ClientAddr))
			}
			if err != nil {
				return err
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), report)
			return err
		},
	}
	cmd.Flags().StringSliceVar(&goneItems, "gone", nil, "the `IDS` of the lost voters; ID=HOST:PORT:PORT gives an address that the files here lack")
	cmd.Flags().BoolVar(&takeBack, "take-back", false, "let a server that stays out for a recovery serve its own data again")
	cmd.Flags().BoolVarP(&dryRun, "dry-run", "n", false, "check and print where the data ends, and change nothing")
	return cmd
}

// whatItKnows returns a line with the answer of the server that listens at addr, or "" if it gives none. The
// operator is about to stop that server and to give up writes, though it may serve, or wait for something else.
func whatItKnows(ctx context.Context, addr string) string {
	if strings.HasPrefix(addr, ":") {
		addr = "localhost" + addr
	}
	status, _ := words.Client{Timeout: 3 * time.Second}.StatusOf(ctx, addr)
	switch status.State {
	case words.Ready:
		return "\nbut it serves as " + status.Mode + ", so its ensemble has a quorum: " +
			"check with paddock status that a recovery is needed"
	case words.NotReady:
		return "\nthe server says: " + status.Reason
	}
	return ""
}
