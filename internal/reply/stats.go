// SPDX-License-Identifier: Apache-2.0

package reply

import (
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

	LastLatency, MinLatency, MaxLatency, TotalLatency time.Duration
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
	s.Add(&Stats{Sent: 1, Replies: 1, MinLatency: took, MaxLatency: took, TotalLatency: took})
}

// Add adds the counts and latencies of o to s.
func (s *Stats) Add(o *Stats) {
	if s.Replies == 0 || o.Replies > 0 && o.MinLatency < s.MinLatency {
		s.MinLatency = o.MinLatency
	}
	s.MaxLatency = max(s.MaxLatency, o.MaxLatency)
	s.TotalLatency += o.TotalLatency
	s.Replies += o.Replies
	s.Sent += o.Sent
}
