// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"os"

	"github.com/spf13/cobra"

	"paddock/internal/container"
	"paddock/internal/ops/history/past"
)

func containerCommand() *cobra.Command {
	var f serverFlags
	server := serverCommand(&f)
	cmd := &cobra.Command{
		Use:   "container",
		Short: "run a server from the ZOO_* variables of the official image",
		Long: `Write /conf/zoo.cfg and /data/myid from ZOO_MY_ID, ZOO_SERVERS, ZOO_CFG_EXTRA and
the other variables of the official ZooKeeper image, unless the files exist.
Then run a server, which listens on every interface. It keeps the members of its
ensemble on the volume, and moves them to ZOO_SERVERS by reconfig.

The variables and volumes of bitnami's and Confluent's images work too. The server
does not start with a variable or a key of security that would have no effect (status 2),
beside data that it would pass over, or without data that it has had (status 3).

With ZOO_RESTORE_FROM, and perhaps ZOO_RESTORE_AT, a new installation begins with that
backup in place of an empty tree.

This is the default command of paddock's image.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := container.Prepare(os.Environ(), openBackup)
			if err != nil {
				return refusal(err)
			}
			return runServer(cmd, []string{c.ConfigFile}, f, c)
		},
	}
	cmd.Flags().AddFlagSet(server.LocalFlags())
	cmd.AddCommand(recoverCommand(), healthCommand(), secretsCommand())
	return cmd
}

// openBackup implements container.OpenBackup.
func openBackup(from, at string) (func(context.Context, string) error, error) {
	var moment past.Moment
	if err := moment.Set(at); err != nil {
		return nil, err
	}
	return func(ctx context.Context, dataDir string) error {
		restore := restoreFlags{from: &from, at: moment, to: dataDir}
		return restore.run(ctx)
	}, nil
}

func secretsCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "secrets",
		Short: "make up the passwords and certificates of the Helm chart",
		Long: `Create the Secrets that the variable PADDOCK_SECRETS describes, unless they exist.
The Helm chart runs this in a Job if it is rendered without a cluster.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			job, err := container.ReadSecretsJob(os.Environ())
			if err != nil {
				return refusal(err)
			}
			return job.Run(cmd.Context(), cmd.OutOrStdout())
		},
	}
}
