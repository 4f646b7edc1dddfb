// SPDX-License-Identifier: Apache-2.0

package supervise

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/windows"
)

// pipes are the link between the caller and the guard.
type pipes struct{ in, out *os.File }

func (p pipes) Read(b []byte) (int, error)  { return p.in.Read(b) }
func (p pipes) Write(b []byte) (int, error) { return p.out.Write(b) }
func (p pipes) Close() error                { return errors.Join(p.out.Close(), p.in.Close()) }

// startGuard starts the guard outside the job, so that both processes can end the job and outlive it.
func startGuard(guard *exec.Cmd, command []string) (_ *family, _ pipes, err error) {
	if guard.Path, err = os.Executable(); err != nil {
		return nil, pipes{}, err
	}
	j, err := newJob()
	if err != nil {
		return nil, pipes{}, err
	}
	f := &family{job: j}
	var own, other pipes
	if own.in, other.out, err = os.Pipe(); err == nil {
		other.in, own.out, err = os.Pipe()
	}
	defer other.Close()
	if err == nil {
		in, out := other.in.Fd(), other.out.Fd() // os.Pipe makes them inheritable
		guard.Args = append([]string{guardName, fmt.Sprint(in, out), fmt.Sprint(j.Handle)}, command...)
		guard.SysProcAttr = &syscall.SysProcAttr{AdditionalInheritedHandles: []syscall.Handle{syscall.Handle(in), syscall.Handle(out), syscall.Handle(j.Handle)}}
		err = windows.SetHandleInformation(j.Handle, windows.HANDLE_FLAG_INHERIT, windows.HANDLE_FLAG_INHERIT)
	}
	if err == nil {
		err = guard.Start()
	}
	if err != nil {
		own.Close()
		f.close()
	}
	return f, own, err
}

// inherit takes, in the guard, what startGuard has passed. The command gets only the standard handles.
func inherit(link, job string) (*family, pipes) {
	var in, out uintptr
	var f family
	fmt.Sscan(link+" "+job, &in, &out, &f.job.Handle)
	return &f, pipes{os.NewFile(in, "caller"), os.NewFile(out, "caller")}
}

// sharesInterrupts is true, because the console sends Ctrl-C to all its processes.
func sharesInterrupts() bool { return true }

// resumeProcess is needed because package os drops the handle of the first thread.
var resumeProcess = windows.NewLazySystemDLL("ntdll.dll").NewProc("NtResumeProcess")

func resume(p *os.Process) error { return callOn(p, resumeProcess) }

// callOn suspends or resumes a process.
func callOn(p *os.Process, call *windows.LazyProc) error {
	process, err := windows.OpenProcess(windows.PROCESS_SUSPEND_RESUME, false, uint32(p.Pid))
	if err != nil {
		return err
	}
	defer windows.CloseHandle(process)
	if status, _, _ := call.Call(uintptr(process)); status != 0 {
		return windows.NTStatus(status)
	}
	return nil
}
