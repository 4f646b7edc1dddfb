// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"errors"

	"github.com/spf13/cobra"

	"paddock/internal/cli/output"
	"paddock/internal/ops/history/chains"
	"paddock/internal/ops/history/store"
)

func seriesCommand() *cobra.Command {
	var remove string
	var dryRun, json bool
	cmd := &cobra.Command{
		Use:   "series DIR|s3://BUCKET/PREFIX [--remove SERIES]",
		Short: "list or remove backup series",
		Long: `List the backup series (one per ensemble) in a destination. Inactive series never expire.
--remove permanently deletes a series, unless it is the only one.

The exit status is 1 if the command fails or refuses, and 2 for a usage error.`,
		Example: `  paddock backup series s3://backups/zk --remove 000002-20260131T120000Z-5c1e --dry-run`,
		Args: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) != 1 || args[0] == "":
				return errors.New("usage: " + cmd.UseLine())
			case dryRun && !cmd.Flags().Changed("remove"):
				return errors.New("--dry-run needs --remove")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, out := cmd.Context(), cmd.OutOrStdout()
			if err := chains.CheckNoHistory(ctx, args[0]); err != nil {
				return err
			}
			target, err := store.Open(ctx, args[0])
			if err != nil {
				return err
			}
			if cmd.Flags().Changed("remove") {
				removed, err := chains.RemoveHistory(ctx, target, remove, dryRun)
				printErr := output.Removed(out, json, removed, dryRun)
				return cmp.Or(err, printErr)
			}
			all, err := chains.Histories(ctx, target)
			if err != nil {
				return err
			}
			return output.Series(out, json, all)
		},
	}
	cmd.Flags().StringVar(&remove, "remove", "", "delete the backup series with the full name `SERIES`")
	cmd.Flags().BoolVarP(&dryRun, "dry-run", "n", false, "with --remove: only print the chains to delete")
	cmd.Flags().BoolVar(&json, "json", false, "print one JSON object per line")
	return cmd
}
