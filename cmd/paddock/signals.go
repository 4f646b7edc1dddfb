// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"syscall"
)

// serverSignals does what a server does at signals besides SIGTERM and Ctrl-C. The
// context that it returns ends with SIGHUP too, unless the process was started to
// ignore that, as by nohup.
func serverSignals(ctx context.Context, log *slog.Logger, stderr io.Writer) context.Context {
	signal.Ignore(syscall.SIGPIPE) // the end of the log's reader is not the server's
	ctx, stop := context.WithCancel(ctx)
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGQUIT)
	if !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(signals, syscall.SIGHUP)
	}
	go func() {
		for s := range signals {
			if s == syscall.SIGHUP {
				stop()
				continue
			}
			log.Info("the stacks of all goroutines, as SIGQUIT asks for them", "goroutines", runtime.NumGoroutine())
			fmt.Fprintf(stderr, "%s\n", stacks())
		}
	}()
	return ctx
}

// stacks returns the stacks of all goroutines, truncated at 64 MiB.
func stacks() []byte {
	for size := 1 << 20; ; size *= 8 {
		b := make([]byte, size)
		if n := runtime.Stack(b, true); n < size || size >= 64<<20 {
			return b[:n]
		}
	}
}
