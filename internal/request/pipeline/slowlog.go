// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"cmp"
	"strings"
	"time"

	"paddock/proto"
)

// This file logs slow requests. Only the first path of a request is logged, because bodies hold data and passwords.

const (
	slowLinesPerSecond      = 10
	throttledLinesPerSecond = 1   // of those, lines for requests that were slow only because of a rate limit
	slowPathBytes           = 256 // a path may be as long as a request
)

// A responseInfo describes the response to a request.
type responseInfo struct {
	code  proto.Code
	bytes int // 0 if the request was dropped without a response
}

// A phase is one stage of a request's latency. It begins where the previous phase ends.
type phase struct {
	name string
	end  time.Duration
}

// took returns the latency of req up to end, including the time that it waited for rate limits.
func (req *request) took(end time.Duration) time.Duration {
	return max(0, end-req.received) + req.ticket.Waited()
}

// tooLong reports whether a latency reaches the threshold for slow requests.
func (s *shared) tooLong(took time.Duration) bool {
	threshold := s.admission.limits.Load().slowRequest
	return threshold > 0 && took >= threshold
}

// logSlowRead logs a request that needed no transaction, if it was slow. Its response was built from began to ended.
func (c *Client) logSlowRead(req *request, e responseInfo, began, ended time.Duration) {
	if c.srv.tooLong(req.took(ended)) && req.operation.kind != kindPing { // a ping is slow only because other requests are
		c.logSlow(req, c.session.ID(), e, phase{"queue", cmp.Or(req.submitted, began)}, phase{"session_queue", began},
			phase{"build", ended})
	}
}

// logSlowWrites logs the slow writes of the batch that the applier has just completed. The phases are those of
// paddock_write_phase_seconds.
func (p *Pipeline) logSlowWrites(committed, applied, sent time.Duration) {
	for _, r := range p.applying.completed {
		if r.client != nil && p.tooLong(r.took(sent)) {
			r.client.logSlow(&r.request, r.write.Session, r.result, phase{"queue", r.submitted}, phase{"prepare", r.handedOff},
				phase{"replicate", committed}, phase{"apply", applied}, phase{"reply", sent})
		}
	}
}

// logSlowDropped logs a queued request that is being dropped, if it was slow. The slowest requests end this way,
// because their clients give up.
func (c *Client) logSlowDropped(r *queuedRequest) {
	now, last := c.srv.now(), "session_queue"
	if r.pending {
		last = "replicate"
	}
	frameGone := r.keeperRead != nil && c.srv.stopped.Load() // its reader may have exited and reused the frame
	if c.srv.tooLong(r.took(now)) && r.operation.kind != kindPing && !frameGone {
		c.logSlow(&r.request, c.session.ID(), responseInfo{code: proto.ErrConnectionLoss}, phase{"queue", r.submitted},
			phase{last, now})
	}
}

// logSlow counts a slow request and logs it, subject to the log's rate limits.
func (c *Client) logSlow(req *request, session int64, e responseInfo, phases ...phase) {
	srv, now, ended := c.srv, c.srv.opt.Scheduler.Now(), phases[len(phases)-1].end
	if srv.tooLong(ended - req.received) {
		srv.counts.SlowRequests.Add(1)
	} else if _, ok := srv.throttledLines.Allow(now, throttledLinesPerSecond); !ok {
		return // so that one throttled client cannot use up slowLinesPerSecond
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
