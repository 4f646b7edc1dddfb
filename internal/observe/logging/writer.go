// SPDX-License-Identifier: Apache-2.0

// Package logging writes a server's log to a file that may block or fail: an unread pipe, a
// closed terminal, a full disk.
//
// Lines are queued and written by a goroutine, so a caller, which may hold a lock, never
// waits for the log's reader. If the reader stays slower than the server, lines are
// dropped, and the log says how many.
package logging

import (
	"bytes"
	"io"
	"sync"
	"time"
)

// waitingMax is the limit of a new Writer. It is room for a few thousand lines.
const waitingMax = 256 << 10

// Writer is an io.Writer that never blocks. Each call of Write must pass whole lines. They
// are written in order.
type Writer struct {
	wake  chan struct{}      // holds one token when there may be something to write
	flush chan chan struct{} // each is closed once the lines queued before it are written

	// Owned by the goroutine in run.
	out  io.Writer
	lost int  // lines lost and not yet reported
	torn bool // the log ends in the middle of a line

	mu      sync.Mutex
	format  Format
	limit   int
	waiting []byte // lines that are not written yet
	dropped int    // lines dropped after those in waiting
}

// NewWriter returns a Writer to out. Its goroutine ends with the process.
func NewWriter(out io.Writer) *Writer {
	w := &Writer{out: out, limit: waitingMax, wake: make(chan struct{}, 1), flush: make(chan chan struct{})}
	go w.run()
	return w
}

// SetFormat sets the form of the line that reports dropped lines.
func (w *Writer) SetFormat(f Format) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.format = f
}

// SetLimit sets the number of queued bytes at which further lines are dropped.
func (w *Writer) SetLimit(n int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.limit = n
}

// Write queues the lines in p, or drops them if the queue is full. It does not retain p and
// never returns an error.
func (w *Writer) Write(p []byte) (int, error) {
	w.mu.Lock()
	if len(w.waiting) < w.limit { // p is queued whole, whatever its length
		w.waiting = append(w.waiting, p...)
	} else {
		w.dropped += lines(p)
	}
	w.mu.Unlock()
	w.notify()
	return len(p), nil
}

// Flush waits until all queued lines are written, or until timeout has passed.
func (w *Writer) Flush(timeout time.Duration) {
	expired := time.After(timeout)
	done := make(chan struct{})
	select {
	case w.flush <- done:
	case <-expired:
		return
	}
	select {
	case <-done:
	case <-expired:
	}
}

func (w *Writer) notify() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

func (w *Writer) run() {
	for {
		select {
		case <-w.wake:
			w.write()
		case done := <-w.flush:
			w.write()
			close(done)
		}
	}
}

// write drains the queue.
func (w *Writer) write() {
	for {
		w.mu.Lock()
		text, dropped := w.waiting, w.dropped
		w.waiting, w.dropped = nil, 0
		w.mu.Unlock()
		if len(text) == 0 {
			return
		}
		w.report()
		w.put(text)
		w.lost += dropped // they came after text
		w.report()
	}
}

// report logs the number of lost lines, if there are any.
func (w *Writer) report() {
	if w.lost == 0 {
		return
	}
	var line bytes.Buffer
	if w.torn {
		line.WriteByte('\n')
	}
	w.mu.Lock()
	log := w.format.Logger(&line, nil)
	w.mu.Unlock()
	log.Warn("lines are missing here: the log was not read fast enough, or could not be written", "lines", w.lost)
	missing := w.lost
	if w.lost = 0; !w.put(line.Bytes()) {
		w.lost = missing
	}
}

// put writes text, and counts the lines of it that could not be written.
func (w *Writer) put(text []byte) bool {
	n, err := w.out.Write(text)
	if n > 0 {
		w.torn = text[n-1] != '\n'
	}
	if err != nil {
		w.lost += lines(text[n:])
	}
	return err == nil
}

func lines(p []byte) int { return bytes.Count(p, []byte("\n")) }
