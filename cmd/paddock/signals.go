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

// serverSignals handles the signals other than SIGTERM and Ctrl-C. SIGHUP cancels the
// returned context, unless the process was started with SIGHUP ignored, as by nohup.
func serverSignals(ctx context.Context, log *slog.Logger, stderr io.Writer) context.Context {
	signal.Ignore(syscall.SIGPIPE) // the server outlives the log's reader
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
