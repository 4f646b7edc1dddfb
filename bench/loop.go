// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"syscall"
	"time"
	"unsafe"
)

// A loop drives many connections from one thread with epoll. It makes one read and at
// most one write for each ready socket, which keeps it cheaper than the servers.
type loop struct {
	// Callbacks; each may be nil. Requests that they queue on c are sent when they return.
	onSession func(c *conn)
	onReply   func(c *conn, r request, err code, body []byte)
	onEvent   func(c *conn)

	timeout time.Duration // of the sessions
	now     time.Duration // by clock, as of the last read or wait
	err     error         // the first failure
	conns   []*conn
	open    int // connections with a session

	epoll    int
	in       []byte
	events   [512]syscall.EpollEvent
	nextPing time.Duration
}

var processStart = time.Now()

// clock returns the time since the start of the process.
func clock() time.Duration { return time.Since(processStart) }

// setTimerSlack sets the timer slack of the calling thread. 0 restores the default.
func setTimerSlack(d time.Duration) {
	syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(d), 0)
}

// newLoop locks the calling goroutine to its thread, and lowers the thread's timer slack, until close.
// The goroutine must not start a server meanwhile: that would inherit the slack, and use more CPU time.
func newLoop() *loop {
	runtime.LockOSThread()
	setTimerSlack(time.Nanosecond) // the default delays each wake-up by 50 µs
	l := &loop{timeout: sessionTimeout, now: clock(), in: make([]byte, maxFrame)}
	l.epoll, l.err = syscall.EpollCreate1(syscall.EPOLL_CLOEXEC)
	return l
}

func (l *loop) fail(err error) {
	if l.err == nil {
		l.err = err
	}
}

// connect opens n sessions, spread over addrs.
func (l *loop) connect(addrs []string, n int) error {
	const handshakes = 40 // in flight: the backlog of Apache's server is 50
	for i := 0; i < n && l.await(func() bool { return i-l.open < handshakes }) == nil; i++ {
		l.add(addrs[i%len(addrs)])
	}
	return l.await(func() bool { return l.open == n })
}

// close ends the sessions, so that none expires during a later measurement.
func (l *loop) close() {
	l.onSession, l.onReply, l.onEvent = nil, nil, nil
	for _, c := range l.conns {
		if c.ready {
			c.closeSession()
			c.flush()
		}
	}
	l.await(func() bool { return l.open == 0 })
	for _, c := range l.conns {
		c.close()
	}
	syscall.Close(l.epoll)
	setTimerSlack(0)
	runtime.UnlockOSThread()
}

// await runs the loop until done returns true.
func (l *loop) await(done func() bool) error {
	for deadline := clock() + patience; l.err == nil && !done(); l.step(patience) {
		if l.now > deadline {
			l.fail(fmt.Errorf("no answer within %v", patience))
		}
	}
	return l.err
}

// runUntil runs the loop until the clock shows t.
func (l *loop) runUntil(t time.Duration) error {
	for l.err == nil && l.now < t {
		l.step(t - clock())
	}
	return l.err
}

// step waits at most d for ready sockets and serves them.
func (l *loop) step(d time.Duration) {
	const pingCheck = 250 * time.Millisecond
	ready := l.wait(min(d, pingCheck))
	l.now = clock()
	for _, event := range ready {
		c := l.conns[event.Fd]
		if event.Events != syscall.EPOLLOUT {
			c.read()
		}
		c.flush()
	}
	if l.now < l.nextPing {
		return
	}
	l.nextPing = l.now + pingCheck
	for _, c := range l.conns {
		if c.ready && l.now-c.lastSent > l.timeout/3 {
			c.out = c.out.bare(xidPing, opPing)
			c.flush()
		}
	}
}

// wait polls first, which need not involve Go's scheduler, and blocks only if no socket is ready.
func (l *loop) wait(d time.Duration) []syscall.EpollEvent {
	const epollPwait2 = 441 // takes nanoseconds; Linux 5.11
	var timeout syscall.Timespec
	events, size := unsafe.Pointer(&l.events), uintptr(len(l.events))
	n, _, errno := syscall.RawSyscall6(epollPwait2, uintptr(l.epoll), uintptr(events), size, uintptr(unsafe.Pointer(&timeout)), 0, 0)
	if errno == 0 && n == 0 && d > 0 {
		timeout = syscall.NsecToTimespec(int64(d))
		n, _, errno = syscall.Syscall6(epollPwait2, uintptr(l.epoll), uintptr(events), size, uintptr(unsafe.Pointer(&timeout)), 0, 0)
	}
	if errno == 0 {
		return l.events[:n]
	}
	if !errors.Is(errno, syscall.EINTR) {
		l.fail(os.NewSyscallError("epoll_pwait2", errno))
	}
	return nil
}
