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
does not start with a variable of security that it does not support (status 2), or
beside data that it would pass over (status 3).

This is the default command of paddock's image.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var file string
			setup, err := image.Read(os.Environ())
			if err == nil {
				file, err = setup.Prepare()
			}
			if _, onDisk := errors.AsType[*fs.PathError](err); onDisk || errors.Is(err, image.ErrVolumes) {
				return &exitError{3, err}
			}
			if err != nil {
				return &exitError{2, err}
			}
			f.base, f.recovery, f.warnings = setup.Defaults(), recoveryOf(setup.Get), setup.Warnings
			f.base["members.managed"] = "true" // also beside a mounted zoo.cfg
			if f.record = setup; setup.Founded() {
				f.keys["members.found"] = "false"
			}
			return server.RunE(cmd, []string{file})
		},
	}
	cmd.Flags().AddFlagSet(server.LocalFlags())
	cmd.AddCommand(recoverCommand(), healthCommand())
	return cmd
}
