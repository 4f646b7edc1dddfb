// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"errors"
	"io"

	"paddock/internal/request/eventloop"
	"paddock/internal/request/pipeline"
)

// serveInput passes the socket's next bytes to the pipeline. The caller must
// submit the writes that r has gathered, and flush the replies.
func (c *conn) serveInput(r *pipeline.Reader, data []byte) {
	if c.in.granted > 0 {
		c.client.SetAwaitingFrame(false)
	}
	err := c.decode(data, func(data []byte) { c.serveData(r, data) })
	if err != nil {
		c.Hangup(c.whyEnded(err))
	}
	if c.in.granted > 0 {
		c.client.SetAwaitingFrame(true)
	}
}

// serveData is like serveInput for bytes that are decoded. It also serves all that is read ahead meanwhile.
func (c *conn) serveData(r *pipeline.Reader, data []byte) {
	c.servePiece(r, data)
	for len(c.in.ahead) > 0 {
		c.Flush()
		c.servePiece(r, c.takeAhead())
	}
}

func (c *conn) servePiece(r *pipeline.Reader, data []byte) {
	for len(data) > 0 && !c.closing.Load() && !c.client.Gone() {
		frames, rest, err := c.in.split(data)
		if len(c.in.partial) > 0 { // a frame that is whole counts until it is served
			c.countPartial()
		}
		c.in.rest = rest
		if len(frames) > 0 {
			r.Serve(c.client, frames)
			c.in.granted = 0
		}
		if err != nil {
			c.reserve(r, err)
		}
		data = rest
	}
	c.in.rest = nil
	c.countPartial()
}

// reserve gets the memory for the frame that split has refused with err, or ends the connection. A frame
// above the limit may be a large batch.
func (c *conn) reserve(r *pipeline.Reader, err error) {
	var start []byte
	var length int
	switch e := err.(type) {
	case unreservedError:
		start = c.in.partial[4:]
		length = int(e)
	case lengthError:
		length = e.length
	}
	senderWaits := func() bool { return c.senderWaits(length) }
	granted := length > 0 && !c.client.Gone() && r.ReserveFrame(c.client, start, length, senderWaits)
	if granted {
		c.in.granted = length
	} else if !c.client.Gone() {
		c.Hangup(err.Error())
	}
}

// whyEnded returns what to log about an input that has ended with err, or "".
func (c *conn) whyEnded(err error) string {
	switch {
	case c.closing.Load() || c.client.Gone():
	case errors.Is(err, io.EOF) && len(c.in.partial) > 0:
		return "ended in the middle of a frame"
	case !disconnected(err):
		return err.Error()
	}
	return ""
}

// handler joins a worker of the rounds to the pipeline. It implements
// eventloop.Handler and pipeline.Worker. Its batch is the gathered writes, so a
// client's next request cannot overtake them on another worker.
type handler struct {
	eventloop.Worker
	reader *pipeline.Reader
}

// Declines leaves a connection to its own goroutine while memory is tight. If the client has to wait, that takes
// much less memory than a worker with its buffer.
func (h *handler) Declines(c *conn) bool { return c.client.InputIsTight() }

func (h *handler) Serve(c *conn, data []byte) (batched bool) {
	c.serveInput(h.reader, data)
	c.Flush()
	return h.reader.HasBatchedWrites()
}

func (h *handler) Finish() { h.reader.SubmitWrites() }

func (h *handler) Submitted() { h.Finished() }
