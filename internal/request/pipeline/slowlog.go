// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"cmp"
	"strings"
	"time"

	"paddock/proto"
)

// This file writes the log of slow requests. A line has no part of a request's record but its
// first path, because records hold data and passwords.

const (
	slowLinesPerSecond = 10
	heldLinesPerSecond = 1   // of these, for requests that only a rule has made slow
	slowPathBytes      = 256 // a path may be as long as a request
)

// An ending says how a request was answered.
type ending struct {
	code  proto.Code
	bytes int // of the reply; 0 if the request was dropped without one
}

// A phase is a part of a request's time. It begins where the phase before it ends.
type phase struct {
	name string
	end  time.Duration
}

// took returns the time of a request until end, with the time for which rules have held it.
func (q *call) took(end time.Duration) time.Duration {
	return max(0, end-q.received) + q.ticket.Waited()
}

// tooLong reports whether a request that took so long is slow.
func (s *shared) tooLong(took time.Duration) bool {
	threshold := s.admission.terms.Load().slowRequest
	return threshold > 0 && took >= threshold
}

// logSlowRead logs a request without a transaction, if it was slow. The work on its reply
// lasted from began to ended.
func (c *Client) logSlowRead(q *call, e ending, began, ended time.Duration) {
	if c.srv.tooLong(q.took(ended)) && q.row.kind != kindPing { // a ping only waits for other requests
		c.logSlow(q, c.session.ID(), e, phase{"queue", cmp.Or(q.submitted, began)}, phase{"session_queue", began}, phase{"build", ended})
	}
}

// logSlowWrites logs the slow writes of the batch that the applier has just answered. The phases
// are those of paddock_write_phase_seconds.
func (p *Pipeline) logSlowWrites(committed, applied, sent time.Duration) {
	for _, r := range p.applying.answered {
		if r.client != nil && p.tooLong(r.took(sent)) {
			r.client.logSlow(&r.call, r.write.Session, r.ending, phase{"queue", r.submitted}, phase{"prepare", r.handed},
				phase{"replicate", committed}, phase{"apply", applied}, phase{"reply", sent})
		}
	}
}

// logSlowDropped logs a queued request that gets no reply, if it was slow. The slowest
// requests end this way, because their clients give up.
func (c *Client) logSlowDropped(r *request) {
	now, last := c.srv.now(), "session_queue"
	if r.pending {
		last = "replicate"
	}
	frameGone := r.batch != nil && c.srv.stopped.Load() // with its reader
	if c.srv.tooLong(r.took(now)) && r.row.kind != kindPing && !frameGone {
		c.logSlow(&r.call, c.session.ID(), ending{code: proto.ErrConnectionLoss}, phase{"queue", r.submitted}, phase{last, now})
	}
}

// logSlow counts a slow request, and writes its line unless this second has had too many.
func (c *Client) logSlow(q *call, session int64, e ending, phases ...phase) {
	srv, now, ended := c.srv, c.srv.opt.Scheduler.Now(), phases[len(phases)-1].end
	if srv.tooLong(ended - q.received) {
		srv.counts.SlowRequests.Add(1)
	} else if _, ok := srv.heldLines.Allow(now, heldLinesPerSecond); !ok {
		return // a flood under a rule would otherwise take all lines
	}
	note, ok := srv.slowLines.Allow(now, slowLinesPerSecond)
	if !ok {
		return
	}
	args := []any{"op", q.op.String()}
	paths := q.appendPaths(nil, srv.opt.MaxRecord)
	if len(paths) > 0 {
		args = append(args, "path", shortPath(paths[0]))
	}
	if q.row.paths == inSteps {
		args = append(args, "steps", len(paths))
	}
	args = append(args, "session", proto.SessionID(session), "peer", c.Peer, "result", e.code.Error(),
		"request_bytes", 4+headerLen+len(q.body), "reply_bytes", e.bytes,
		"took", q.took(ended).Round(time.Millisecond))
	if held := q.ticket.Waited(); held > 0 {
		args = append(args, "rule", q.ticket.HeldBy(), "held", held.Round(time.Millisecond))
	}
	began := q.received
	for _, ph := range phases {
		end := max(began, ph.end) // a request skips some phases
		args = append(args, ph.name, (end - began).Round(time.Millisecond))
		began = end
	}
	srv.opt.Logger.Warn("slow request", append(args, note...)...)
}

// shortPath returns a copy of the beginning of a path.
func shortPath(path string) string {
	if len(path) > slowPathBytes {
		return strings.ToValidUTF8(path[:slowPathBytes], "") + "..."
	}
	return strings.Clone(path)
}
