// SPDX-License-Identifier: Apache-2.0

package eventloop

import (
	"runtime"
	"time"
)

// bufferSize is the most that one call of Handler.Serve gets.
const bufferSize = 16 << 10

// worker is the state of a goroutine that serves rounds.
type worker[C any] struct {
	group   *group[C]
	handler Handler[C]
	buf     []byte
	batch   []*member[C] // claimed until the handler has finished their work
}

// run serves rounds until the worker is no longer needed.
func (w *worker[C]) run() {
	g := w.group
	for g.poll() {
		begun := time.Now()
		for m := g.next(); m != nil; m = g.next() {
			if time.Since(begun) > g.slice {
				w.Yield()
				begun = time.Now()
			}
			if w.turn(m) {
				w.batch = append(w.batch, m)
			} else {
				g.release(m)
			}
		}
		w.handler.Finish()
		w.Finished()
	}
}

// turn serves m until its socket is empty, since epoll reports only new data. It
// reports whether m has work in the batch.
func (w *worker[C]) turn(m *member[C]) (batched bool) {
	for {
		if w.handler.Declines(m.conn) {
			m.err = ErrDeclined
			return false
		}
		var n int
		if n, m.err = m.socket.Try(w.buf); n < len(w.buf) {
			return n > 0 && w.handler.Serve(m.conn, w.buf[:n])
		}
		// The peer may go on sending for ever, so it gets this worker to itself.
		w.Yield()
		w.handler.Serve(m.conn, w.buf)
		w.handler.Finish()
		w.Finished()
		select {
		case <-m.stop:
			return false
		default:
			runtime.Gosched()
		}
	}
}

// Yield implements Worker.
func (w *worker[C]) Yield() { w.group.addWorker() }

// Finished implements Worker.
func (w *worker[C]) Finished() {
	for _, m := range w.batch {
		w.group.release(m)
	}
	clear(w.batch)
	w.batch = w.batch[:0]
}
