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
	slowLinesPerSecond      = 10
	throttledLinesPerSecond = 1   // of these, for requests that only a rule has made slow
	slowPathBytes           = 256 // a path may be as long as a request
)

// An responseInfo says how a request was answered.
type responseInfo struct {
	code  proto.Code
	bytes int // of the reply; 0 if the request was dropped without one
}

// A phase is a part of a request's time. It begins where the phase before it ends.
type phase struct {
	name string
	end  time.Duration
}

// took returns the time of a request until end, with the time for which rules have held it.
func (req *request) took(end time.Duration) time.Duration {
	return max(0, end-req.received) + req.ticket.Waited()
}

// tooLong reports whether a request that took so long is slow.
func (s *shared) tooLong(took time.Duration) bool {
	threshold := s.admission.limits.Load().slowRequest
	return threshold > 0 && took >= threshold
}

// logSlowRead logs a request without a transaction, if it was slow. The work on its reply
// lasted from began to ended.
func (c *Client) logSlowRead(req *request, e responseInfo, began, ended time.Duration) {
	if c.srv.tooLong(req.took(ended)) && req.operation.kind != kindPing { // a ping only waits for other requests
		c.logSlow(req, c.session.ID(), e, phase{"queue", cmp.Or(req.submitted, began)}, phase{"session_queue", began}, phase{"build", ended})
	}
}

// logSlowWrites logs the slow writes of the batch that the applier has just answered. The phases
// are those of paddock_write_phase_seconds.
func (p *Pipeline) logSlowWrites(committed, applied, sent time.Duration) {
	for _, r := range p.applying.completed {
		if r.client != nil && p.tooLong(r.took(sent)) {
			r.client.logSlow(&r.request, r.write.Session, r.result, phase{"queue", r.submitted}, phase{"prepare", r.handedOff},
				phase{"replicate", committed}, phase{"apply", applied}, phase{"reply", sent})
		}
	}
}

// logSlowDropped logs a queued request that gets no reply, if it was slow. The slowest
// requests end this way, because their clients give up.
func (c *Client) logSlowDropped(r *queuedRequest) {
	now, last := c.srv.now(), "session_queue"
	if r.pending {
		last = "replicate"
	}
	frameGone := r.keeperRead != nil && c.srv.stopped.Load() // with its reader
	if c.srv.tooLong(r.took(now)) && r.operation.kind != kindPing && !frameGone {
		c.logSlow(&r.request, c.session.ID(), responseInfo{code: proto.ErrConnectionLoss}, phase{"queue", r.submitted}, phase{last, now})
	}
}

// logSlow counts a slow request, and writes its line unless this second has had too many.
func (c *Client) logSlow(req *request, session int64, e responseInfo, phases ...phase) {
	srv, now, ended := c.srv, c.srv.opt.Scheduler.Now(), phases[len(phases)-1].end
	if srv.tooLong(ended - req.received) {
		srv.counts.SlowRequests.Add(1)
	} else if _, ok := srv.throttledLines.Allow(now, throttledLinesPerSecond); !ok {
		return // a flood under a rule would otherwise take all lines
	}
	note, ok := srv.slowLines.Allow(now, slowLinesPerSecond)
	if !ok {
		return
	}
	args := []any{"op", req.op.String()}
	paths := req.appendPaths(nil, srv.opt.MaxRecord)
	if len(paths) > 0 {
		args = append(args, "path", shortPath(paths[0]))
	}
	if req.operation.paths == inSteps {
		args = append(args, "steps", len(paths))
	}
	args = append(args, "session", proto.SessionID(session), "peer", c.Peer, "result", e.code.Error(),
		"request_bytes", 4+headerLen+len(req.body), "reply_bytes", e.bytes,
		"took", req.took(ended).Round(time.Millisecond))
	if held := req.ticket.Waited(); held > 0 {
		args = append(args, "rule", req.ticket.HeldBy(), "held", held.Round(time.Millisecond))
	}
	began := req.received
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
