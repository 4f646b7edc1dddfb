// SPDX-License-Identifier: Apache-2.0

//go:build unix

package supervise

import (
	"crypto/rand"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

const markPrefix = "PADDOCK_GUARD_"

// startGuard starts the guard in a process group of its own, which Ctrl-C and Ctrl-Z do not reach.
// The link is a socket.
func startGuard(guard *exec.Cmd, command []string) (f *family, link *os.File, err error) {
	if guard.Path, err = executable(); err != nil {
		return nil, nil, err
	}
	// The guard inherits its end under this number. ExtraFiles would take the user's descriptor 3 from the command.
	ends, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return nil, nil, err
	}
	defer syscall.Close(ends[1])
	syscall.CloseOnExec(ends[0])
	f = &family{mark: markPrefix + rand.Text() + "=1"}
	guard.Args = append([]string{guardName, strconv.Itoa(ends[1]), strconv.Itoa(syscall.Getpgrp())}, command...)
	guard.Env = append(slices.Clip(guard.Env), f.mark)
	guard.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := guard.Start(); err != nil {
		syscall.Close(ends[0])
		return nil, nil, err
	}
	f.guard = guard.Process.Pid
	return f, os.NewFile(uintptr(ends[0]), "guard"), nil
}

// inherit takes, in the guard, what startGuard has passed.
func inherit(socket, group string) (f *family, link *os.File) {
	f = &family{kin: kin{guard: os.Getpid()}}
	f.callerGroup, _ = strconv.Atoi(group)
	for _, entry := range os.Environ() {
		if strings.HasPrefix(entry, markPrefix) {
			f.mark = entry // the earlier ones belong to outer guards
		}
	}
	fd, _ := strconv.Atoi(socket)
	syscall.CloseOnExec(fd)
	return f, os.NewFile(uintptr(fd), "caller")
}

func resume(p *os.Process) { p.Signal(syscall.SIGCONT) }
