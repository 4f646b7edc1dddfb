// SPDX-License-Identifier: Apache-2.0

//go:build unix

package supervise

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// escapeWait is how long the pipe may stay open without a process in sight. One that is born
// while the table is read, or that is just ending, is no escape. Only tests change it.
var escapeWait = 2 * time.Second

// pipeNumber is above the descriptors that scripts use for themselves.
const pipeNumber = 100

// system has the calls that tests replace, to make Linux behave as macOS does.
var system = struct {
	adopt     func() error
	processes func() ([]process, error)
	kill      func(pid int, sig syscall.Signal) error
}{adopt, processes, syscall.Kill}

// A process is a row of the system's table. Zombies have none.
type process struct {
	pid, parent, group int
	born               int64 // tells it from a later one with the same id
}

// A family is the processes of a command. They descend from the guard if that adopts their orphans.
// Otherwise an orphan belongs to it by its process group, by the mark, or because it was seen before.
type family struct {
	kin
	mark        string        // an entry of their environment, or ""
	seen        map[int]int64 // when each process was born, by id
	callerGroup int           // only in the guard

	// Only in a guard that cannot adopt: the processes inherit a pipe, which shows that one is left.
	pipeClosed chan struct{}
	unseen     time.Time // since when none has been found, or zero
}

// start starts the command. The channel is closed after the guard's last child.
func (f *family) start(path string, args []string) (<-chan ending, error) {
	table, _ := system.processes()
	if !slices.ContainsFunc(table, func(p process) bool { return p.pid == f.guard && p.parent == os.Getppid() }) {
		return nil, errors.New("cannot read the process list, which is needed to stop the program if the lock is lost")
	}
	if system.adopt() != nil {
		fd, err := f.openPipe()
		if err != nil {
			return nil, err
		}
		defer syscall.Close(fd)
	}
	attr := attributes(f.callerGroup)
	first, err := os.StartProcess(path, args, &os.ProcAttr{Files: []*os.File{os.Stdin, os.Stdout, os.Stderr}, Sys: attr})
	if err != nil {
		return nil, errors.Unwrap(err)
	}
	f.first = first.Pid
	return reap(first.Pid, attr.Pgid == 0), nil
}

// openPipe returns the end that the command inherits.
func (f *family) openPipe() (fd int, err error) {
	r, w, err := os.Pipe()
	if err != nil {
		return 0, err
	}
	defer w.Close()
	f.pipeClosed = make(chan struct{})
	go func() {
		io.Copy(io.Discard, r)
		close(f.pipeClosed)
	}()
	return unix.FcntlInt(w.Fd(), unix.F_DUPFD, pipeNumber)
}

// reap waits for all children, and reports on the first.
func reap(first int, ownGroup bool) <-chan ending {
	endings := make(chan ending)
	go func() {
		defer close(endings)
		for {
			var status syscall.WaitStatus
			switch pid, err := syscall.Wait4(-1, &status, syscall.WUNTRACED, nil); {
			case err == syscall.ECHILD:
				return
			case pid != first:
			case status.Signaled():
				endings <- ending{status: 128 + int(status.Signal())}
			case status.Exited():
				endings <- ending{status: status.ExitStatus()}
			case ownGroup && (status.StopSignal() == syscall.SIGTTIN || status.StopSignal() == syscall.SIGTTOU):
				// Nobody would give its process group the terminal, so it would stay stopped and keep the lease.
				endings <- ending{stuck: "the program was terminated because it tried to use the terminal from the " +
					"background; redirect its input"}
			}
		}
	}()
	return endings
}

// track notes the processes while their parents still show whose they are.
func (f *family) track() {
	if f.pipeClosed != nil {
		f.members("") // reading every environment would cost too much here
	}
}

// over reports whether no process is left to wait for, and whether one has escaped.
func (f *family) over() (over, escaped bool) {
	if f.signal(0) {
		f.unseen = time.Time{}
		return false, false
	}
	if f.pipeClosed == nil {
		return true, false
	}
	select {
	case <-f.pipeClosed:
		return true, false
	default:
	}
	if f.unseen.IsZero() {
		f.unseen = time.Now()
	}
	escaped = time.Since(f.unseen) > escapeWait
	return escaped, escaped
}

func (f *family) terminate() {
	f.signal(syscall.SIGTERM)
	f.signal(syscall.SIGCONT) // a stopped process handles no signal
}

// kill reports whether there were processes.
func (f *family) kill() bool { return f.signal(syscall.SIGKILL) }

func (f *family) close() {
	if f.callerGroup != 0 {
		returnTerminal(f.callerGroup)
	}
}

// signal sends sig to the processes, and reports whether there may be any.
func (f *family) signal(sig syscall.Signal) bool {
	members, err := f.members(f.mark)
	for _, pid := range members {
		if system.kill(pid, sig) == syscall.EPERM && sig == syscall.SIGKILL {
			f.resists = pid
		}
	}
	return len(members) > 0 || err != nil
}

// members returns the ids of the processes, and notes them as seen.
func (f *family) members(mark string) (pids []int, err error) {
	table, err := system.processes()
	if err != nil {
		return nil, err
	}
	var found []process
	children, orphans := map[int][]process{}, f.guard == 0 || f.pipeClosed != nil
	for _, p := range table {
		born, seen := f.seen[p.pid]
		switch {
		case p.pid == f.guard:
		case f.guard != 0 && p.parent == f.guard,
			orphans && (f.first != 0 && p.group == f.first || seen && born == p.born || hasVariable(p.pid, mark)):
			found = append(found, p)
		default:
			children[p.parent] = append(children[p.parent], p)
		}
	}
	f.seen = map[int]int64{}
	for i := 0; i < len(found); i++ {
		p := found[i]
		found, pids, f.seen[p.pid] = append(found, children[p.pid]...), append(pids, p.pid), p.born
	}
	return pids, nil
}

func hasVariable(pid int, entry string) bool {
	if entry == "" {
		return false
	}
	entries, _ := environment(pid)
	return bytes.Contains(append([]byte{0}, entries...), []byte("\x00"+entry+"\x00"))
}
