// SPDX-License-Identifier: Apache-2.0

//go:build unix

package zkserver

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"strconv"
	"strings"
	"syscall"
)

// startDetached starts cmd in a session of its own, with SIGHUP ignored as by nohup.
func startDetached(cmd *exec.Cmd) error {
	signal.Ignore(syscall.SIGHUP)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return cmd.Start()
}

// openLocked creates a file, and locks it until it is closed if the file system has locks.
func openLocked(name string) (*os.File, error) {
	f, err := create(name, 0)
	if err == nil {
		syscall.Flock(int(f.Fd()), syscall.LOCK_EX)
	}
	return f, err
}

// serverArguments matches the command line of paddock's server and of Apache's. The two
// must not share a data directory, and only the pid file shows that Apache's runs.
var serverArguments = regexp.MustCompile(`^[^\x00]*\x00server\x00|\x00(-Dzookeeper\.log\.dir=|org\.apache\.zookeeper\.server\.)`)

// isServer reports whether pid is a running server. After a crash or a reboot a pid file
// may name any process. Without Linux's /proc every process counts as a server.
func isServer(pid int) bool {
	if pid <= 0 || errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) {
		return false
	}
	if args, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)); len(args) > 0 {
		return serverArguments.Match(args)
	}
	// An exiting process loses its command line first. It holds its ports and locks until
	// its last thread has ended. See proc_pid_stat(5) for the fields.
	const state, flags, threads, kernelThread = 0, 6, 17, 0x200000
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) <= threads {
		return true
	}
	bits, _ := strconv.ParseUint(fields[flags], 10, 64)
	return bits&kernelThread == 0 && (fields[state] != "Z" || fields[threads] != "1")
}
