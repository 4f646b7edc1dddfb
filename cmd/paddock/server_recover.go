// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"paddock/internal/cli/output"
	"paddock/internal/config"
	"paddock/internal/config/shellenv"
	"paddock/internal/data/datadir"
	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/target"
	"paddock/internal/server/recovery"
	"paddock/internal/sys/vfs"
)

func serverRecoverCommand() *cobra.Command {
	var goneItems []string
	var dryRun, takeBack bool
	cmd := &cobra.Command{
		Use:   "recover zoo.cfg {--gone ID,... | --take-back}",
		Short: "recover from permanent quorum loss with the surviving servers",
		Long: `Prepare a stopped, surviving server to continue without the servers in --gone. First back
up every survivor, and edit its server list to name only the survivors, as participants.
Run the command on each survivor, then start them all. The command does not wait for
them. They serve once all voters are running; until then, paddock status lists the
missing ones.

The survivors pick the newest data among them, start a new lineage and end all
sessions. Writes that reached only the lost servers are lost. A lost server that
contacts a serving survivor refuses to serve and keeps its files. Otherwise it can
serve its old data (split brain): never use this command for a network partition.

To fail back, back up both sides and wipe the lost servers. Add wiped or new servers only
after the recovery, in rounds, and update every server list before the next round. Until
the running voters list them, they must be too few to form a quorum among themselves.

--take-back reverts a recovery after a drill or a mistake. Stop the recovered servers,
then stop each original server that refuses to join and run it there. Its data is kept.

The command exits with status 1 if this server is running, a server in --gone
responds, or the survivors still form a quorum.`,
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
				report, err = recovery.Stopped(cmd.Context(), cfg, gone, dryRun, files, recovery.DialTCP, printWarning)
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
	cmd.Flags().StringSliceVar(&goneItems, "gone", nil, "the `IDS` of the lost voters; ID=HOST:PORT:PORT supplies an address missing from local files")
	cmd.Flags().BoolVar(&takeBack, "take-back", false, "let a server fenced off by a recovery serve its own data again")
	cmd.Flags().BoolVarP(&dryRun, "dry-run", "n", false, "only run the checks and print where the data ends")
	return cmd
}

// whatItKnows returns a line with the answer of the server that listens at addr, or "" if it gives none. The
// operator is about to stop that server and to give up writes, though it may serve, or wait for something else.
func whatItKnows(ctx context.Context, addr string) string {
	if strings.HasPrefix(addr, ":") {
		addr = "localhost" + addr
	}
	status, _ := newResolver().Words(target.ProbeTime).StatusOf(ctx, addr)
	switch status.State {
	case words.Ready:
		return "\nbut it serves as " + status.Mode + ", so its ensemble has a quorum: " +
			"check with paddock status that a recovery is needed"
	case words.NotReady:
		return "\nthe server says: " + output.Printable(status.Reason)
	}
	return ""
}
