// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"os"
	"runtime/debug"
	"syscall"
)

// abortOnCrash makes a panic or a fatal error of the runtime end the process with
// SIGABRT. Go's own exit status is 2, which here means a wrong configuration, and a
// supervisor may not restart after that. GOTRACEBACK in the environment wins.
func abortOnCrash() {
	if os.Getenv("GOTRACEBACK") != "" {
		return
	}
	// A core file would hold all znodes, and the ports stay open while it is written.
	if syscall.Setrlimit(syscall.RLIMIT_CORE, &syscall.Rlimit{}) == nil {
		debug.SetTraceback("crash")
	}
}
