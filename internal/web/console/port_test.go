// SPDX-License-Identifier: Apache-2.0

package console

import (
	"bufio"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"paddock/internal/ops/dial"
	"paddock/internal/test/testutil"
	"paddock/internal/web/console/api"
	"paddock/zk"
	"paddock/zktest"
)

const (
	getDescription = "GET /api/v1/openapi.yaml HTTP/1.1\r\nHost: localhost\r\n\r\n"
	getStream      = "GET /watch/v1/?recursive=true HTTP/1.1\r\nHost: localhost\r\n\r\n"
)

// A site is a console with small limits, and a client of its server.
type site struct {
	t    *testing.T
	addr string
	zk   *zk.Client
}

func limitedSite(t *testing.T, patience time.Duration, connections int) site {
	t.Parallel()
	server := zktest.Start(t)
	login := &dial.Login{Servers: server.Addr()}
	login.Timeout = time.Minute
	c := New(Options{Ensembles: []*api.Ensemble{{Login: login}}, Listen: "127.0.0.1:0", Log: slog.New(slog.DiscardHandler),
		Patience: patience, MaxConnections: connections})
	t.Cleanup(c.Close)
	port, err := c.Listen(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(port.Close)
	return site{t, port.Addr().String(), server.Connect()}
}

func (s site) send(request string) net.Conn {
	conn, err := net.Dial("tcp", s.addr)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(time.Minute))
	io.WriteString(conn, request)
	return conn
}

func (s site) wantEnd(what string, conn net.Conn) {
	if _, err := io.Copy(io.Discard, conn); errors.Is(err, os.ErrDeadlineExceeded) {
		s.t.Fatal("the connection stays open:", what)
	}
}

// streamOutlasts reports whether a stream still has events after a call of meanwhile.
func (s site) streamOutlasts(meanwhile func()) bool {
	lines := bufio.NewScanner(s.send(getStream))
	has := func(text string) bool {
		for lines.Scan() {
			if strings.Contains(lines.Text(), text) {
				return true
			}
		}
		return false
	}
	if !has("event: synced") {
		return false
	}
	meanwhile()
	path, err := s.zk.Create(s.t.Context(), "/n", nil, zk.OpenACL, zk.Sequential)
	return err == nil && has(path)
}

func TestPausesEndAConnection(t *testing.T) {
	s := limitedSite(t, 200*time.Millisecond, maxConnections)
	for what, request := range map[string]string{
		"before a request": "",
		"in the head":      "GET / HTTP/1.1\r\n",
		"in the body":      "POST /api/v1/import HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n/a",
		"after an answer":  getDescription,
	} {
		s.wantEnd(what, s.send(request))
	}
	var err error
	for deaf := s.send(""); err == nil; {
		_, err = io.WriteString(deaf, getDescription)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the connection of a caller that does not read stays open")
	}
	// A slow machine may make this test pause too, so it has several tries.
	testutil.Await(t, "a stream that outlasts its silence", func() bool {
		return s.streamOutlasts(func() { s.wantEnd("beside a stream", s.send("")) })
	})
}

func TestLimitOfConnections(t *testing.T) {
	s := limitedSite(t, time.Hour, 3)
	if !s.streamOutlasts(func() {
		idlest := s.send("")
		s.send("")
		s.send("")
		s.wantEnd("at a full port", idlest)
	}) {
		t.Error("a stream has made room for an idle connection")
	}
}
