// SPDX-License-Identifier: Apache-2.0

package stream

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

const (
	maxOnScreen  = 500    // znodes of one stream
	maxOnScreens = 10_000 // of all streams; each has a goroutine
	mergeTime    = 100 * time.Millisecond
)

// screens serves POST /watch/v1. A browser opens six connections to a host, so a page cannot have a stream for each znode.
type screens struct{ watched atomic.Int64 }

// A screen collects what has happened to its znodes. Its size does not depend on the number of changes.
type screen struct {
	wake chan struct{}

	mu      sync.Mutex
	changed map[string]changed
	state   string // the event that reports the connection, if that is news
	err     error
}

type changed struct {
	Path     string `json:"path"`
	Data     bool   `json:"data"`
	Children bool   `json:"children"`
}

func (all *screens) serve(call *api.Call) error {
	var body struct {
		Paths []string `json:"paths"`
	}
	if err := call.Decode(&body); err != nil {
		return err
	}
	paths := slices.Compact(slices.Sorted(slices.Values(body.Paths)))
	if len(paths) == 0 || len(paths) > maxOnScreen {
		return api.BadRequest("paths must name 1 to %d znodes", maxOnScreen)
	}
	defer all.watched.Add(-int64(len(paths)))
	if all.watched.Add(int64(len(paths))) > maxOnScreens {
		return api.Busy("the console has reached its limit of %d watched znodes", maxOnScreens)
	}
	c, err := call.Session()
	if err != nil {
		return err
	}
	s := &screen{wake: make(chan struct{}, 1), changed: map[string]changed{}, state: "ready"}
	watchers := make([]*zk.Watcher, len(paths))
	defer func() {
		for _, w := range watchers {
			if w != nil {
				w.Close()
			}
		}
	}()
	err = subtree.Each(len(paths), func(i int) (err error) {
		watchers[i], err = addWatch(call.Context(), call.Ensemble, c, paths[i], zk.Persistent)
		return err
	})
	if err != nil {
		return err
	}
	for i, w := range watchers {
		go s.collect(w, i == 0)
	}
	w := &writer{Call: call}
	return w.end(s.send(w))
}

// collect runs until w is closed. Every watcher reports the connection, and one is enough.
func (s *screen) collect(w *zk.Watcher, withSession bool) {
	for e := range w.Events() {
		s.mu.Lock()
		switch was := s.changed[e.Path]; {
		case e.Type != zk.EventSession:
			children := e.Type == zk.EventChildrenChanged
			s.changed[e.Path] = changed{e.Path, was.Data || !children, was.Children || children}
		case !withSession:
		case e.State.Final():
			s.err = cmp.Or(e.Err, zk.ErrClosed)
		case e.State == zk.Disconnected:
			s.state = "disconnected"
		default:
			s.state = "ready"
		}
		s.mu.Unlock()
		signal(s.wake)
	}
}

func (s *screen) send(w *writer) error {
	tick := time.NewTicker(heartbeat)
	defer tick.Stop()
	for {
		s.mu.Lock()
		news, state, err := s.changed, s.state, s.err
		s.changed, s.state = map[string]changed{}, ""
		s.mu.Unlock()
		if state != "" {
			w.write(encode(state, "", struct{}{}))
		}
		for _, path := range slices.Sorted(maps.Keys(news)) {
			w.write(encode("changed", "", news[path]))
		}
		flushErr := w.flush() // the last news go out before the error
		if err := cmp.Or(err, flushErr); err != nil {
			return err
		}
		if len(news) > 0 {
			time.Sleep(mergeTime)
		}
		select {
		case <-s.wake:
		case <-tick.C:
			w.write(comment)
		case <-w.Context().Done():
			return w.Context().Err()
		}
	}
}
