// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"io"
	"log/slog"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/data/session"
	"paddock/internal/data/tree"
	"paddock/internal/request/conn"
	"paddock/internal/request/pipeline"
	"paddock/internal/security/acl"
	"paddock/internal/test/testutil"
	"paddock/jute"
	"paddock/proto"
)

// leaderless is the port of a server that has no leader yet, and holds handshakes.
func leaderless(t *testing.T, maxPerAddress int) (*conn.Server, *pipeline.Pipeline) {
	t.Helper()
	authority, err := acl.New(acl.Options{})
	if err != nil {
		t.Fatal(err)
	}
	tr := tree.New()
	t.Cleanup(tr.Close)
	p := pipeline.New(tr, pipeline.Options{Logger: slog.New(slog.DiscardHandler), ACL: authority, Tick: time.Minute, ServerID: 1,
		MinSessionTimeout: time.Second, MaxSessionTimeout: time.Minute, MaxRecord: 1 << 20, OutLimit: 1 << 20, ContainerPeriod: time.Hour})
	p.StartEnsemble()
	t.Cleanup(p.Stop)
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	srv := conn.New(ln, conn.Options{Logger: slog.New(slog.DiscardHandler), Pipeline: p, MaxFrame: 1 << 20, HandshakeTimeout: time.Minute, Rounds: true, MaxPerAddress: maxPerAddress})
	go srv.Serve()
	t.Cleanup(func() { srv.Close(t.Context()) })
	return srv, p
}

// TestRefusedHandshake: clients whose handshake was held and then refused, and
// that do not close, are disconnected.
func TestRefusedHandshake(t *testing.T) {
	srv, p := leaderless(t, 0)
	hello := jute.Marshal(&proto.ConnectRequest{TimeOut: lasting})
	frame := append([]byte{0, 0, 0, byte(len(hello))}, hello...)
	const clients = 50 // which of two goroutines comes first is chance
	for range clients {
		c, err := net.Dial("tcp", srv.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		if _, err := c.Write(frame); err != nil {
			t.Fatal(err)
		}
		defer func() {
			c.SetReadDeadline(time.Now().Add(testutil.Patience))
			if b, err := io.ReadAll(c); len(b) > 0 || err != nil {
				t.Errorf("a client that is refused reads %x, %v", b, err)
			}
		}()
	}
	for end := time.Now().Add(testutil.Patience); srv.Open() < clients; time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("%d of %d connections", srv.Open(), clients)
		}
	}
	for end := time.Now().Add(testutil.Patience); srv.Open() > 0; time.Sleep(5 * time.Millisecond) {
		p.Leases().Set(pipeline.LeaderContact{ClientsShouldMove: true})
		p.Isolated()
		if time.Now().After(end) {
			t.Fatalf("%d of %d connections stay", srv.Open(), clients)
		}
	}
}

func TestWrongPasswordIsLoggedAtALimitedRate(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, m mode) {
		addr, log := m.start(t, nil)
		resume := func(id int64, password []byte) {
			nc := connect(t, addr)
			defer nc.Close()
			nc.Write(frame(jute.Marshal(&proto.ConnectRequest{TimeOut: lasting, SessionID: id, Passwd: password})))
			const expired = 4 + 37
			if response, _ := io.ReadAll(nc); len(response) != expired {
				t.Fatalf("the response is %x", response)
			}
			nc.Close()
			synctest.Wait()
		}
		const id = 0x1234
		right := session.Password(id)
		resume(id, right[:]) // an ordinary expiry
		if lines := log.Lines("wrong password"); len(lines) != 0 {
			t.Errorf("with the right password: %q", lines)
		}
		for range 100 {
			resume(id, make([]byte, 16))
		}
		if n := len(log.Lines("peer=", "sent a wrong password for session 0x1234")); n == 0 || n > 20 {
			t.Errorf("100 attempts in a second were logged %d times", n)
		}
	})
}
