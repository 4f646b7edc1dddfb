// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"cmp"
	"errors"
	"io"
	"log/slog"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/request/eventloop"
	"paddock/internal/request/pipeline"
)

// service is what the connections of a port share.
type service struct {
	opt     Options
	limited atomic.Pointer[Options] // opt with the values of SetLimits, for new connections
	log     logger
	stop    chan struct{}          // closed when the server closes
	readers sync.Pool              // of *pipeline.Reader, for the plain loop
	rounds  *eventloop.Pool[*conn] // nil if they are switched off or not available
}

func newService(opt Options) *service {
	opt.Counts = cmp.Or(opt.Counts, new(Counts))
	s := &service{opt: opt, log: logger{to: opt.Logger}, stop: make(chan struct{})}
	s.limited.Store(&s.opt)
	s.readers.New = func() any { return opt.Pipeline.NewReader(nil) }
	if !opt.Rounds {
		return s
	}
	// A busy group adds workers, so the groups need not cover all processors.
	var err error
	s.rounds, err = eventloop.New(max(1, runtime.GOMAXPROCS(0)/2), func(w eventloop.Worker) eventloop.Handler[*conn] {
		h := &handler{Worker: w}
		h.reader = opt.Pipeline.NewReader(h)
		return h
	})
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		opt.Logger.Warn("cannot set up epoll; falling back to one goroutine per connection", "err", err)
	}
	return s
}

// serve runs a connection from its first byte to its end.
func (s *service) serve(c *conn) {
	if rest, ok := c.handshake(s.limited.Load(), s.stop); ok {
		s.log.session(c.client, "session attached")
		err := s.readRequests(c, rest)
		if disconnected(err) && !c.closing.Load() && !c.client.Gone() {
			s.opt.Pipeline.Meters().Clients.Dropped.Add(1)
		}
		if c.reason() != "" || !disconnected(err) {
			c.client.RecordRejection()
		}
		c.inputEnded(err)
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

// readRequests is the plain loop. It serves rest, which came with the first frame,
// and all that follows. It returns the error that ended the input.
func (s *service) readRequests(c *conn, rest []byte) error {
	s.answer(c, rest, nil)
	for lend := true; ; {
		if lend && !c.client.InputIsTight() {
			err := s.readInRounds(c)
			lend = errors.Is(err, eventloop.ErrDeclined)
			if err != nil && !lend {
				return err
			}
		}
		data, err := c.transport.Receive(&c.in)
		s.answer(c, nil, data)
		if err != nil {
			return err
		}
	}
}

// answer serves decoded bytes and then new ones, on the connection's own goroutine.
func (s *service) answer(c *conn, decoded, data []byte) {
	r := s.readers.Get().(*pipeline.Reader)
	c.serveData(r, decoded)
	c.serveInput(r, data)
	r.SubmitWrites()
	s.readers.Put(r)
	c.in.Release()
	if s.hasRounds(c) { // as there, a client that sends before it reads must not block its own reader
		c.Flush()
	} else {
		c.writeAll()
	}
}

func (s *service) hasRounds(c *conn) bool { return s.rounds != nil && c.socketReader() != nil }

// readInRounds lends c to the rounds until it is shut, a read fails, or they decline it.
// It returns nil at once if they cannot read c.
func (s *service) readInRounds(c *conn) error {
	if !s.hasRounds(c) {
		return nil
	}
	err := s.rounds.Read(c.socketReader(), c, c.shut)
	if errors.Is(err, eventloop.ErrNotAdded) {
		s.log.limited(slog.LevelWarn,
			"cannot poll a connection; falling back to a dedicated goroutine", "peer", c.client.Peer, "err", err)
		return nil
	}
	return err
}

// inputEnded begins to close a connection whose input has ended with err.
func (c *conn) inputEnded(err error) {
	c.beginClose(c.whyEnded(err))
	// A peer that has only ended its own stream still reads the queued replies.
	if errors.Is(err, io.EOF) && !c.client.Out().Idle() {
		c.Flush()
		select {
		case <-c.shut:
		case <-time.After(c.closeTimeout):
		}
	}
}
