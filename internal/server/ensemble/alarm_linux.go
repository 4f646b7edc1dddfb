// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"os"
	"syscall"
	"time"
	"unsafe"
)

// alarm makes a short timer fire on time. An idle Go runtime sleeps in epoll, in whole
// milliseconds, which is many flushes of a fast disk. A timerfd in its poller ends that
// sleep; nothing needs to read it. If the kernel refuses one, timers are only late.
type alarm struct {
	file *os.File
	fd   uintptr
}

func newAlarm() alarm {
	const clockMonotonic = 1
	fd, _, errno := syscall.Syscall(syscall.SYS_TIMERFD_CREATE, clockMonotonic, syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if errno != 0 {
		return alarm{}
	}
	return alarm{os.NewFile(fd, "timerfd"), fd}
}

// set wakes the runtime after d. Call it after setting the timer.
func (a alarm) set(d time.Duration) {
	if a.file != nil {
		spec := struct{ interval, value syscall.Timespec }{value: syscall.NsecToTimespec(int64(d))}
		syscall.Syscall6(syscall.SYS_TIMERFD_SETTIME, a.fd, 0, uintptr(unsafe.Pointer(&spec)), 0, 0, 0)
	}
}

func (a alarm) close() { a.file.Close() }
