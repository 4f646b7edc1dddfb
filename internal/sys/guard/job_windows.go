// SPDX-License-Identifier: Apache-2.0

package guard

import (
	"context"
	"fmt"
	"os/exec"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

// killedStatus is the status of a process that Run ends, as after SIGKILL on Unix.
const killedStatus = 128 + 9

// Main has work to do only on Unix.
func Main() {}

// run keeps the processes in a job. Windows has no SIGTERM, so they are killed at once, except
// after Ctrl-C, which the console sends to them too.
func (c Command) run(ctx context.Context, interrupted func() bool) (status int, err error) {
	if c.Left() <= c.Notice {
		return 0, ErrExpired
	}
	j, err := newJob()
	if err != nil {
		return 0, fmt.Errorf("cannot make a job for the command: %w", err)
	}
	defer windows.CloseHandle(j.Handle)
	// WaitDelay keeps a child that holds a pipe open from delaying the end of the first process.
	cmd := &exec.Cmd{Path: c.Path, Args: c.Args, Env: c.Env, Stdin: c.Stdin, Stdout: c.Stdout, Stderr: c.Stderr, WaitDelay: time.Second}
	if err := j.start(cmd); err != nil {
		return 0, &exec.Error{Name: c.Args[0], Err: err}
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	ticks, done := time.Tick(tick(c.Notice)), ctx.Done()
	var late <-chan time.Time
	for {
		select {
		case <-done:
			if done = nil; interrupted() {
				late = time.After(interruptWait)
			} else {
				j.kill()
			}
		case <-late:
			j.kill()
		case <-ticks:
			if c.Left() <= c.Notice {
				err = ErrExpired
				j.kill()
			}
		case <-exited:
			for j.kill(); j.active(); {
				<-ticks
			}
			return cmd.ProcessState.ExitCode(), err
		}
	}
}

// A job ends its processes when its handle is closed, so also when this process dies.
type job struct{ windows.Handle }

func newJob() (job, error) {
	h, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return job{}, err
	}
	var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	limits.BasicLimitInformation.LimitFlags = windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE
	_, err = windows.SetInformationJobObject(h, windows.JobObjectExtendedLimitInformation, uintptr(unsafe.Pointer(&limits)), uint32(unsafe.Sizeof(limits)))
	if err != nil {
		windows.CloseHandle(h)
	}
	return job{h}, err
}

// resumeProcess is needed because package exec drops the handle of the first thread.
var resumeProcess = windows.NewLazySystemDLL("ntdll.dll").NewProc("NtResumeProcess")

// start lets the command run only once it is in the job, so that no child is born outside.
func (j job) start(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_SUSPENDED}
	if err := cmd.Start(); err != nil {
		return err
	}
	err := j.admit(cmd.Process.Pid)
	if err != nil {
		cmd.Process.Kill()
		cmd.Wait()
	}
	return err
}

func (j job) admit(pid int) error {
	process, err := windows.OpenProcess(windows.PROCESS_SET_QUOTA|windows.PROCESS_TERMINATE|windows.PROCESS_SUSPEND_RESUME, false, uint32(pid))
	if err != nil {
		return err
	}
	defer windows.CloseHandle(process)
	if err := windows.AssignProcessToJobObject(j.Handle, process); err != nil {
		return err
	}
	if status, _, _ := resumeProcess.Call(uintptr(process)); status != 0 {
		return windows.NTStatus(status)
	}
	return nil
}

func (j job) kill() { windows.TerminateJobObject(j.Handle, killedStatus) }

// active reports whether the job has processes.
func (j job) active() bool {
	var info struct { // JOBOBJECT_BASIC_ACCOUNTING_INFORMATION
		_      [4]int64
		_      [2]uint32
		active uint32
		_      uint32
	}
	err := windows.QueryInformationJobObject(j.Handle, windows.JobObjectBasicAccountingInformation, uintptr(unsafe.Pointer(&info)), uint32(unsafe.Sizeof(info)), nil)
	return err == nil && info.active > 0
}
