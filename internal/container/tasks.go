// SPDX-License-Identifier: Apache-2.0

package container

import (
	"context"
	"log/slog"
	"os"
	"strings"
	"sync"
	"sync/atomic"

	"paddock/internal/config"
	"paddock/internal/container/statefulset"
	"paddock/internal/server"
	"paddock/internal/server/recovery"
)

// tasks is the state of the goroutines that run beside the server.
type tasks struct {
	recorder     sync.WaitGroup
	stopRecorder context.CancelFunc // nil before recordServed

	controller     *statefulset.Controller // nil outside a StatefulSet
	stopController context.CancelFunc

	backupStaged atomic.Bool
}

// recordServed leaves a record once a standalone server has writes, so that a later start notices a lost volume.
// It watches for the first write until Close.
func (c *Container) recordServed(cfg *config.Config) {
	ctx, cancel := context.WithCancel(context.Background()) // a server that has got SIGTERM still answers writes
	c.stopRecorder = cancel
	c.recorder.Go(func() { c.setup.RecordServed(ctx, cfg) })
}

// Follow starts the tasks that need the running server. The result receives a value when the server must
// stop and start again. The caller then calls BeforeRestart.
func (c *Container) Follow(ctx context.Context, s *server.Server, log *slog.Logger) <-chan struct{} {
	if c.owesRecord {
		go c.setup.RecordBootstrap(ctx, func() bool { return s.Health().Serving }, log)
	}
	if c.setup.StatefulSet() != "" {
		c.followStatefulSet(s, log)
	}
	restart := make(chan struct{}, 2) // a place for each sender
	go func() {
		if recovery.Serve(ctx, Mailbox(c.setup), s.Config(), s.Health, recovery.DialTCP) {
			log.Warn("restarting the server because an operator requested or reverted a recovery")
			restart <- struct{}{}
		}
	}()
	if c.first != nil {
		go func() {
			if c.first.BesideMember(ctx, s.Health) {
				log.Info("the backup is restored: the server starts again with its tree")
				c.backupStaged.Store(true)
				restart <- struct{}{}
			}
		}()
	}
	return restart
}

func (c *Container) followStatefulSet(s *server.Server, log *slog.Logger) {
	host, _ := os.Hostname() // the name only keeps an outdated pod from replacing the others
	pod, _, _ := strings.Cut(host, ".")
	c.controller = &statefulset.Controller{
		API: c.setup.Kubernetes(), Name: c.setup.StatefulSet(), Pod: pod, Server: s, Log: log,
	}
	ctx, cancel := context.WithCancel(context.Background()) // the controller has work to do after SIGTERM
	c.stopController = cancel
	go c.controller.Run(ctx)
}

// BeforeShutdown is called when the server has got SIGTERM, and while it still has its role.
func (c *Container) BeforeShutdown() {
	if c.controller != nil {
		c.controller.AwaitShrink()
		c.stopController()
	}
}

// BeforeRestart is called when the server has stopped at the request of Follow. It installs a staged backup.
func (c *Container) BeforeRestart() error {
	if !c.backupStaged.Load() {
		return nil
	}
	if err := c.first.Install(); err != nil {
		return FilesError{err}
	}
	return nil
}

// Close lets recordServed look for writes a last time, and waits for it.
func (c *Container) Close() {
	if c.stopRecorder != nil {
		c.stopRecorder()
		c.recorder.Wait()
	}
}
