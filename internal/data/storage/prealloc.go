// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"os"
	"sync"
	"sync/atomic"

	"paddock/internal/sys/vfs"
)

const (
	padAhead = 1 << 20   // the padder keeps at least this many zeros ahead
	padStep  = 256 << 10 // zeros per sync; few, since the log's next flush waits for them
	pageSize = 4096
)

var zeroStep [padStep]byte

// padder writes and syncs zeros ahead of the entries of one log file, in a goroutine
// of its own. A flush of entries then allocates no blocks and changes no size, so the
// file system need not write its journal
// (docs/internals/decisions/0007-zeros-ahead-of-the-log.md).
//
// If the zeros fall behind, the Log writes without them. A nil padder does nothing.
type padder struct {
	store *Store
	file  vfs.File // a second descriptor, so that its syncs consume no error of the Log's

	wake    chan struct{}
	done    chan struct{} // closed when the goroutine has ended
	syncErr atomic.Pointer[error]

	// mu is held while zeros are written, so they never land on reserved bytes.
	mu      sync.Mutex
	end     int64 // of the bytes reserved for entries
	zeroed  int64 // where the next zeros go: a page boundary at or after end
	stopped bool
}

// startPadder starts to pad the log at path, whose entries end at end. It returns nil
// if preallocation is off or the file cannot be opened again.
func startPadder(s *Store, path string, end int64) *padder {
	if s.opt.PreAlloc <= 0 {
		return nil
	}
	h, err := s.fs.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		s.log.Warn("the log is not preallocated", "file", path, "error", err)
		return nil
	}
	p := &padder{store: s, file: h, wake: make(chan struct{}, 1), done: make(chan struct{}), end: end, zeroed: roundUp(end)}
	go p.run()
	return p
}

func roundUp(n int64) int64 { return (n + pageSize - 1) / pageSize * pageSize }

// reserve claims the file up to end for entries. The Log calls it before it writes.
func (p *padder) reserve(end int64) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.end, p.zeroed = end, max(p.zeroed, roundUp(end))
	if p.low() {
		p.signal()
	}
}

// low reports whether more zeros are needed. The caller holds mu.
func (p *padder) low() bool { return p.zeroed-p.end < min(padAhead, (p.store.opt.PreAlloc+1)/2) }

func (p *padder) signal() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// failure returns the error of a failed sync of zeros. That sync covered entries too,
// and some systems report an error only once.
func (p *padder) failure() error {
	if p == nil || p.syncErr.Load() == nil {
		return nil
	}
	return *p.syncErr.Load()
}

// stop ends the goroutine and waits for it.
func (p *padder) stop() {
	if p == nil {
		return
	}
	p.mu.Lock()
	p.stopped = true
	p.mu.Unlock()
	p.signal()
	<-p.done
}

func (p *padder) run() {
	defer close(p.done)
	defer p.file.Close()
	for p.awaitLow() {
		if err := p.writeStep(); err != nil {
			// Most likely the disk is full. The Log finds that out by itself.
			p.store.log.Warn("the log is no longer preallocated", "file", p.file.Name(), "error", err)
			return
		}
		if !p.store.opt.ForceSync {
			continue
		}
		if err := p.file.Datasync(); err != nil {
			p.syncErr.Store(&err)
			return
		}
	}
}

// awaitLow waits until more zeros are needed. It returns false after stop.
func (p *padder) awaitLow() bool {
	for {
		p.mu.Lock()
		low, stopped := p.low(), p.stopped
		p.mu.Unlock()
		if low || stopped {
			return !stopped
		}
		<-p.wake
	}
}

// writeStep writes one step of zeros, unless entries and snapshots need the space.
func (p *padder) writeStep() error {
	if err := p.store.keepRoom(); err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	size := min(padStep, roundUp(p.end+p.store.opt.PreAlloc)-p.zeroed)
	_, err := p.file.WriteAt(zeroStep[:size], p.zeroed)
	p.zeroed += size
	return err
}
