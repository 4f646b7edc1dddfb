// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"errors"
	"io"
	"log/slog"
	"runtime"
	"sync"
	"time"

	"paddock/internal/pipeline"
	"paddock/internal/rounds"
)

// service is what the connections of a port share.
type service struct {
	opt     Options
	log     logger
	stop    chan struct{}       // closed when the server closes
	readers sync.Pool           // of *pipeline.Reader, for the plain loop
	rounds  *rounds.Pool[*conn] // nil if they are switched off or not available
}

func newService(opt Options) *service {
	s := &service{opt: opt, log: logger{to: opt.Logger}, stop: make(chan struct{})}
	s.readers.New = func() any { return opt.Pipeline.NewReader(nil) }
	if !opt.Rounds {
		return s
	}
	// A busy group adds workers, so the groups need not cover all processors.
	var err error
	s.rounds, err = rounds.New(max(1, runtime.GOMAXPROCS(0)/2), func(w rounds.Worker) rounds.Handler[*conn] {
		h := &handler{Worker: w}
		h.reader = opt.Pipeline.NewReader(h)
		return h
	})
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		opt.Logger.Warn("each connection is read by a goroutine of its own", "err", err)
	}
	return s
}

// serve runs a connection from its first byte to its end.
func (s *service) serve(c *conn) {
	if rest, ok := c.handshake(&s.opt, s.stop); ok {
		s.log.session(c.client, "session attached")
		c.inputEnded(s.readRequests(c, rest))
		s.log.session(c.client, "connection ends")
	}
	c.beginClose("")
	s.opt.Pipeline.Detach(c.client)
	if why := c.reason(); why != "" {
		s.log.closed(c.client, why)
	}
	c.in.Release()
	c.transport.Close()
}

// readRequests is the plain loop. It serves data and all that follows, and
// returns the error that ended the input.
func (s *service) readRequests(c *conn, data []byte) error {
	s.answer(c, data)
	err := s.readInRounds(c)
	for err == nil {
		data, err = c.transport.Receive(&c.in)
		s.answer(c, data)
	}
	return err
}

// answer serves data on the connection's own goroutine.
func (s *service) answer(c *conn, data []byte) {
	r := s.readers.Get().(*pipeline.Reader)
	c.serveData(r, data)
	r.Propose()
	s.readers.Put(r)
	c.writeAll()
}

// readInRounds lends c to the rounds until it is shut or a read fails. It returns
// nil at once if they cannot read c.
func (s *service) readInRounds(c *conn) error {
	d, ok := c.transport.(*direct)
	if !ok || s.rounds == nil {
		return nil
	}
	err := s.rounds.Read(d.reader, c, c.shut)
	if errors.Is(err, rounds.ErrNotAdded) {
		s.log.limited(slog.LevelWarn, "a connection is read by a goroutine of its own", "peer", c.client.Peer, "err", err)
		return nil
	}
	return err
}

// inputEnded begins to close a connection whose input has ended with err.
func (c *conn) inputEnded(err error) {
	eof, why := errors.Is(err, io.EOF), ""
	switch {
	case c.closing.Load() || c.client.Gone():
	case eof && len(c.in.partial) > 0:
		why = "ended in the middle of a frame"
	case !disconnected(err):
		why = err.Error()
	}
	c.beginClose(why)
	// A peer that has only ended its own stream still reads the queued replies.
	if eof && !c.client.Out().Idle() {
		c.Flush()
		select {
		case <-c.shut:
		case <-time.After(closeTimeout):
		}
	}
}
