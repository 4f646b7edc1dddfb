// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"paddock/internal/config/image"
)

func containerCommand() *cobra.Command {
	server := serverCommand(image.Defaults(os.Getenv), recoveryOf(os.Getenv))
	cmd := &cobra.Command{
		Use:   "container",
		Short: "run a server from the ZOO_* variables of the official image",
		Long: `Write /conf/zoo.cfg and /data/myid from ZOO_MY_ID, ZOO_SERVERS, ZOO_CFG_EXTRA and
the other variables of the official ZooKeeper image, unless the files exist.
Then run a server, which listens on every interface. It keeps the members of its
ensemble on the volume, and moves them to ZOO_SERVERS by reconfig.

This is the default command of paddock's image.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			file, err := image.Prepare(os.Getenv)
			if _, onDisk := errors.AsType[*fs.PathError](err); onDisk {
				return &exitError{3, err}
			}
			if err != nil {
				return &exitError{2, err}
			}
			return server.RunE(cmd, []string{file})
		},
	}
	cmd.Flags().AddFlagSet(server.LocalFlags())
	cmd.AddCommand(recoverCommand())
	return cmd
}
