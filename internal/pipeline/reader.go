// SPDX-License-Identifier: Apache-2.0

package pipeline

// Worker is a goroutine that reads several connections with one Reader.
type Worker interface {
	// Proposed is called when the gathered writes have been proposed. From then on
	// other goroutines may read the connections that sent them.
	Proposed()
	// Yield is called before the Reader blocks or works for long. Another goroutine
	// should take over the worker's other connections.
	Yield()
}

// Reader serves requests for one goroutine.
type Reader struct {
	burst Burst
	last  *Client
}

// NewReader returns a Reader. w is nil for a goroutine that reads one connection.
func (p *Pipeline) NewReader(w Worker) *Reader {
	r := &Reader{}
	if w != nil {
		r.burst.Proposed, r.burst.worker = w.Proposed, w
	}
	return r
}

// Serve serves whole frames, each with its length. Writes are only gathered.
func (r *Reader) Serve(c *Client, frames []byte) {
	b := &r.burst
	r.last = c
	c.Begin(b)
	defer b.close()
	for warm := 0; len(frames) > 0 && !c.gone; warm-- {
		if warm == 0 {
			warm = c.Warm(b, frames)
		}
		if c.out.Much() && c.out.Crowded() {
			c.End(b)
			c.link.Flush()
			c.waits(b)
			c.out.WaitRoom()
			c.Begin(b)
		}
		var frame []byte
		frame, frames, _ = cutFrame(frames)
		c.Serve(b, frame)
	}
}

// Gathered reports whether there are writes to propose.
func (r *Reader) Gathered() bool { return r.burst.Gathered() }

// Propose proposes the gathered writes.
func (r *Reader) Propose() {
	if r.last != nil {
		r.last.End(&r.burst)
		r.last = nil
	}
}

// Detach ends a client. Its watches are removed, and its session stays.
func (p *Pipeline) Detach(c *Client) { c.Detach() }

func (c *Client) waits(b *Burst) {
	if b.worker != nil {
		b.worker.Yield()
	} else if l, ok := c.link.(interface{ Waits() }); ok {
		l.Waits()
	}
}

func (c *Client) slow(b *Burst) {
	if b.worker != nil {
		b.worker.Yield()
	} else if l, ok := c.link.(interface{ Slow() }); ok {
		l.Slow()
	}
}
