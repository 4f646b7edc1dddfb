// SPDX-License-Identifier: Apache-2.0

// Package process runs servers in child processes and asks them four-letter words.
// It works with any implementation and imports none, so tests of Apache's server use
// it too.
package process

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"
)

// RepairWarning is what paddock logs before it attempts a repair, and so before paddock_data_repairs_total rises.
const RepairWarning = "data files were deleted or replaced"

// Process is a child process that has been started.
type Process struct {
	cmd  *exec.Cmd
	done chan struct{}
}

// Command returns the command line "program... configFile", to be run in the file's
// directory. It passes jvmFlags as zkServer.sh expects them.
func Command(program []string, configFile, jvmFlags string) *exec.Cmd {
	cmd := exec.Command(program[0], slices.Concat(program[1:], []string{configFile})...)
	cmd.Dir = filepath.Dir(configFile)
	cmd.Env = append(os.Environ(), "SERVER_JVMFLAGS="+jvmFlags)
	return cmd
}

// Start starts cmd. The caller must end the process.
func Start(cmd *exec.Cmd) (*Process, error) {
	cmd.WaitDelay = 10 * time.Second // a grandchild may keep the output open
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &Process{cmd: cmd, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		cmd.Wait() // Wait reports the status
	}()
	return p, nil
}

// StartLogged is Start with the output appended to a file.
func StartLogged(cmd *exec.Cmd, file string) (*Process, error) {
	log, err := os.OpenFile(file, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	return Start(cmd)
}

// Pid returns the process id.
func (p *Process) Pid() int { return p.cmd.Process.Pid }

// Signal sends sig. It does nothing if the process has exited.
func (p *Process) Signal(sig os.Signal) { p.cmd.Process.Signal(sig) }

// Exited reports whether the process has exited.
func (p *Process) Exited() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// Kill kills the process and waits for its end.
func (p *Process) Kill() {
	p.Signal(os.Kill)
	<-p.done
}

// Wait returns the exit status, which is -1 if a signal ended the process. If the
// process still runs after 30 seconds, Wait kills it and marks the test as failed.
func (p *Process) Wait(t testing.TB) int {
	t.Helper()
	select {
	case <-p.done:
	case <-time.After(30 * time.Second):
		t.Errorf("%v did not exit", p.cmd)
		p.Kill()
	}
	return p.cmd.ProcessState.ExitCode()
}

// Stop sends sig and calls Wait. On Windows, which cannot send signals, it skips the rest of the test.
func (p *Process) Stop(t testing.TB, sig os.Signal) int {
	t.Helper()
	if runtime.GOOS == "windows" && sig != os.Kill {
		t.Skipf("Windows cannot send the signal %q", sig)
	}
	p.Signal(sig)
	return p.Wait(t)
}
