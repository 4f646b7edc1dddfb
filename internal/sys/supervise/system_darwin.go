// SPDX-License-Identifier: Apache-2.0

package supervise

import (
	"errors"

	"golang.org/x/sys/unix"
)

// adopt fails, because launchd gets every orphan.
func adopt() error { return errors.ErrUnsupported }

func processes() (table []process, err error) {
	const zombie = 5 // SZOMB of sys/proc.h
	all, err := unix.SysctlKinfoProcSlice("kern.proc.all")
	for _, p := range all {
		if p.Proc.P_stat != zombie {
			table = append(table, process{int(p.Proc.P_pid), int(p.Eproc.Ppid), int(p.Eproc.Pgid), p.Proc.P_starttime.Nano()})
		}
	}
	return table, err
}

// environment returns the arguments too. For most of Apple's own programs it returns only those.
func environment(pid int) ([]byte, error) { return unix.SysctlRaw("kern.procargs2", pid) }
