// SPDX-License-Identifier: Apache-2.0

// Package stream serves /watch/v1: server-sent events with the state of znodes and their changes.
//
// The streams of one session and address share a feed. It has one watch, and reads and encodes each
// change once. Sessions share nothing, so the server decides what each of them sees. A feed never
// waits for a stream: one that falls behind catches up by itself.
package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"paddock/internal/ops/recall"
	"paddock/internal/web/console/api"
	"paddock/proto"
	"paddock/zk"
)

// heartbeat keeps proxies from closing a silent stream.
const heartbeat = 15 * time.Second

// Routes returns the routes of /watch/v1.
func Routes() []api.Route {
	h := &hub{feeds: map[topic]*feed{}}
	return []api.Route{
		{Pattern: "GET /watch/v1/{path...}", Serve: h.serve, Kind: api.Stream},
		{Pattern: "POST /watch/v1", Serve: new(screens).serve, Kind: api.Stream},
	}
}

// A stream is one answer of GET /watch/v1.
type stream struct {
	writer
	feed *feed
	// The caller has the state at this position. If exact, it moves with each change.
	at    position
	exact bool
	// ahead has the znodes that the state showed after a change that is still to come, with that change.
	ahead map[string]proto.Zxid
}

func (h *hub) serve(call *api.Call) error {
	path, err1 := call.Path()
	recursive, err2 := call.Bool("recursive")
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	c, err := call.Session()
	if err != nil {
		return err
	}
	if _, _, err := c.GetACL(call.Context(), path); err != nil && !errors.Is(err, zk.ErrNoNode) {
		return err
	}
	if call.R.Method == http.MethodHead { // it would never end
		return (&writer{Call: call}).flush()
	}
	f := h.join(topic{c, path, recursive}, call)
	defer h.leave(f)
	s := &stream{writer: writer{Call: call}, feed: f}
	lost := ""
	if id := call.R.Header.Get("Last-Event-ID"); id != "" {
		if s.at, s.exact = parseID(id); call.Ensemble.From == "" {
			lost = noHistory
		} else if !s.exact {
			lost = "the stream cannot go on from that id"
		}
	}
	for err == nil {
		lost, err = s.run(lost)
	}
	return s.end(err)
}

// run brings the caller up to date, and passes changes on until it has missed some. Its argument and
// its result say why the caller needs the state again, if that is known.
func (s *stream) run(lost string) (string, error) {
	box, err := s.feed.subscribe(s.Context())
	if err != nil {
		return "", err
	}
	defer s.feed.unsubscribe(box)
	if s.exact && box.inexact != "" {
		s.exact, lost = false, cmp.Or(lost, box.inexact)
	}
	if s.exact {
		if err := s.replay(); err != nil {
			s.exact, lost = false, err.Error()
		}
	}
	if !s.exact {
		if err := s.sendState(lost, box.inexact == ""); err != nil {
			return "", err
		}
	}
	tick := time.NewTicker(heartbeat)
	defer tick.Stop()
	for quiet := false; ; {
		frames, upTo, missed := s.feed.take(box)
		if missed != "" {
			return missed, nil
		}
		if err := s.sendChanges(frames); err != nil {
			return "", err
		}
		if s.exact && s.at.before(position{zxid: upTo}) {
			s.at = position{zxid: upTo}
		}
		if quiet && s.exact { // so the id of a quiet stream stays within the reach of history
			s.write(fmt.Appendf(nil, "id: %s\n\n", s.at))
		} else if quiet {
			s.write(comment)
		}
		if err := s.flush(); err != nil {
			return "", err
		}
		select {
		case <-box.wake:
			quiet = false
		case <-tick.C:
			quiet = true
		case <-s.Context().Done():
			return "", s.Context().Err()
		}
	}
}

// replay sends the changes after s.at, up to the present. A feed that lags has judged some of them
// by ACLs that are gone, so those must not come from the feed.
func (s *stream) replay() error {
	ctx, f := s.Context(), s.feed
	now, err := f.now(ctx)
	end := position{zxid: now}
	switch {
	case err != nil:
		return err
	case now < s.at.zxid:
		return fmt.Errorf("the ensemble is at %s, before that id", now)
	case !s.at.before(end):
		return nil
	}
	history, err := f.history(ctx)
	if err != nil {
		return err
	}
	err = history.Replay(ctx, f.path, f.recursive, s.at.lastWhole(), now, func(steps []recall.Step) error {
		if err := s.sendChanges(framesOf(steps)); err != nil {
			return err
		}
		return s.flush()
	})
	if err == nil {
		s.at = end
	}
	return err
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

// now returns a zxid that the session has seen, after all that was committed before the call.
func (t topic) now(ctx context.Context) (proto.Zxid, error) {
	for {
		if err := t.client.Sync(ctx, t.path); !errors.Is(err, zk.ErrConnectionLoss) {
			return t.client.LastZxid(), err
		}
	}
}
