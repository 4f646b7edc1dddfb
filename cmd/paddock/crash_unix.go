// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
)

// abortOnCrash makes a panic or a fatal error of the runtime end the process with
// SIGABRT. Go's own exit status is 2, which here means a wrong configuration, and a
// supervisor may not restart after that. GOTRACEBACK in the environment wins.
func abortOnCrash() {
	switch os.Getenv("GOTRACEBACK") {
	case "":
		// A core file would hold all znodes, and the ports stay open while it is written.
		if syscall.Setrlimit(syscall.RLIMIT_CORE, &syscall.Rlimit{}) == nil {
			debug.SetTraceback("crash")
			panicOnFatalSignals()
		}
	case "crash":
		panicOnFatalSignals()
	}
}

// panicOnFatalSignals turns a fatal signal from another process into a panic, which ends the
// process at once. The runtime would send SIGQUIT to its other threads, and wait 10 seconds
// with open ports for their stacks. They never come, because serverSignals takes SIGQUIT.
func panicOnFatalSignals() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGABRT, syscall.SIGBUS, syscall.SIGFPE, syscall.SIGILL, syscall.SIGSEGV, syscall.SIGTRAP)
	go func() { panic("signal: " + (<-signals).String()) }()
}
