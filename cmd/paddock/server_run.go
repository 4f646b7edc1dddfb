// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/cli/zkserver"
	"paddock/internal/config"
	"paddock/internal/config/seclibs"
	"paddock/internal/observe/logging"
	"paddock/internal/security/secret"
	"paddock/internal/server"
	"paddock/internal/sys/memlimit"
	"paddock/internal/sys/procs"
	"paddock/internal/sys/vfs"
	"paddock/internal/web/exporter"
)

// runServer is the life of a server's process: load, decide, start, wait and stop.
func runServer(cmd *cobra.Command, args []string, f serverFlags, env environment) (err error) {
	p := &serverProcess{env: env, began: time.Now()}
	src, err := f.source(args)
	if err != nil {
		return &exitError{2, err}
	}
	defer func() { err = p.close(err) }()
	ctx, err := p.load(cmd, src)
	if err != nil {
		return err
	}
	opt, err := p.decide(ctx)
	if err != nil {
		return err
	}
	if err := p.start(ctx, opt); err != nil {
		return err
	}
	end := p.wait(ctx, f.ready)
	return p.stop(ctx, end)
}

// drainTime is how long a shutdown waits for the requests in flight.
const drainTime = 10 * time.Second

// A step returns one of these errors to end the server although nothing has failed.
var (
	errStopped = errors.New("stopped before the start was complete")
	errRestart = errors.New("the server must start again")
)

// A serverProcess holds what the steps of runServer have opened.
type serverProcess struct {
	env   environment
	began time.Time

	// load sets these.
	cfg  *config.Config
	logs *serverLogs
	log  *slog.Logger

	// start sets these.
	server    *server.Server
	closeHTTP func()
	adminURL  string
}

// load reads the configuration and opens the logs. The returned context ends with SIGTERM.
func (p *serverProcess) load(cmd *cobra.Command, src config.Source) (context.Context, error) {
	src.Resolve = func(host string) error {
		ctx, cancel := context.WithTimeout(cmd.Context(), lookupTime)
		defer cancel()
		return awaitName(ctx, net.DefaultResolver.LookupHost, host, cmd.ErrOrStderr())
	}
	cfg, invalid := p.env.Load(src)
	if invalid != nil && cmd.Context().Err() != nil { // SIGTERM has ended the wait for a name
		return nil, errStopped
	}
	logs, err := openLogs(cfg.Logs, cmd.ErrOrStderr().(*logging.Writer), cfg.DataDir, cfg.DataLogDir)
	if err != nil {
		return nil, &exitError{server.ExitStatus(err), err}
	}
	p.cfg = cfg
	p.logs = logs
	p.log = logs.log
	ctx := serverSignals(cmd.Context(), p.log, logs.stderr)
	for _, w := range cfg.Warnings { // a warning often explains an error
		p.log.Warn(w)
	}
	if invalid != nil {
		return nil, refusal(invalid)
	}
	for _, file := range cfg.SecretFiles {
		secret.Warn(p.log, file)
	}
	return ctx, nil
}

// decide fails if the server must not start on its directories. Otherwise it returns the environment's options.
func (p *serverProcess) decide(ctx context.Context) (server.Options, error) {
	opt, err := p.env.Decide(ctx, p.cfg, p.log)
	switch {
	case ctx.Err() != nil:
		return opt, errStopped
	case err != nil:
		return opt, refusal(err)
	}
	return opt, nil
}

// start loads the data and opens the ports.
func (p *serverProcess) start(ctx context.Context, opt server.Options) error {
	abortOnCrash()
	tuneCollector()
	go memlimit.Follow(ctx)
	opt.Logger = p.log
	opt.Audit = p.logs.audit
	opt.DirGuard = new(vfs.DirGuard)
	opt.ClientLog = p.logs.clientLog(p.cfg, opt.DirGuard)
	opt.Security = seclibs.Libraries{}
	opt.Memory, opt.MemoryHigh = memlimit.Physical, memlimit.High
	s, err := startUnlessStopped(ctx, p.cfg, opt)
	p.logs.audit.Started(err)
	if errors.Is(err, errStopped) {
		p.log.Info(err.Error())
		return err
	}
	if err != nil {
		return &exitError{server.ExitStatus(err), err}
	}
	p.server = s
	go procs.Follow(ctx)
	metrics := exporter.Start(p.cfg, s.Admin(), s.Credentials().Metrics, p.log)
	adminURL, stopAdmin := startAdminServer(s, p.cfg, p.log, p.logs.level)
	p.adminURL = adminURL
	p.closeHTTP = func() {
		metrics.Close()
		stopAdmin()
	}
	announce(p.log, p.cfg, s, time.Since(p.began))
	return nil
}

// wait reports that the server is ready, and returns why it must stop: nil for SIGTERM, errRestart, or a failure.
func (p *serverProcess) wait(ctx context.Context, ready func(client net.Addr, adminURL string) error) error {
	if ready != nil {
		if err := ready(p.server.ClientAddr(), p.adminURL); err != nil {
			return err
		}
	}
	zkserver.NotifyReady(p.log)
	restart := p.env.Follow(ctx, p.server, p.log)
	select {
	case <-restart:
		return errRestart
	case err := <-p.server.Fatal():
		return &exitError{server.StopStatus(err), fmt.Errorf("stopped: %w", err)}
	case <-ctx.Done():
		return nil
	}
}

// stop ends the server for the reason that wait has returned. Only SIGTERM lets the requests in flight finish.
func (p *serverProcess) stop(ctx context.Context, end error) error {
	if end == nil {
		zkserver.NotifyStopping(p.log)
		// A second signal kills, unless it comes with the first: supervisors, and timeout(1),
		// send one to the process and one to its group.
		time.AfterFunc(time.Second, func() { signal.Reset(syscall.SIGTERM, os.Interrupt) })
		p.env.BeforeShutdown()
		p.log.Info("shutting down: accepting no more connections, finishing the requests in flight",
			"cause", context.Cause(ctx))
	}
	p.closeHTTP()
	if end == nil {
		return p.shutDown()
	}
	p.server.Close()
	if end == errRestart {
		return p.restart()
	}
	return end
}

func (p *serverProcess) shutDown() error {
	drain, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	if err := p.server.Shutdown(drain); err != nil {
		return err
	}
	p.log.Info("stopped")
	return nil
}

// restart runs this program again, in the same process. It returns only if that fails.
func (p *serverProcess) restart() error {
	if err := p.env.BeforeRestart(); err != nil {
		return refusal(err)
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	return syscall.Exec(self, os.Args, os.Environ())
}

// close releases whatever the steps have opened. It takes their error, and returns the one for main to print.
func (p *serverProcess) close(err error) error {
	if errors.Is(err, errStopped) {
		err = nil
	}
	if p.server != nil {
		p.logs.audit.Stopped()
	}
	p.env.Close()
	if p.logs == nil {
		return err
	}
	return p.logs.finish(err)
}

// startUnlessStopped starts the server, but gives up a second after ctx has ended. A start
// may wait for its election port for ever. The data is safe at any point of it, as in a crash.
func startUnlessStopped(ctx context.Context, cfg *config.Config, opt server.Options) (*server.Server, error) {
	var s *server.Server
	started := make(chan error, 1)
	go func() {
		var err error
		s, err = server.New(cfg, opt)
		started <- err
	}()
	select {
	case err := <-started:
		return s, err
	case <-ctx.Done():
	}
	select {
	case err := <-started:
		return s, err
	case <-time.After(time.Second):
		return nil, errStopped
	}
}
