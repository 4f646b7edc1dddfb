// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"sync"

	"github.com/spf13/cobra"

	"paddock/internal/config"
	"paddock/internal/config/shellenv"
	"paddock/internal/container/image"
	"paddock/internal/data/datadir"
	"paddock/internal/server/recovery"
	"paddock/internal/sys/vfs"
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
			var file string
			setup, err := image.Read(os.Environ())
			if err == nil {
				file, err = setup.Prepare()
			}
			if err != nil {
				return refusal(err)
			}
			f.container = setup
			f.base = setup.Defaults()
			f.base["members.managed"] = "true" // also beside a mounted zoo.cfg
			return server.RunE(cmd, []string{file})
		},
	}
	cmd.Flags().AddFlagSet(server.LocalFlags())
	cmd.AddCommand(recoverCommand(), healthCommand(), secretsCommand())
	return cmd
}

// refusal gives an error of package image its exit status.
func refusal(err error) error {
	if _, onDisk := errors.AsType[*fs.PathError](err); onDisk || errors.Is(err, datadir.ErrVolumes) || errors.Is(err, datadir.ErrLost) {
		return &exitError{3, err}
	}
	return &exitError{2, err}
}

// load returns the server's configuration, and carries out a recovery that the last process has taken.
// invalid is the error of the configuration, which is reported after its warnings.
func (f serverFlags) load(src config.Source) (cfg *config.Config, survivor bool, invalid, err error) {
	src.Bootstrapped = f.container != nil && f.container.Bootstrapped()
	cfg, invalid = shellenv.LoadConfig(src)
	if f.container == nil || invalid != nil {
		return cfg, false, invalid, nil
	}
	if err := f.container.Check(cfg); err != nil {
		return nil, false, nil, refusal(err)
	}
	box := mailboxOf(f.container)
	if !box.Read().Taken {
		return cfg, false, nil, nil
	}
	if err := recovery.Prepare(box, cfg); err != nil {
		return nil, false, nil, &exitError{3, fmt.Errorf("the recovery cannot begin: %w", err)}
	}
	cfg, invalid = shellenv.LoadConfig(src)
	return cfg, true, invalid, nil
}

// settle completes cfg with what only a start may find out. It reports whether the server must
// record that its ensemble serves.
func (f serverFlags) settle(ctx context.Context, cfg *config.Config, log *slog.Logger) (unrecorded bool, err error) {
	var records datadir.Container
	if f.container != nil {
		unrecorded = f.container.OwesRecord(cfg)
		wait, cancel := context.WithTimeout(ctx, lookupTime)
		defer cancel()
		records = f.container.AwaitRecords(wait, cfg, log)
	}
	warning, err := cfg.Settle(vfs.OS, records)
	if warning != "" {
		log.Warn(warning)
	}
	return unrecorded, err
}

// recordServed runs image.Setup.RecordServed until stop is called, which waits for its last look.
func recordServed(setup *image.Setup, cfg *config.Config) (stop func()) {
	var recorder sync.WaitGroup
	ctx, cancel := context.WithCancel(context.Background()) // a server that has got SIGTERM still answers writes
	recorder.Go(func() { setup.RecordServed(ctx, cfg) })
	return func() {
		cancel()
		recorder.Wait()
	}
}
