// SPDX-License-Identifier: Apache-2.0

//go:build unix

package conn_test

import (
	"syscall"
	"testing"
	"time"

	"paddock/internal/test/consistency"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

// TestTimedSessionsOutliveAStop: a server that was stopped for longer than sessions last,
// as a virtual machine is when it moves, hears its clients before it ends any.
func TestTimedSessionsOutliveAStop(t *testing.T) {
	testutil.Timed(t)
	const clients, timeout = 10, 2 * time.Second
	srv := inRounds.startChild(t, map[string]string{"tickTime": "500"})
	var all []*consistency.Conn
	for range clients {
		all = append(all, dial(t, srv.Addr(), int32(timeout.Milliseconds())))
	}
	pings := 0
	ping := func() {
		for _, c := range all {
			c.Send(proto.OpPing, nil)
			if err := c.Flush(); err != nil {
				t.Fatal(err)
			}
		}
		pings++
	}
	ping()
	srv.Process().Signal(syscall.SIGSTOP)
	for range 8 {
		time.Sleep(timeout / 4)
		ping()
	}
	srv.Process().Signal(syscall.SIGCONT)
	for ; pings < 12; ping() {
		time.Sleep(timeout / 4)
	}
	for i, c := range all {
		for range pings {
			if _, err := c.Next(); err != nil {
				t.Fatalf("client %d has lost its session: %v; %q", i, err, srv.Log.Lines(c.Session.String()))
			}
		}
	}
}
