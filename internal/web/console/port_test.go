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

	"paddock/internal/ops/znodes/dial"
	"paddock/internal/test/testnet"
	"paddock/internal/web/console/api"
	"paddock/zk"
	"paddock/zktest"
)

const (
	getDescription = "GET /api/v1/openapi.yaml HTTP/1.1\r\nHost: localhost\r\n\r\n"
	getStream      = "GET /watch/v1/?recursive=true HTTP/1.1\r\nHost: localhost\r\n\r\n"
)

// A site is a console with a limit of connections, and a client of its server.
type site struct {
	t    *testing.T
	addr string
	zk   *zk.Client
}

func limitedSite(t *testing.T, connections int) site {
	server := zktest.Start(t)
	login := &dial.Login{Servers: server.Addr()}
	login.Timeout, login.Dialer = time.Minute, testnet.Dialer(t)
	c := New(Options{Ensembles: []*api.Ensemble{{Login: login}}, Listen: "127.0.0.1:0", Log: slog.New(slog.DiscardHandler),
		OpenPort: testnet.ListenFunc(t), MaxConnections: connections})
	t.Cleanup(c.Close)
	port, err := c.Listen(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(port.Close)
	return site{t, port.Addr().String(), server.Connect()}
}

func (s site) send(request string) net.Conn {
	conn, err := testnet.Dialer(s.t)(s.t.Context(), s.addr)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(10 * patience))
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
	testnet.Bubble(t, func(t *testing.T) {
		s := limitedSite(t, maxConnections)
		for what, request := range map[string]string{
			"before a request": "",
			"in the head":      "GET / HTTP/1.1\r\n",
			"in the body":      "POST /api/v1/import HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n/a",
			"after an answer":  getDescription,
		} {
			began := time.Now()
			s.wantEnd(what, s.send(request))
			if lasted := time.Since(began); lasted < patience || lasted > patience+3*time.Second { // the rest of a body gets 2 s more
				t.Errorf("a pause %s has lasted %v", what, lasted)
			}
		}
		var err error
		for deaf := s.send(""); err == nil; {
			_, err = io.WriteString(deaf, getDescription)
		}
		if errors.Is(err, os.ErrDeadlineExceeded) {
			t.Error("the connection of a caller that does not read stays open")
		}
		if !s.streamOutlasts(func() { time.Sleep(3 * patience) }) {
			t.Error("a stream has not outlasted its silence")
		}
	})
}

func TestLimitOfConnections(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := limitedSite(t, 3)
		began := time.Now()
		if !s.streamOutlasts(func() {
			idlest := s.send("")
			s.send("")
			s.send("")
			s.wantEnd("at a full port", idlest)
		}) {
			t.Error("a stream has made room for an idle connection")
		}
		if time.Since(began) >= patience {
			t.Error("the idlest connection has only timed out")
		}
	})
}
