// SPDX-License-Identifier: Apache-2.0

package supervise

import (
	"encoding/binary"
	"os"

	"golang.org/x/sys/unix"
)

// adopt makes the guard the parent of the command's orphans, as in procctl(2).
func adopt() error {
	const byPID, reapAcquire = 0, 2
	if _, _, errno := unix.Syscall6(unix.SYS_PROCCTL, byPID, uintptr(os.Getpid()), reapAcquire, 0, 0, 0); errno != 0 {
		return errno
	}
	return nil
}

// processes reads an array of struct kinfo_proc of sys/user.h, in its layout for 64 bits.
func processes() (table []process, err error) {
	const zombie = 5 // SZOMB of sys/proc.h
	const size, pid, ppid, pgid, start, stat = 0, 72, 76, 80, 336, 388
	all, err := unix.SysctlRaw("kern.proc.proc")
	field := func(at int) int { return int(binary.NativeEndian.Uint32(all[at:])) }
	for ; len(all) > stat && stat < field(size) && field(size) <= len(all); all = all[field(size):] {
		if all[stat] != zombie {
			table = append(table, process{field(pid), field(ppid), field(pgid), int64(field(start))})
		}
	}
	return table, err
}

func environment(pid int) ([]byte, error) { return unix.SysctlRaw("kern.proc.env", pid) }
