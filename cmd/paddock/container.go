// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"sync"

	"github.com/spf13/cobra"

	"paddock/internal/config"
	"paddock/internal/config/image"
	"paddock/internal/config/shellenv"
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

This is the default command of paddock's image.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var file string
			setup, err := image.Read(os.Environ())
			if err == nil {
				file, err = setup.Prepare()
			}
			if err != nil {
				return refusal(err)
			}
			f.base, f.recovery, f.warnings = setup.Defaults(), recoveryOf(setup.Get), setup.Warnings
			f.base["members.managed"] = "true" // also beside a mounted zoo.cfg
			if f.record = setup; setup.Founded() {
				f.keys["members.found"] = "false"
			}
			if cfg := preview(f, file); cfg != nil {
				if err := setup.Check(cfg); err != nil {
					return refusal(err)
				}
				if setup.Bereft(cfg) { // a longer list does not bring the data back
					f.keys["members.found"] = "false"
				}
				var recorder sync.WaitGroup
				ctx, stop := context.WithCancel(context.WithoutCancel(cmd.Context())) // a stop still answers writes
				recorder.Go(func() { setup.RecordServed(ctx, cfg) })
				defer recorder.Wait()
				defer stop()
			}
			return server.RunE(cmd, []string{file})
		},
	}
	cmd.Flags().AddFlagSet(server.LocalFlags())
	cmd.AddCommand(recoverCommand(), healthCommand())
	return cmd
}

// refusal gives an error of package image its exit status.
func refusal(err error) error {
	if _, onDisk := errors.AsType[*fs.PathError](err); onDisk || errors.Is(err, image.ErrVolumes) || errors.Is(err, image.ErrLost) {
		return &exitError{3, err}
	}
	return &exitError{2, err}
}

// preview returns the configuration that the server will load, or nil if the server will refuse it.
func preview(f serverFlags, file string) *config.Config {
	src, err := f.source([]string{file})
	if err != nil {
		return nil
	}
	src.Resolve = func(string) error { return nil } // the server waits for its name
	cfg, err := shellenv.LoadConfig(src)
	if err != nil {
		return nil
	}
	return cfg
}
