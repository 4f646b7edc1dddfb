// SPDX-License-Identifier: Apache-2.0

// Package eventloop reads many sockets with few goroutines. A worker takes all the
// sockets that have data, a round, and gives each a turn. That needs fewer
// wake-ups and system calls than a goroutine for each socket, and a Handler can
// batch the work of a round. It needs epoll.
//
// The package promises:
//
//   - A connection has one reader at a time. Its owner is blocked in Pool.Read
//     while workers read it, and a Handler gets it only as an argument of Serve.
//   - A Handler gets every byte once and in order. It never sees the socket.
//   - A connection with work in a batch goes to no other worker, and not back to
//     its owner, until the batch is finished.
//   - If a Handler is slow or blocks, another worker serves the connections that
//     are not in its batch. Worker.Yield only makes that happen sooner.
package eventloop

import (
	"errors"
	"fmt"
	"sync/atomic"

	"paddock/internal/sys/sock"
)

// Handler serves connections of type C for one worker.
type Handler[C any] interface {
	// Declines reports whether c is to go back to its owner unread.
	Declines(c C) bool
	// Serve handles the next bytes of c. It must not retain data. It reports
	// whether it has left work of c in the batch.
	Serve(c C, data []byte) (batched bool)
	// Finish does the work in the batch.
	Finish()
}

// Worker is the goroutine that calls a Handler. The Handler may call its methods
// from Serve and Finish. Both only lower the latency of other connections.
type Worker interface {
	// Yield passes the rest of the round, and later rounds, to another worker.
	Yield()
	// Finished declares that the Handler has finished the batch early.
	Finished()
}

// ErrNotAdded is returned by Pool.Read if the system cannot watch one more socket.
var ErrNotAdded = errors.New("the socket cannot be added to epoll")

// ErrDeclined is returned by Pool.Read if a Handler has declined the connection.
var ErrDeclined = errors.New("the workers decline the connection")

// Pool reads sockets in rounds.
type Pool[C any] struct {
	groups []*group[C]
	added  atomic.Uint64
}

// New returns a Pool that divides its sockets among n independent groups. It
// calls newHandler for each worker. On a system without epoll the error is
// errors.ErrUnsupported.
func New[C any](n int, newHandler func(Worker) Handler[C]) (*Pool[C], error) {
	p := new(Pool[C])
	for range n {
		g, err := newGroup(newHandler)
		if err != nil {
			p.Close()
			return nil, fmt.Errorf("epoll: %w", err)
		}
		p.groups = append(p.groups, g)
		g.addWorker()
	}
	return p, nil
}

// Read has workers read s and serve its data as that of c. It returns nil after
// stop is closed, or the error that ended the reading, such as io.EOF. By then no
// worker uses s or c, and the caller may read on. Closing the socket does not
// interrupt Read, nor does a deadline.
func (p *Pool[C]) Read(s *sock.Reader, c C, stop <-chan struct{}) error {
	g := p.groups[p.added.Add(1)%uint64(len(p.groups))]
	return g.read(&member[C]{socket: s, conn: c, stop: stop, returned: make(chan struct{})})
}

// Close ends the workers. All calls of Read must have returned.
func (p *Pool[C]) Close() {
	for _, g := range p.groups {
		g.close()
	}
}
