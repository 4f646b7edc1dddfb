// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"paddock/internal/pipeline"
	"paddock/internal/rounds"
)

// serveData passes the connection's next bytes to the pipeline. The caller must
// propose the writes that r has gathered, and flush the replies.
func (c *conn) serveData(r *pipeline.Reader, data []byte) {
	for len(data) > 0 && !c.closing.Load() && !c.client.Gone() {
		frames, rest, err := c.in.split(data)
		if len(frames) > 0 {
			r.Serve(c.client, frames)
		}
		if err != nil && !c.client.Gone() {
			c.Hangup(err.Error())
		}
		data = rest
	}
}

// handler joins a worker of the rounds to the pipeline. It implements
// rounds.Handler and pipeline.Worker. Its batch is the gathered writes, so a
// client's next request cannot overtake them on another worker.
type handler struct {
	rounds.Worker
	reader *pipeline.Reader
}

func (h *handler) Serve(c *conn, data []byte) (batched bool) {
	c.serveData(h.reader, data)
	c.Flush()
	return h.reader.Gathered()
}

func (h *handler) Finish() { h.reader.Propose() }

func (h *handler) Proposed() { h.Finished() }
