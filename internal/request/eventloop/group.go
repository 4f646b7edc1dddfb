// SPDX-License-Identifier: Apache-2.0

package eventloop

import (
	"fmt"
	"runtime"
	"sync"
	"time"

	"paddock/internal/sys/sock"
)

// member is a connection in a group.
type member[C any] struct {
	socket   *sock.Reader
	conn     C
	stop     <-chan struct{}
	returned chan struct{} // closed when the last claim is released

	// Owned by the worker that has the claim.
	hungUp bool  // the end of the stream follows the data, and will cause no further event
	err    error // ended the reading

	// Guarded by group.mu.
	claimed bool // it is in the round, in its turn, or in a batch
	missed  bool // an event came while it was claimed
	leaving bool // it is not to be claimed again
}

// event says that a socket has become readable.
type event struct {
	fd     int32
	hungUp bool
}

// group is the sockets of one epoll instance and their workers. At most one
// worker, the poller, waits for the next round. Any other idle worker exits.
type group[C any] struct {
	epoll   *epoll
	slice   time.Duration // how long a worker serves a round before it adds another
	workers sync.Pool     // of *worker[C]
	rested  time.Time     // when the poller last gave up its processor; owned by the poller

	mu       sync.Mutex
	members  map[int32]*member[C] // by descriptor
	round    []*member[C]
	taken    int       // how many of round have gone to a worker
	begun    time.Time // of the round
	polling  bool      // there is a poller, so all of round is taken
	starting bool      // a new worker has yet to run
	watching bool      // watchdog is set
	watchdog *time.Timer
}

// sliceCalls is a worker's time slice, in empty system calls. Waking a thread
// for another worker costs tens of them, which is then a small part of the work.
const sliceCalls = 400

// stalledAfter is the age of a round at which the watchdog adds a worker. It is
// two time slices of Go's scheduler: after one, a worker may only be preempted.
const stalledAfter = 20 * time.Millisecond

func newGroup[C any](newHandler func(Worker) Handler[C]) (*group[C], error) {
	e, err := newEpoll()
	if err != nil {
		return nil, err
	}
	g := &group[C]{epoll: e, slice: sliceCalls * e.callTime(), members: map[int32]*member[C]{}}
	g.workers.New = func() any {
		w := &worker[C]{group: g, buf: make([]byte, bufferSize)}
		w.handler = newHandler(w)
		return w
	}
	g.watchdog = time.AfterFunc(time.Hour, g.watch)
	g.watchdog.Stop()
	return g, nil
}

func (g *group[C]) close() {
	g.watchdog.Stop()
	g.epoll.close()
}

// read implements Pool.Read.
func (g *group[C]) read(m *member[C]) error {
	var fd int32
	if err := m.socket.Control(func(f uintptr) { fd = int32(f) }); err != nil {
		return err
	}
	g.mu.Lock()
	g.members[fd] = m
	g.mu.Unlock()
	err := g.epoll.add(m.socket)
	if err == nil {
		select {
		case <-m.returned:
		case <-m.stop:
		}
		g.epoll.remove(m.socket)
	}
	g.mu.Lock()
	if g.members[fd] == m { // a closed socket's descriptor may have been reused
		delete(g.members, fd)
	}
	m.leaving = true
	claimed := m.claimed
	g.mu.Unlock()
	if claimed {
		<-m.returned
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNotAdded, err)
	}
	return m.err
}

// poll waits until the round has members. It returns false if the calling worker
// is to exit, because another is the poller or the group is closed.
func (g *group[C]) poll() bool {
	g.mu.Lock()
	if left := g.taken < len(g.round); left || g.polling {
		g.mu.Unlock()
		return left
	}
	g.polling = true
	g.mu.Unlock()

	events, slept, err := g.epoll.wait()
	if err != nil {
		return false // polling stays set, so no worker is added any more
	}
	now := time.Now()
	if slept {
		g.rested = now
	} else if now.Sub(g.rested) > g.slice {
		runtime.Gosched() // under load a worker never blocks, and would starve other goroutines
		g.rested = now
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	g.round, g.taken, g.begun, g.polling = g.round[:0], 0, now, false
	for _, e := range events {
		// An event for an earlier user of the descriptor only causes an empty read.
		switch m := g.members[e.fd]; {
		case m == nil || m.leaving:
		case m.claimed:
			m.missed = true
		default:
			m.claimed, m.hungUp = true, e.hungUp
			g.round = append(g.round, m)
		}
	}
	if !g.watching {
		g.watching = true
		g.watchdog.Reset(stalledAfter)
	}
	return true
}

// next passes the claim on the round's next member to the caller. It returns nil
// if none is left.
func (g *group[C]) next() (m *member[C]) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.taken < len(g.round) {
		m, g.round[g.taken] = g.round[g.taken], nil
		g.taken++
	}
	return m
}

// release ends the caller's claim on m.
func (g *group[C]) release(m *member[C]) {
	g.mu.Lock()
	leaving, unread := m.leaving || m.err != nil, m.missed || m.hungUp
	m.claimed, m.missed, m.leaving = false, false, leaving
	g.mu.Unlock()
	if leaving {
		close(m.returned)
	} else if unread {
		g.epoll.rearm(m.socket)
	}
}

// addWorker starts a worker, unless one is polling or about to run.
func (g *group[C]) addWorker() {
	g.mu.Lock()
	needed := !g.polling && !g.starting
	g.starting = g.starting || needed
	g.mu.Unlock()
	if !needed {
		return
	}
	go func() {
		g.mu.Lock()
		g.starting = false
		g.mu.Unlock()
		w := g.workers.Get().(*worker[C])
		w.run()
		g.workers.Put(w)
	}()
}

// watch adds a worker if a Handler is slow and has not called Yield. The timer
// is not set for each round, because that would wake a thread each time.
func (g *group[C]) watch() {
	g.mu.Lock()
	age := time.Since(g.begun)
	if g.watching = !g.polling; g.watching {
		g.watchdog.Reset(stalledAfter - age%stalledAfter)
	}
	g.mu.Unlock()
	if age >= stalledAfter {
		g.addWorker()
	}
}
