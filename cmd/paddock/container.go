// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"time"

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

// A record says whether an ensemble of a container's installation has served.
type record interface {
	MayFound(ctx context.Context, dataDir string) (bool, error)
	RecordFounded(context.Context) error
}

// mayFound asks the record until it answers, or until ctx ends. A pod's rights may come after the pod.
func mayFound(ctx context.Context, r record, dataDir string, log *slog.Logger) (may bool, err error) {
	poll(ctx, func() bool {
		var failure error
		if may, failure = r.MayFound(ctx, dataDir); failure == nil {
			err = nil
		} else if err == nil {
			err = fmt.Errorf("this server has no data, and could not record the start of a new ensemble: "+
				"remove the cause, or set members.found=false if the ensemble exists: %w", failure)
			log.Warn(err.Error())
		}
		return err == nil
	})
	return may, err
}

// recordFounding writes the record once the ensemble serves, until that has worked.
func recordFounding(ctx context.Context, serves func() bool, r record, log *slog.Logger) {
	for pause, warned := time.Second, false; poll(ctx, serves); pause = min(2*pause, time.Minute) {
		err := r.RecordFounded(ctx)
		if err == nil || ctx.Err() != nil {
			return
		}
		if !warned {
			log.Warn("there is no record yet that this ensemble has served: remove the cause, or set members.found=false", "err", err)
		}
		warned = true
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
	}
}
