// SPDX-License-Identifier: Apache-2.0

package reply

import (
	"cmp"
	"time"

	"paddock/proto"
)

// Stats describe what was queued for a connection.
type Stats struct {
	Sent    int64 // frames
	Replies int64

	LastOp   proto.OpCode
	LastXid  int32      // the last positive one
	LastZxid proto.Zxid // likewise
	LastSent time.Duration

	LastLatency, MinLatency, MaxLatency time.Duration
	TotalLatency                        float64 // in ns; a Duration would overflow within months on a busy server

	Sizes Sizes
}

// Span is a period that statistics cover. An operator resets each without the other.
type Span int

const (
	Connection Span = iota // shown for the connection; reset by crst
	Server                 // added to the server's totals; reset by srst
)

// Sizes are the bytes of replies, without the length of the frame. They are 0 before the first.
type Sizes struct{ Last, Min, Max int32 }

func (s *Sizes) count(frameBytes int) {
	n := int32(frameBytes - 4)
	s.Last, s.Min, s.Max = n, min(cmp.Or(s.Min, n), n), max(s.Max, n)
}

func (s *Stats) count(h *Header) {
	took := h.Sent - h.Received
	s.LastOp, s.LastSent, s.LastLatency = h.Op, h.Sent, took
	if h.Xid > 0 {
		s.LastXid = h.Xid
	}
	if h.Zxid > 0 {
		s.LastZxid = h.Zxid
	}
	s.Add(&Stats{Sent: 1, Replies: 1, MinLatency: took, MaxLatency: took, TotalLatency: float64(took)})
}

// Add adds the counts, latencies and sizes of o to s.
func (s *Stats) Add(o *Stats) {
	if s.Replies == 0 || o.Replies > 0 && o.MinLatency < s.MinLatency {
		s.MinLatency = o.MinLatency
	}
	s.MaxLatency = max(s.MaxLatency, o.MaxLatency)
	s.TotalLatency += o.TotalLatency
	s.Replies += o.Replies
	s.Sent += o.Sent
	if z := &s.Sizes; o.Sizes.Max > 0 {
		if z.Max == 0 || o.LastSent > s.LastSent {
			z.Last, s.LastSent = o.Sizes.Last, max(s.LastSent, o.LastSent)
		}
		z.Min, z.Max = min(cmp.Or(z.Min, o.Sizes.Min), o.Sizes.Min), max(z.Max, o.Sizes.Max)
	}
}
