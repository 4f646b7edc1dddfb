// SPDX-License-Identifier: Apache-2.0

package supervise

import (
	"bytes"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// executable returns a path that works even after an upgrade has replaced the file.
func executable() (string, error) { return "/proc/self/exe", nil }

// adopt makes the guard the parent of the command's orphans, so that no daemon escapes.
func adopt() error { return unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) }

// attributes returns those of the command. On a terminal that joins the caller's process group, so that it can read there.
// Elsewhere it does not: Linux sends SIGHUP to a paused daemon when such a member of its group ends.
func attributes(group int) *syscall.SysProcAttr {
	if _, ok := foreground(); !ok {
		group = 0
	}
	return &syscall.SysProcAttr{Setpgid: true, Pgid: group, Pdeathsig: syscall.SIGKILL}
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

// processes reads each /proc/PID/stat, as in proc(5). A zombie is alive only while it has other threads.
func processes() (table []process, err error) {
	const state, ppid, pgrp, threads, start = 0, 1, 2, 17, 19 // of the fields after the name
	entries, err := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		stat, _ := os.ReadFile("/proc/" + entry.Name() + "/stat")
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		if len(fields) <= start || fields[state] == "Z" && fields[threads] == "1" {
			continue
		}
		parent, _ := strconv.Atoi(fields[ppid])
		group, _ := strconv.Atoi(fields[pgrp])
		born, _ := strconv.ParseInt(fields[start], 10, 64)
		table = append(table, process{pid, parent, group, born})
	}
	return table, err
}

func environment(pid int) ([]byte, error) {
	return os.ReadFile("/proc/" + strconv.Itoa(pid) + "/environ")
}
