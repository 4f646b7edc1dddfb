// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"log/slog"

	"paddock/internal/config"
	"paddock/internal/config/shellenv"
	"paddock/internal/container"
	"paddock/internal/data/datadir"
	"paddock/internal/server"
	"paddock/internal/sys/vfs"
)

// An environment is where a server runs: on a host, or in a container. container.Container explains the methods.
type environment interface {
	Load(config.Source) (*config.Config, error)
	Decide(context.Context, *config.Config, *slog.Logger) (server.Options, error)
	Follow(context.Context, *server.Server, *slog.Logger) (restart <-chan struct{})
	BeforeShutdown()
	BeforeRestart() error
	Close()
}

// refusal gives an error of an environment its exit status: 3 for the files, and 2 for the configuration.
func refusal(err error) error {
	if _, hasStatus := errors.AsType[*exitError](err); hasStatus {
		return err
	}
	if _, inFiles := errors.AsType[container.FilesError](err); inFiles {
		return &exitError{3, err}
	}
	return &exitError{2, err}
}

// host is the environment of paddock server. It has only zoo.cfg and the data directories.
type host struct{}

func (host) Load(src config.Source) (*config.Config, error) { return shellenv.LoadConfig(src) }

func (host) Decide(_ context.Context, cfg *config.Config, log *slog.Logger) (server.Options, error) {
	facts := datadir.Inspect(vfs.OS, cfg.DataDir, cfg.DataLogDir)
	if _, err := server.Decide(cfg, facts, log); err != nil {
		return server.Options{}, &exitError{3, err}
	}
	return server.Options{}, nil
}

func (host) Follow(context.Context, *server.Server, *slog.Logger) <-chan struct{} { return nil }
func (host) BeforeShutdown()                                                      {}
func (host) BeforeRestart() error                                                 { return nil }
func (host) Close()                                                               {}
