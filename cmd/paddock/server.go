// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/cli/zkserver"
	"paddock/internal/config"
	"paddock/internal/config/seclibs"
	"paddock/internal/container/image"
	"paddock/internal/observe/logging"
	"paddock/internal/security/secret"
	"paddock/internal/server"
	"paddock/internal/server/recovery"
	"paddock/internal/sys/memlimit"
	"paddock/internal/sys/procs"
	"paddock/internal/web/exporter"
)

// drainTime is how long a shutdown waits for the requests in flight.
const drainTime = 10 * time.Second

type serverFlags struct {
	base      map[string]string // defaults for the keys of a file
	container *image.Setup      // nil outside paddock container
	keys      map[string]string // zoo.cfg keys; the last value given wins
	noValue   bool              // --set without a =
	verbose   bool

	// ready is called when the ports are open, unless it is nil. adminURL is "" without an admin server.
	ready func(client net.Addr, adminURL string) error
}

func serverCommand(f *serverFlags) *cobra.Command {
	f.keys = map[string]string{}
	cmd := &cobra.Command{
		Use:   "server [zoo.cfg]",
		Short: "run a server",
		Long: `Run a server in the foreground, from an ordinary zoo.cfg.

Without a file it serves 127.0.0.1:2181 from a data directory in your home,
which is printed when it starts. Flags win over the file; -D properties in
SERVER_JVMFLAGS, JVMFLAGS and java.env are read as Apache's scripts pass them.

With the arguments PORT DIR [tickTime [maxClientCnxns]] in place of a file, it
listens on every interface, as Apache's server does.`,
		Example: `  paddock server
  paddock server /etc/zookeeper/zoo.cfg
  paddock server zoo.cfg --set maxClientCnxns=0 --set snapCount=50000`,
		Args: cobra.MaximumNArgs(4),
		RunE: func(cmd *cobra.Command, args []string) error { return runServer(cmd, args, *f) },
	}
	cmd.AddCommand(controlCommands()...)
	cmd.AddCommand(serverRecoverCommand())
	fl := cmd.Flags()
	for _, one := range [][3]string{
		{"data-dir", "dataDir", "data `directory` (dataDir)"},
		{"address", "clientPortAddress", "`address` to listen on, 0.0.0.0 for all (clientPortAddress)"},
		{"port", "clientPort", "`port` to listen on, 0 for a free one (clientPort)"},
		{"log-level", "log.level", "`level` of the log: error, warn, info or debug (log.level)"},
		{"log-format", "log.format", "`format` of the log: text or json (log.format)"},
		{"log-file", "log.file", "log to a `file` that is rotated (log.file, log.toFile)"},
	} {
		fl.Func(one[0], one[2], func(value string) error {
			if value == "" { // probably an unset shell variable
				return errors.New("it is empty")
			}
			f.keys[one[1]] = value
			if one[0] == "log-file" {
				f.keys["log.toFile"] = "true"
			}
			return nil
		})
	}
	fl.Func("set", "set a zoo.cfg `key=value`: --set tickTime=2000 (repeatable)", func(kv string) error {
		key, value, ok := strings.Cut(kv, "=")
		if !ok {
			f.noValue = true // an error here would print the argument, which may contain a password
			return nil
		}
		f.keys[key] = value
		return nil
	})
	fl.BoolVarP(&f.verbose, "verbose", "v", false, "log when clients connect and disconnect")
	return cmd
}

// preferConfigFile removes a subcommand of paddock server if its name is the only argument and
// a file has that name. So paddock server FILE runs every file, also one named start.
func preferConfigFile(root *cobra.Command, args []string) {
	sub, rest, err := root.Find(args)
	if err != nil || !sub.HasParent() || sub.Parent().Name() != "server" {
		return
	}
	if info, err := os.Stat(sub.Name()); err != nil || info.IsDir() {
		return
	}
	if trial := serverCommandWithTemporary(); trial.ParseFlags(rest) == nil && trial.Flags().NArg() == 0 {
		sub.Parent().RemoveCommand(sub)
	}
}

// source returns the configuration source that the flags and args select.
func (f serverFlags) source(args []string) (config.Source, error) {
	var src config.Source
	if f.noValue {
		return src, errors.New("--set: want key=value")
	}
	if slices.Contains(args, "") { // probably an unset shell variable
		return src, errors.New(`"" is not a configuration file: paddock server zoo.cfg runs a server until it gets SIGTERM`)
	}
	switch len(args) {
	case 0:
		defaultDir := config.DefaultDataDir(os.Getenv)
		src = config.Embedded(cmp.Or(f.keys["dataDir"], defaultDir))
	case 1:
		src.File, src.Base, src.BaseName = args[0], f.base, "environment"
	default: // port datadir [ticktime] [maxcnxns], as Apache's server takes it
		if !strings.ContainsAny(args[0], "0123456789") && f.keys["clientPort"] == "" {
			return src, fmt.Errorf("%q is neither a subcommand nor a port: see paddock server --help", args[0])
		}
		var err error
		if src, err = config.FromPositional(args); err != nil {
			return src, err
		}
	}
	src.Env = os.Getenv
	if f.verbose {
		f.keys["log.level"] = "debug"
	}
	src.Flags = f.keys
	return src, nil
}

func runServer(cmd *cobra.Command, args []string, f serverFlags) (err error) {
	began := time.Now()
	src, err := f.source(args)
	if err != nil {
		return &exitError{2, err}
	}
	src.Resolve = func(host string) error {
		ctx, cancel := context.WithTimeout(cmd.Context(), lookupTime)
		defer cancel()
		return awaitName(ctx, net.DefaultResolver.LookupHost, host, cmd.ErrOrStderr())
	}
	cfg, survivor, invalid, err := f.load(src)
	if err != nil {
		return err
	}
	if invalid != nil && cmd.Context().Err() != nil { // SIGTERM has ended that wait
		return nil
	}
	if f.container != nil {
		cfg.Warnings = slices.Concat(f.container.Warnings, cfg.Warnings)
	}
	out, err := openLogs(cfg.Logs, cmd.ErrOrStderr().(*logging.Writer))
	if err != nil {
		return &exitError{server.ExitStatus(err), err}
	}
	defer func() { err = out.finish(err) }()
	log := out.log
	ctx := serverSignals(cmd.Context(), log, out.stderr) // ends with SIGTERM
	for _, w := range cfg.Warnings {
		log.Warn(w)
	}
	if invalid != nil {
		return &exitError{2, invalid}
	}
	for _, file := range cfg.SecretFiles {
		secret.Warn(log, file)
	}
	unrecorded, err := f.settle(ctx, cfg, log)
	if ctx.Err() != nil {
		return nil
	} else if err != nil {
		return &exitError{3, err}
	}
	first, err := f.beginWithBackup(ctx, cfg, log)
	if ctx.Err() != nil {
		return nil
	} else if err != nil {
		return err
	}
	if f.container != nil {
		defer recordServed(f.container, cfg)()
	}
	abortOnCrash()
	tuneCollector()
	go memlimit.Follow(ctx)
	s, err := startUnlessStopped(ctx, cfg, server.Options{
		Logger: log, Audit: out.audit, ClientLog: out.clientLog(cfg), Security: seclibs.Libraries{}, Memory: memlimit.Physical,
		ForceNewEnsemble: survivor, BeginsWithBackup: first != nil,
		DataIsTemporary: f.container != nil && f.container.IsTemporary(cfg.DataDir),
	})
	out.audit.Started(err)
	if errors.Is(err, errStopped) {
		log.Info(err.Error())
		return nil
	}
	if err != nil {
		return &exitError{server.ExitStatus(err), err}
	}
	defer out.audit.Stopped()
	go procs.Follow(ctx)
	metrics := exporter.Start(cfg, s.Admin(), s.Credentials().Metrics, log)
	adminURL, stopAdmin := startAdminServer(s, cfg, log, out.level)
	announce(log, cfg, s, time.Since(began))
	if f.ready != nil {
		if err := f.ready(s.ClientAddr(), adminURL); err != nil {
			metrics.Close()
			stopAdmin()
			s.Close()
			return err
		}
	}
	zkserver.NotifyReady(log)
	if unrecorded {
		go f.container.RecordBootstrap(ctx, func() bool { return s.Health().Serving }, log)
	}
	beforeStop := followStatefulSet(f.container, s, log)
	recovers := make(chan struct{})
	if f.container != nil {
		go func() {
			if recovery.Serve(ctx, mailboxOf(f.container), cfg, s.Health, recovery.DialTCP) {
				close(recovers)
			}
		}()
	}
	staged := make(chan struct{})
	if first != nil {
		go func() {
			if first.BesideMember(ctx, s.Health) {
				close(staged)
			}
		}()
	}
	select {
	case <-staged:
		log.Info("the backup is restored: the server starts again with its tree")
		metrics.Close()
		stopAdmin()
		s.Close()
		if err := first.Install(); err != nil {
			return &exitError{3, err}
		}
		return restartProgram()
	case <-recovers:
		log.Warn("an operator has asked for a recovery: the server starts again")
		metrics.Close()
		stopAdmin()
		s.Close()
		return restartProgram()
	case err = <-s.Fatal():
		metrics.Close()
		stopAdmin()
		s.Close()
		return &exitError{server.StopStatus(err), fmt.Errorf("stopped: %w", err)}
	case <-ctx.Done():
	}
	zkserver.NotifyStopping(log)
	// A second signal kills, unless it comes with the first: supervisors, and timeout(1),
	// send one to the process and one to its group.
	time.AfterFunc(time.Second, func() { signal.Reset(syscall.SIGTERM, os.Interrupt) })
	beforeStop()
	log.Info("shutting down: accepting no more connections, finishing the requests in flight", "cause", context.Cause(ctx))
	metrics.Close()
	stopAdmin()
	drain, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	if err := s.Shutdown(drain); err != nil {
		return err
	}
	log.Info("stopped")
	return nil
}

func announce(log *slog.Logger, cfg *config.Config, s *server.Server, took time.Duration) {
	r := s.Recovered
	log.Info("data loaded", "dataDir", cfg.DataDir, "dataLogDir", cfg.DataLogDir, "zxid", r.LastZxid, "transactions", r.Txns, "took", r.Took.Round(time.Microsecond))
	secure := s.SecureClientAddr()
	if secure != nil {
		log.Info("listening for TLS", "address", secure)
	}
	addr := cmp.Or(s.ClientAddr(), secure)
	if addr == nil { // the configuration has warned of it
		return
	}
	if cfg.Distributed() {
		log.Info("listening; clients are served when there is a leader", "address", addr, "myid", cfg.Ensemble.ServerID,
			"members", len(cfg.Ensemble.Members.Members), "ready_in", took.Round(time.Millisecond))
		return
	}
	if s.ClientAddr() == nil { // the shell would need certificates
		log.Info("serving", "address", addr, "ready_in", took.Round(time.Millisecond))
		return
	}
	log.Info("serving", "address", addr, "connect", "paddock cli -server "+reachable(addr)+" ls /", "ready_in", took.Round(time.Millisecond))
}

// reachable returns the address that a local client dials to reach addr.
func reachable(addr net.Addr) string {
	if t, ok := addr.(*net.TCPAddr); ok && t.IP.IsUnspecified() {
		return net.JoinHostPort("127.0.0.1", strconv.Itoa(t.Port))
	}
	return addr.String()
}

var errStopped = errors.New("stopped before the start was complete")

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
