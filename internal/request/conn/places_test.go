// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"fmt"
	"io"
	"net"
	"testing"
	"time"

	"paddock/internal/test/consistency"
	"paddock/internal/test/testutil"
	"paddock/jute"
	"paddock/proto"
)

// TestPlaces: a connection that has ended, in whatever way, has no place under
// maxClientCnxns any more, also while its peer keeps the socket.
func TestPlaces(t *testing.T) {
	t.Parallel()
	inAllModesAtOnce(t, testPlaces)
}

func testPlaces(t *testing.T, m mode) {
	addr, log := m.start(t, map[string]string{"maxClientCnxns": "1", "tickTime": quickExpiry["tickTime"]})
	raw := func(t *testing.T, b []byte) net.Conn {
		nc := connect(t, addr)
		t.Cleanup(func() { nc.Close() })
		if _, err := nc.Write(b); err != nil {
			t.Fatal(err)
		}
		return nc
	}
	untilEnd := func(t *testing.T, nc net.Conn) {
		nc.SetReadDeadline(time.Now().Add(testutil.Patience))
		if _, err := io.Copy(io.Discard, nc); err != nil {
			t.Fatal(err)
		}
	}
	for _, tc := range []struct {
		name string
		do   func(t *testing.T)
	}{
		{"the peer leaves", func(t *testing.T) { dial(t, addr, 60000).Close() }},
		{"the peer leaves before the handshake", func(t *testing.T) { raw(t, nil).Close() }},
		{"the session is closed", func(t *testing.T) { call(t, dial(t, addr, 60000), proto.OpCloseSession, nil) }},
		{"the session expires", func(t *testing.T) { untilEnd(t, briefly(t, addr)) }},
		{"an unknown session", func(t *testing.T) {
			hello := frame(jute.Marshal(&proto.ConnectRequest{SessionID: 1, Passwd: make([]byte, 16)}))
			if _, err := io.ReadFull(raw(t, hello), make([]byte, 4+36)); err != nil {
				t.Fatal(err)
			}
		}},
		{"a four-letter word", func(t *testing.T) {
			if _, err := io.ReadFull(raw(t, []byte("ruok")), make([]byte, 4)); err != nil {
				t.Fatal(err)
			}
		}},
		{"garbage", func(t *testing.T) { untilEnd(t, raw(t, make([]byte, 4))) }},
		{"garbage after the handshake", func(t *testing.T) {
			nc := dial(t, addr, 60000).Raw()
			fmt.Fprint(nc, "ruok")
			untilEnd(t, nc)
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			for range 5 {
				tc.do(t)
			}
			c, err := consistency.Open(connect(t, addr), proto.ConnectRequest{TimeOut: 60000})
			if err != nil {
				t.Fatalf("%v; %q", err, log.Lines("refused"))
			}
			c.Close()
		})
	}
}

// TestPlaceOfHeldHandshake: a client that does not wait for a server to find its
// leader, and comes again, does not use up its places.
func TestPlaceOfHeldHandshake(t *testing.T) {
	srv, _ := leaderless(t, 1)
	hello := frame(jute.Marshal(&proto.ConnectRequest{TimeOut: lasting}))
	for n := 1; n <= 5; n++ {
		c, err := net.Dial("tcp", srv.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Write(hello); err != nil {
			t.Fatal(err)
		}
		testutil.Eventually(t, "the handshake waits", func() bool { return srv.Open() == n || srv.Rejected() > 0 })
		c.Close()
	}
	if n := srv.Rejected(); n > 0 {
		t.Errorf("%d connections refused", n)
	}
}
