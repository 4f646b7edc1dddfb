// SPDX-License-Identifier: Apache-2.0

package supervise

import (
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/windows"
)

// A family is the processes of a command. None can leave its job.
type family struct {
	kin
	job job
}

// start lets the command run only once it is in the job, so that no child is born outside.
// The channel is closed after the command's first process.
func (f *family) start(path string, args []string) (<-chan ending, error) {
	first, err := os.StartProcess(path, args, &os.ProcAttr{
		Files: []*os.File{os.Stdin, os.Stdout, os.Stderr},
		Sys:   &syscall.SysProcAttr{CreationFlags: windows.CREATE_SUSPENDED},
	})
	if err != nil {
		return nil, errors.Unwrap(err)
	}
	if err = f.job.admit(first.Pid); err == nil {
		err = resume(first)
	}
	if err != nil {
		first.Kill()
		return nil, err
	}
	f.first = first.Pid
	endings := make(chan ending)
	go func() {
		defer close(endings)
		state, _ := first.Wait() // without a state the status is -1
		endings <- ending{status: state.ExitCode()}
	}()
	return endings, nil
}

func (f *family) track() {}

// over reports whether no process is left to wait for.
func (f *family) over() (over, escaped bool) { return !f.job.active(), false }

// terminate kills, because Windows has no SIGTERM.
func (f *family) terminate() { f.kill() }

// kill reports whether there were processes.
func (f *family) kill() bool {
	found := f.job.active()
	f.job.kill()
	return found
}

func (f *family) close() { windows.CloseHandle(f.job.Handle) }
