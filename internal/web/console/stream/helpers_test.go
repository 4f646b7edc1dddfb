// SPDX-License-Identifier: Apache-2.0

package stream_test

import (
	"bufio"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"paddock/internal/ops/probe/words"
	"paddock/internal/test/consoletest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/zktest"
)

type site struct {
	*consoletest.Site
	t *testing.T
}

// ownSite has a server that the test may stop.
func ownSite(t *testing.T, withFiles bool) *site {
	return &site{consoletest.NewSite(t, withFiles, zktest.WithSetting("4lw.commands.whitelist", "*")), t}
}

func newSite(t *testing.T, withFiles bool) *site {
	return &site{consoletest.AnySite(t, withFiles), t}
}

// bothWays runs a test with and without --from. within is testnet.Bubble or consoletest.OnAnyServer.
func bothWays(t *testing.T, within func(*testing.T, func(*testing.T)), test func(t *testing.T, withFiles bool)) {
	for name, withFiles := range map[string]bool{"from the server": false, "from the logs": true} {
		t.Run(name, func(t *testing.T) {
			within(t, func(t *testing.T) { test(t, withFiles) })
		})
	}
}

// metric returns a figure of mntr, or -1.
func (s *site) metric(name string) float64 {
	text, err := words.Client{Timeout: testutil.Patience, Dial: testnet.NetDial(s.t)}.Ask(s.t.Context(), s.Servers, "mntr")
	if err != nil {
		return -1
	}
	return words.Metrics(text)[name]
}

func (s *site) awaitWatches(n float64) {
	s.t.Helper()
	// A persistent watch counts for data and for children.
	testutil.Await(s.t, "the number of watches", func() bool { return s.metric("watch_count") == 2*n })
}

// A reader reads server-sent events.
type reader struct {
	io.Closer
	t     *testing.T
	lines *bufio.Reader
	last  event
}

type event struct {
	name, id                              string
	Path, DataBase64, Zxid, Message, Code string
	Data                                  any
	Resumable, Children                   bool
}

func (s *site) read(r *http.Response) *reader {
	s.t.Helper()
	if r.StatusCode != http.StatusOK || r.Header.Get("Content-Type") != "text/event-stream" {
		s.t.Fatalf("got %s of the type %s", r.Status, r.Header.Get("Content-Type"))
	}
	return &reader{Closer: r.Body, t: s.t, lines: bufio.NewReader(r.Body)}
}

// watch opens a stream with these headers: name, value, name, value.
func (s *site) watch(target string, header ...string) *reader {
	s.t.Helper()
	return s.read(s.With(header...).Open("GET", "/watch/v1"+target, nil))
}

func (r *reader) next() event {
	r.t.Helper()
	defer time.AfterFunc(testutil.Patience, func() { r.Close() }).Stop()
	for e := (event{id: r.last.id}); ; {
		line, err := r.lines.ReadString('\n')
		switch field, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": "); {
		case err != nil:
			r.t.Fatalf("after the event %.100v: %v", r.last, err)
		case field == "event":
			e.name = value
		case field == "id":
			e.id = value
		case field == "data" && json.Unmarshal([]byte(value), &e) != nil:
			r.t.Fatalf("the data is %q", value)
		case line == "\n" && e.name != "":
			r.last = e
			return e
		}
	}
}

// want expects events, each as its name, path and value.
func (r *reader) want(events ...string) event {
	r.t.Helper()
	for _, want := range events {
		e := r.next()
		value, _ := e.Data.(string)
		if got := strings.TrimSpace(e.name + " " + e.Path + " " + value + e.DataBase64); got != want {
			r.t.Fatalf("got %.100q (%s), want %q", got, e.Message, want)
		}
	}
	return r.last
}
