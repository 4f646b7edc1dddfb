// SPDX-License-Identifier: Apache-2.0

// Package replica takes proposals to stable storage and back to the pipeline.
//
// Single is the ensemble of one server: a proposal is committed once this
// server's disk has it.
//
//	Propose ──▶ batch ──▶ writer: one write, one fdatasync, Pipeline.Commit
//	                         └─ now and then ─▶ snapshotter
//
// One goroutine writes and commits, and the next batch gathers meanwhile. The busier the
// server, the more transactions share a flush (docs/internals/decisions/0002).
package replica

import (
	"fmt"
	"runtime"
	"sync"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/request/pipeline"
)

// Options of a Single.
type Options struct {
	Flush       Flush
	Snapshotter *Snapshotter // of the same store; the caller closes it, after Close
	// OnFatal is called once if the log fails. Nothing is acknowledged afterwards.
	OnFatal func(error)
}

// Single is the Replicator of one server. Use NewSingle.
type Single struct {
	opt  Options
	log  *storage.Log
	pipe *pipeline.Pipeline

	// ready gets a token after every Propose. stop closes it.
	ready chan struct{}

	mu     sync.Mutex
	next   batch // gathers while the writer is busy
	closed bool

	writer  sync.WaitGroup
	failure error // set by the writer before it ends
}

type batch struct {
	since     time.Time // of the first proposal
	entries   storage.Batch
	proposals []pipeline.Entry // only their zxids: the pipeline has the transactions
}

// NewSingle returns the Replicator of pipe. It owns the log of store until Close.
func NewSingle(store *storage.Store, pipe *pipeline.Pipeline, opt Options) *Single {
	s := &Single{opt: opt, log: store.Log(), pipe: pipe}
	s.start()
	return s
}

// start accepts proposals and starts the writer.
func (s *Single) start() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ready, s.closed = make(chan struct{}, 1), false
	s.writer.Go(s.write)
}

// Propose encodes transactions into the next batch.
func (s *Single) Propose(list []pipeline.Proposal) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	if len(s.next.proposals) == 0 {
		s.next.since = time.Now()
	}
	for _, p := range list {
		s.next.entries.Add(p.Txn)
		s.next.proposals = append(s.next.proposals, pipeline.Entry{Zxid: p.Txn.Zxid})
	}
	select {
	case s.ready <- struct{}{}:
	default:
	}
}

// maxKeptBytes bounds the buffer that a batch keeps for its next use.
const maxKeptBytes = 4 << 20

// write makes batch after batch durable and applies it, until Close or an error.
func (s *Single) write() {
	var b batch
	size := 0
	for range s.ready {
		s.opt.Flush.Gather(s.gathered, s.ready)
		if size > 1 {
			// Several clients are writing. Those that are runnable now can share this flush.
			runtime.Gosched()
		}
		s.mu.Lock()
		b, s.next = s.next, b
		s.mu.Unlock()
		if len(b.proposals) == 0 {
			continue
		}
		size = len(b.proposals)
		began := time.Now()
		if s.failure = s.log.AppendSync(&b.entries); s.failure == nil {
			s.pipe.Meters().Disk.Logged(size, b.since, began, time.Now())
			s.failure = s.pipe.Commit(b.proposals)
		}
		if s.failure != nil {
			s.stop()
			s.opt.OnFatal(s.failure)
			return
		}
		s.opt.Snapshotter.Logged(true)

		b.proposals = b.proposals[:0]
		if b.entries.Reset(); cap(b.entries.Buf) > maxKeptBytes {
			b.entries.Buf = nil
		}
	}
}

func (s *Single) gathered() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.next.proposals)
}

// stop drops all later proposals. The writer ends after the earlier ones.
func (s *Single) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.closed {
		s.closed = true
		close(s.ready)
	}
}

// Close writes and applies what was proposed, then closes the log.
func (s *Single) Close() error {
	s.stop()
	s.writer.Wait()
	if err := s.log.Close(); err != nil {
		return fmt.Errorf("closing the log: %w", err)
	}
	return s.failure
}
