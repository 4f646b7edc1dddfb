// SPDX-License-Identifier: Apache-2.0

package eventloop

import (
	"cmp"
	"os"
	"syscall"
	"time"
	"unsafe"

	"paddock/internal/sys/sock"
)

// epoll is an edge-triggered epoll instance. A goroutine waits for it through
// Go's own poller, as for any other file, so no thread sleeps in it.
type epoll struct {
	file *os.File
	raw  syscall.RawConn

	// Owned by the caller of wait.
	collect func(fd uintptr) bool // fills events; made once, so that wait does not allocate
	calls   int                   // of collect
	events  []event
}

func newEpoll() (*epoll, error) {
	fd, err := syscall.EpollCreate1(syscall.EPOLL_CLOEXEC)
	if err != nil {
		return nil, err
	}
	if err := syscall.SetNonblock(fd, true); err != nil { // or Go does not poll it
		syscall.Close(fd)
		return nil, err
	}
	e := &epoll{file: os.NewFile(uintptr(fd), "epoll")}
	e.raw, err = e.file.SyscallConn()
	if err == nil {
		// Setting a deadline fails if Go's poller had no room for the file.
		err = e.file.SetDeadline(time.Time{})
	}
	if err != nil {
		e.close()
		return nil, err
	}
	found := make([]syscall.EpollEvent, 256) // further events make the next round
	e.collect = func(fd uintptr) bool {
		n, errno := uintptr(0), syscall.EINTR
		for errno == syscall.EINTR { // with a timeout of 0 it does not block, so it can bypass the scheduler
			n, _, errno = syscall.RawSyscall6(syscall.SYS_EPOLL_PWAIT, fd, uintptr(unsafe.Pointer(&found[0])), uintptr(len(found)), 0, 0, 0)
		}
		for _, f := range found[:max(int(n), 0)] {
			e.events = append(e.events, event{fd: f.Fd, hungUp: f.Events&^syscall.EPOLLIN != 0})
		}
		e.calls++
		return len(e.events) > 0
	}
	return e, nil
}

func (e *epoll) close() { e.file.Close() }

// wait returns at least one event, and whether it had to sleep. The events are
// valid until the next call. It fails only after close.
func (e *epoll) wait() (events []event, slept bool, err error) {
	e.events, e.calls = e.events[:0], 0
	err = e.raw.Read(e.collect)
	return e.events, e.calls > 1, err
}

// callTime measures an empty system call; e must have no sockets yet. It takes
// the best of several samples, because the thread may be interrupted.
func (e *epoll) callTime() time.Duration {
	const samples, calls = 10, 20
	best := time.Hour
	e.raw.Control(func(fd uintptr) {
		for range samples {
			begun := time.Now()
			for range calls {
				e.collect(fd)
			}
			best = min(best, time.Since(begun)/calls)
		}
	})
	return best
}

func (e *epoll) add(s *sock.Reader) error { return e.control(syscall.EPOLL_CTL_ADD, s) }

// rearm causes a new event if s is readable. Like remove, it can fail only for a
// socket that is no longer watched.
func (e *epoll) rearm(s *sock.Reader) { e.control(syscall.EPOLL_CTL_MOD, s) }

func (e *epoll) remove(s *sock.Reader) { e.control(syscall.EPOLL_CTL_DEL, s) }

// control calls epoll_ctl while neither descriptor can be closed and reused.
func (e *epoll) control(op int, s *sock.Reader) error {
	const events = syscall.EPOLLIN | syscall.EPOLLRDHUP | 1<<31 // EPOLLET
	var errs [3]error
	errs[0] = e.raw.Control(func(epfd uintptr) {
		errs[1] = s.Control(func(fd uintptr) {
			errs[2] = syscall.EpollCtl(int(epfd), op, int(fd), &syscall.EpollEvent{Events: events, Fd: int32(fd)})
		})
	})
	return cmp.Or(errs[:]...)
}
