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

	"paddock/internal/ops/words"
	"paddock/internal/test/consoletest"
	"paddock/internal/test/testutil"
	"paddock/zk"
	"paddock/zktest"
)

// A site is a console, and a session of ann.
type site struct {
	*consoletest.Client
	t      *testing.T
	server *zktest.Server
	zk     *zk.Client
}

func newSite(t *testing.T, withFiles bool) *site {
	t.Parallel()
	server := zktest.Start(t, zktest.WithTempDir(), zktest.WithSetting("4lw.commands.whitelist", "*"))
	from := ""
	if withFiles {
		from = server.DataDir()
	}
	s := &site{consoletest.For(t, server.Addr(), from), t, server, server.Connect()}
	s.must(nil, s.zk.AddAuth(t.Context(), "digest", []byte("ann:secret")))
	return s
}

// bothWays runs a test with and without --from.
func bothWays(t *testing.T, test func(t *testing.T, s *site, withFiles bool)) {
	t.Parallel()
	t.Run("from the server", func(t *testing.T) { test(t, newSite(t, false), false) })
	t.Run("from the logs", func(t *testing.T) { test(t, newSite(t, true), true) })
}

func (s *site) must(_ any, err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) create(path, value string) {
	s.t.Helper()
	s.must(s.zk.Create(s.t.Context(), path, []byte(value), zk.OpenACL, 0))
}

func (s *site) set(path, value string) {
	s.t.Helper()
	s.must(s.zk.Set(s.t.Context(), path, []byte(value), zk.AnyVersion))
}

func (s *site) setACL(path string, list []zk.ACL) {
	s.t.Helper()
	s.must(s.zk.SetACL(s.t.Context(), path, list, zk.AnyVersion))
}

func (s *site) awaitWatches(n float64) {
	s.t.Helper()
	testutil.Await(s.t, "the number of watches", func() bool {
		text, err := words.Client{Timeout: testutil.Patience}.Ask(s.t.Context(), s.server.Addr(), "mntr")
		return err == nil && words.Metrics(text)["watch_count"] == 2*n // a persistent watch counts for data and for children
	})
}

// A reader reads server-sent events.
type reader struct {
	io.Closer
	t     *testing.T
	lines *bufio.Reader
	last  event
}

type event struct {
	name, id                        string
	Path, DataBase64, Zxid, Message string
	Data                            any
	Resumable, Children             bool
}

func (s *site) read(r *http.Response) *reader {
	s.t.Helper()
	if r.StatusCode != http.StatusOK || r.Header.Get("Content-Type") != "text/event-stream" {
		s.t.Fatalf("got %s of the type %s", r.Status, r.Header.Get("Content-Type"))
	}
	timer := time.AfterFunc(testutil.Patience, func() { r.Body.Close() })
	s.t.Cleanup(func() { timer.Stop() })
	return &reader{Closer: r.Body, t: s.t, lines: bufio.NewReader(r.Body)}
}

// watch opens a stream with these headers: name, value, name, value.
func (s *site) watch(target string, header ...string) *reader {
	s.t.Helper()
	return s.read(s.With(header...).Open("GET", "/watch/v1"+target, nil))
}

func (r *reader) next() event {
	r.t.Helper()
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
