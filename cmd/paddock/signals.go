// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"runtime/pprof"
	"syscall"
)

// serverSignals handles the signals other than SIGTERM and Ctrl-C. SIGHUP cancels the
// returned context, unless the process was started with SIGHUP ignored, as by nohup.
func serverSignals(ctx context.Context, log *slog.Logger, stderr io.Writer) context.Context {
	signal.Ignore(syscall.SIGPIPE) // the server outlives the log's reader
	ctx, stop := context.WithCancelCause(ctx)
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGQUIT)
	if !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(signals, syscall.SIGHUP)
	}
	go func() {
		for s := range signals {
			if s == syscall.SIGHUP {
				stop(errors.New("hangup signal received")) // in the words of signal.NotifyContext
				continue
			}
			log.Info("received SIGQUIT; dumping the stacks of all goroutines", "goroutines", runtime.NumGoroutine())
			pprof.Lookup("goroutine").WriteTo(stderr, 2) // as a panic prints them, up to 64 MiB
		}
	}()
	return ctx
}
