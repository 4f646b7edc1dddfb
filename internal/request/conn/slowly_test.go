// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"io"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/consistency"
	"paddock/proto"
)

// TestReadsSlowly: a client stays alive while it reads its replies. The server reads no
// pings meanwhile, possibly for longer than the session timeout.
func TestReadsSlowly(t *testing.T) {
	t.Parallel()
	inAllModesAtOnce(t, testReadsSlowly)
}

func testReadsSlowly(t *testing.T, m mode) {
	addr, _ := m.start(t, quickExpiry)
	c := dial(t, addr, 60000)
	call(t, c, proto.OpCreate, &proto.Create{Path: "/large", Data: make([]byte, 1000<<10), ACL: consistency.OpenACL})
	if err := socketOf(c.Raw()).SetReadBuffer(64 << 10); err != nil {
		t.Fatal(err)
	}
	const asked = 7 // and all fit into one burst
	for range asked {
		c.Send(proto.OpGetData, &proto.PathWatch{Path: "/large"})
	}
	if err := c.Flush(); err != nil {
		t.Fatal(err)
	}
	expires := func() string {
		_, when, _ := strings.Cut(fourLetter(t, addr, "dump"), "expire at ")
		when, _, _ = strings.Cut(when, "\n")
		return when
	}
	tick := time.NewTicker(40 * time.Millisecond)
	defer tick.Stop()
	first := ""
	for left := asked * 1000 << 10; left > 64<<10; left -= 64 << 10 {
		if _, err := io.CopyN(io.Discard, c.Raw(), 64<<10); err != nil {
			t.Fatal(err)
		}
		switch at := expires(); {
		case first == "":
			first = at
		case at != first:
			return
		}
		<-tick.C
	}
	t.Errorf("the session still expires at %s", first)
}
