// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/container"
	"paddock/internal/container/image"
	"paddock/internal/data/datadir"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/znodes/dial"
	"paddock/internal/server/recovery"
)

func recoverCommand() *cobra.Command {
	timeout := 10 * time.Minute
	var from string
	var request datadir.Request
	var at past.Moment
	cmd := &cobra.Command{
		Use:   "recover [--gone ID,...] [--from BACKUP [--at POINT]] [--take-back]",
		Short: "recover an ensemble that has lost most of its volumes",
		Long: `Recover an ensemble after a majority of its servers have permanently lost their data.
Run this in a container that still has data. The servers in ZOO_SERVERS continue from
the newest surviving data. Writes that reached only the lost servers are lost. If no
data survives, run it in an empty container with --from. The backup is used only after
every other voter reports that it has no data.

Voters that are merely stopped or partitioned could cause split brain. To drop a voter
from ZOO_SERVERS, you must confirm with --gone that it will not return with its data.
If it does return, it refuses to join and keeps its files.

All sessions end. Recovery starts after syncLimit without a leader and waits for every
voter in ZOO_SERVERS. The command returns once this server is serving. It exits with
status 1 if this server has a leader or is not a voter.

--take-back reverts a recovery after a drill or a mistake. Stop the recovered servers,
then run it in each original container that refuses to join. That server restarts with
its own data. The command fails if a recovered server fences it off again.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var restore func(dataDir string) error
			switch f := cmd.Flags(); {
			case request.TakeBack && (f.Changed("gone") || f.Changed("from")):
				return &exitError{2, errors.New("--take-back cannot be combined with --gone or --from")}
			case f.Changed("from"):
				restore = func(dataDir string) error {
					r := restoreFlags{from: &from, at: at, to: dataDir, expireSessions: true}
					r.dryRun = request.DryRun
					return r.run(cmd.Context())
				}
			case f.Changed("at"):
				return &exitError{2, errors.New("--at needs --from")}
			}
			setup, err := image.Read(os.Environ())
			if err != nil {
				return err
			}
			tell := func(why string) { printWarning("the recovery is waiting: " + why) }
			result, err := recovery.Ask(cmd.Context(), container.Mailbox(setup), request, restore, timeout, tell)
			if err != nil {
				return err
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), result)
			return err
		},
	}
	cmd.Flags().StringVar(&from, "from", "", "restore this `SOURCE` first (see paddock restore)")
	cmd.Flags().Int64SliceVar(&request.Gone, "gone", nil, "the `IDS` of voters dropped from ZOO_SERVERS whose volumes are lost or deleted")
	cmd.Flags().BoolVar(&request.TakeBack, "take-back", false, "let a server fenced off by a recovery serve its own data again")
	cmd.Flags().Var(&at, "at", "the point in time to restore (default: latest)")
	cmd.Flags().Var((*dial.Timeout)(&timeout), "timeout", "how long to wait for the ensemble: a `TIME` such as 10s, or milliseconds")
	cmd.Flags().BoolVarP(&request.DryRun, "dry-run", "n", false, "only print the data and servers that would be used")
	return cmd
}
