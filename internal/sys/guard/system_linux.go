// SPDX-License-Identifier: Apache-2.0

package guard

import (
	"bytes"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// executable returns a path that works even after an upgrade has replaced the file.
func executable() (string, error) { return "/proc/self/exe", nil }

// adopt makes the guard the parent of the command's orphans, so that no daemon escapes. It returns the
// attributes of the command. On a terminal that joins the caller's process group, so that it can read there.
// Elsewhere it does not: Linux sends SIGHUP to a paused daemon when such a member of its group ends.
func adopt(group int) (*syscall.SysProcAttr, error) {
	if _, ok := foreground(); !ok {
		group = 0
	}
	err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
	return &syscall.SysProcAttr{Setpgid: true, Pgid: group, Pdeathsig: syscall.SIGKILL}, err
}

// sharesInterrupts reports whether Ctrl-C reaches the command as well as the caller.
func sharesInterrupts() bool {
	group, ok := foreground()
	return ok && group == syscall.Getpgrp()
}

// foreground returns the process group that has the terminal, if this process has one.
func foreground() (group int, ok bool) {
	tty, err := os.Open("/dev/tty")
	if err != nil {
		return 0, false
	}
	defer tty.Close()
	id, err := unix.IoctlGetUint32(int(tty.Fd()), unix.TIOCGPGRP)
	return int(id), err == nil
}

// returnTerminal gives the terminal back to group if the command has ended with it, as a killed bash does.
func returnTerminal(group int) {
	if holder, ok := foreground(); !ok || syscall.Kill(-holder, 0) != syscall.ESRCH {
		return
	}
	if tty, err := os.Open("/dev/tty"); err == nil {
		defer tty.Close()
		signal.Ignore(syscall.SIGTTOU) // the guard is in the background
		unix.IoctlSetPointerInt(int(tty.Fd()), unix.TIOCSPGRP, group)
	}
}

// signal sends sig to the guard's descendants and to the processes with the mark, parents first.
// It reports whether there are any.
func (f family) signal(sig syscall.Signal) (found bool) {
	var members []int
	children := map[int][]int{}
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil || pid == f.guard {
			continue
		}
		parent, alive := parentOf(pid)
		switch {
		case !alive:
		case f.guard != 0 && parent == f.guard, f.guard == 0 && hasVariable(pid, f.mark):
			members = append(members, pid)
		default:
			children[parent] = append(children[parent], pid)
		}
	}
	for i := 0; i < len(members); i++ {
		syscall.Kill(members[i], sig)
		members = append(members, children[members[i]]...)
	}
	return len(members) > 0
}

// parentOf reads /proc/PID/stat, as in proc(5). A zombie is alive only while it has other threads.
func parentOf(pid int) (parent int, alive bool) {
	const state, ppid, threads = 0, 1, 17 // of the fields after the name
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) <= threads {
		return 0, false
	}
	parent, _ = strconv.Atoi(fields[ppid])
	return parent, fields[state] != "Z" || fields[threads] != "1"
}

func hasVariable(pid int, entry string) bool {
	environment, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/environ")
	return entry != "" && slices.Contains(strings.Split(string(environment), "\x00"), entry)
}
