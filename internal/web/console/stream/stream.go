// SPDX-License-Identifier: Apache-2.0

// Package stream serves /watch/v1: server-sent events with the state of znodes and their changes.
//
// With --from, one logReader reads the logs for all streams of an ensemble. The streams of one session
// and address share a feed. It has one watch, and judges and encodes each change once. Sessions share
// no feed, so the server decides what each of them sees. The logReader waits for no feed, and a feed
// for no stream: one that falls behind gets the missing changes from the logReader's memory, or else from a visible.Replayer.
package stream

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"time"

	"paddock/internal/web/console/api"
	"paddock/proto"
	"paddock/zk"
)

const (
	// heartbeat keeps proxies from closing a silent stream.
	heartbeat = 15 * time.Second

	// The seconds of the parameter wait. The default outlasts the restart of a member.
	defaultWait, minWait, maxWait = 60, int(usualLag / time.Second), 3600
)

// Routes returns the routes of /watch/v1.
func Routes() []api.Route {
	h := &hub{feeds: map[topic]*feed{}, logs: map[*api.Ensemble]*logReader{}}
	return []api.Route{
		{Pattern: "GET /watch/v1/{path...}", Serve: h.serve, Kind: api.Stream},
		{Pattern: "POST /watch/v1", Serve: new(screens).serve, Kind: api.Stream},
	}
}

// A stream is one answer of GET /watch/v1.
type stream struct {
	writer
	topic  // without a tail
	hub    *hub
	logs   *logReader    // nil without --from
	wait   time.Duration // for files that lag
	strict bool          // it ends with an error where another stream would lose changes

	// The caller has the state at this position. If exact, it moves with each change.
	at    position
	exact bool
	// ahead has the znodes that the state showed after a change that is still to come, with that change.
	ahead map[string]proto.Zxid
}

func (h *hub) serve(call *api.Call) error {
	s, err := h.newStream(call)
	if err != nil {
		return err
	}
	if call.R.Method == http.MethodHead { // it would never end
		return s.flush()
	}
	if call.HasFiles {
		s.logs = h.joinLogs(call.Ensemble, s.client)
		defer s.logs.leave(s.client)
	}
	lost := ""
	if id := call.R.Header.Get("Last-Event-ID"); id != "" {
		s.at, s.exact = parseID(id)
		if s.logs == nil {
			lost = noHistory
		} else if !s.exact {
			lost = "the stream cannot resume from this Last-Event-ID"
		}
	}
	for err == nil {
		lost, err = s.run(lost)
	}
	return s.end(err)
}

// newStream checks a request.
func (h *hub) newStream(call *api.Call) (*stream, error) {
	path, err1 := call.Path()
	recursive, err2 := call.Bool("recursive")
	strict, err3 := call.Bool("strict")
	wait, err4 := call.Int("wait", defaultWait, minWait, maxWait)
	if err := cmp.Or(err1, err2, err3, err4); err != nil {
		return nil, err
	}
	if strict && !call.HasFiles {
		return nil, api.Errorf(http.StatusNotImplemented, "NoHistory",
			"strict=true requires access to the transaction logs of the ensemble %s", call.Ensemble.Name).
			WithHint("Start the console with --from and a server's zoo.cfg or data directory.")
	}
	c, err := call.Session()
	if err != nil {
		return nil, err
	}
	if _, _, err := c.GetACL(call.Context(), path); err != nil && !errors.Is(err, zk.ErrNoNode) {
		return nil, err
	}
	if err := checkVersion(call.Ensemble, c); err != nil {
		return nil, err
	}
	return &stream{
		writer: writer{Call: call}, topic: topic{client: c, path: path, recursive: recursive},
		hub: h, wait: time.Duration(wait) * time.Second, strict: strict,
	}, nil
}

// run chooses a feed, brings the caller up to date, and passes changes on until it has missed some or needs
// another feed. Its argument and its result say why the caller would need the state again.
func (s *stream) run(lost string) (string, error) {
	t, lag, err := s.chooseTopic()
	if err != nil {
		return "", err
	}
	if s.exact && t.tail == nil {
		s.exact, lost = false, cmp.Or(lag, lost)
	}
	if s.strict && t.tail == nil {
		return "", comeBackLater(lag)
	}
	if s.strict && !s.exact && lost != "" {
		return "", api.Errorf(http.StatusGone, "NotCovered", "%s", lost).WithHint("Begin again without Last-Event-ID.")
	}
	f := s.hub.join(t, s.Call)
	defer s.hub.leave(f)
	box, err := f.subscribe(s.Context())
	if err != nil {
		return "", err
	}
	defer f.unsubscribe(box)
	if s.exact {
		lost, err = s.replay(f)
	} else {
		lost, err = "", s.sendState(f, lost)
	}
	if lost != "" || err != nil {
		return lost, err
	}
	return s.forward(f, box)
}

// forward passes on the frames of box. Its results are those of run.
func (s *stream) forward(f *feed, box *box) (lost string, err error) {
	tick := time.NewTicker(heartbeat)
	defer tick.Stop()
	for quiet := false; ; {
		frames, upTo, missed, err := f.take(box)
		if missed != "" {
			return missed, err
		}
		if err := s.sendChanges(frames); err != nil {
			return "", err
		}
		s.advance(upTo)
		if quiet && s.exact { // so the id of a quiet stream stays within the reach of history
			s.write(fmt.Appendf(nil, "id: %s\n\n", s.at))
		} else if quiet {
			s.write(comment)
		}
		if err := s.flush(); err != nil {
			return "", err
		}
		status := s.logs.status()
		if why := status.whyLeave(f.tail, s.wait); why != "" {
			return why, nil
		}
		var timeout <-chan time.Time
		if f.tail != nil {
			timeout = status.timeout(s.wait)
		}
		quiet = false
		select {
		case <-box.wake:
		case <-status.changed:
		case <-timeout:
		case <-tick.C:
			quiet = true
		case <-s.Context().Done():
			return "", s.Context().Err()
		}
	}
}

// advance notes that an exact stream has sent all changes up to z.
func (s *stream) advance(z proto.Zxid) {
	if end := (position{zxid: z}); s.exact && s.at.before(end) {
		s.at = end
	}
}

func (s *stream) sendChanges(frames []*frame) error {
	for _, f := range frames {
		if !s.at.before(f.at) && f.at.zxid > 0 { // a server before 3.9 names no zxid for a deletion
			continue
		}
		if s.exact {
			s.at = f.at
		}
		if f.at.zxid > 0 && f.at.zxid <= s.ahead[f.path] {
			continue
		}
		delete(s.ahead, f.path)
		s.write(f.text)
	}
	return s.err
}
