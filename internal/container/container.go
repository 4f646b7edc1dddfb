// SPDX-License-Identifier: Apache-2.0

// Package container holds all that a server does only in a container. The command paddock container
// calls a Container at each step of a server's life: Prepare, Load, Decide, Follow, and the end.
//
// Below it, image reads the variables and the volumes, statefulset follows a StatefulSet, secrets makes up
// the Secrets of the chart, and kube speaks to Kubernetes.
package container

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"time"

	"paddock/internal/config"
	"paddock/internal/config/shellenv"
	"paddock/internal/container/image"
	"paddock/internal/data/datadir"
	"paddock/internal/server"
	"paddock/internal/server/recovery"
	"paddock/internal/sys/display"
)

// rightsTime is how long a new pod waits for the right to record the start of its ensemble.
const rightsTime = time.Minute

// A Container is the environment of one start of a server. The goroutine that runs the server calls its methods.
type Container struct {
	ConfigFile string // the path of zoo.cfg

	setup      *image.Setup
	openBackup OpenBackup

	recovering bool                   // Load has carried out a recovery
	owesRecord bool                   // the server must leave a record once its new ensemble serves
	first      *recovery.FirstRestore // a member's restore that may become due; or nil

	tasks
}

// A FilesError is a refusal whose cause lies in the container's files, and not in its variables or keys.
type FilesError struct{ error }

func (e FilesError) Unwrap() error { return e.error }

// classify makes a FilesError of those errors of package image that are about files.
func classify(err error) error {
	_, onDisk := errors.AsType[*fs.PathError](err)
	if onDisk || errors.Is(err, datadir.ErrVolumes) || errors.Is(err, datadir.ErrLost) {
		return FilesError{err}
	}
	return err
}

// Prepare reads an environment in the form of os.Environ, and checks the volumes. Only then it writes
// zoo.cfg and myid, if they are missing.
func Prepare(environ []string, openBackup OpenBackup) (*Container, error) {
	setup, err := image.Read(environ)
	if err != nil {
		return nil, classify(err)
	}
	file, err := setup.Prepare()
	if err != nil {
		return nil, classify(err)
	}
	return &Container{ConfigFile: file, setup: setup, openBackup: openBackup}, nil
}

// Mailbox returns the place in which "paddock container recover" leaves its request for the server.
func Mailbox(setup *image.Setup) datadir.Mailbox { return datadir.MailboxOf(image.DataDir(setup.Get)) }

// Load returns the server's configuration, and carries out a recovery that the last process has taken. Like
// config.Load, it returns a Config beside an error too, for its warnings and its settings of the log.
func (c *Container) Load(src config.Source) (*config.Config, error) {
	src.Base = c.setup.Defaults()
	src.Base["members.managed"] = "true" // also beside a mounted zoo.cfg
	src.Bootstrapped = c.setup.Bootstrapped()
	cfg, err := c.load(src)
	cfg.Warnings = slices.Concat(c.setup.Warnings, cfg.Warnings)
	return cfg, err
}

func (c *Container) load(src config.Source) (*config.Config, error) {
	cfg, err := shellenv.LoadConfig(src)
	if err != nil {
		return cfg, c.setup.Refuse(err)
	}
	if err := c.setup.Check(cfg); err != nil {
		return cfg, classify(err)
	}
	// A recovery without the latest logs would give up their writes in silence. Decide refuses that start.
	box := Mailbox(c.setup)
	mail := box.Read()
	if !mail.Taken || c.setup.LacksLogs(cfg) {
		return cfg, nil
	}
	if err := recovery.Prepare(box, cfg); err != nil {
		return cfg, FilesError{fmt.Errorf("the recovery cannot begin: %w", err)}
	}
	c.recovering = !mail.TakeBack
	return shellenv.LoadConfig(src)
}

// Decide fails if the server of cfg must not start. Otherwise it moves the logs or restores a backup if
// that is due, starts recordServed, and returns the options that follow from the container.
// The caller must call Close once the server has stopped.
func (c *Container) Decide(ctx context.Context, cfg *config.Config, log *slog.Logger) (server.Options, error) {
	c.owesRecord = c.setup.OwesRecord(cfg)
	wait, cancel := context.WithTimeout(ctx, rightsTime)
	defer cancel()
	facts := c.setup.AwaitFacts(wait, cfg, log)
	if ctx.Err() != nil {
		return server.Options{}, ctx.Err()
	}
	decision, err := server.Decide(cfg, facts, log)
	if err != nil {
		return server.Options{}, FilesError{c.setup.Refuse(err)}
	}
	if decision.Action != datadir.Refuse { // a refused start leaves the volumes as the previous image needs them
		if err := c.setup.KeepLogs(ctx, cfg, log); err != nil {
			return server.Options{}, FilesError{err}
		}
	}
	if err := c.beginWithBackup(ctx, cfg, decision, log); err != nil {
		return server.Options{}, err
	}
	c.recordServed(cfg)
	besideFiles := ""
	if decision.Case == datadir.AwaitsBesideFiles {
		besideFiles = decision.Problem + ". " + decision.Remedy
		log.Warn(besideFiles)
	}
	return server.Options{
		ContainerConfig:  display.ShellQuote(cfg.ConfigFile),
		BesideFiles:      besideFiles,
		ForceNewEnsemble: c.recovering,
		BeginsWithBackup: c.first != nil,
		DataIsTemporary:  c.setup.IsTemporary(cfg.DataDir),
	}, nil
}
