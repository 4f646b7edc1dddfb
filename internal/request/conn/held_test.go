// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"testing"

	"paddock/internal/test/consistency"
	"paddock/proto"
)

// The client has writes for five minutes, of which some need memory of the budget. Behind them come its
// pings, one at a time, and then the end of its session.
func TestHeldClientIsReadAhead(t *testing.T) {
	inAllModesAtOnce(t, testHeldClientIsReadAhead)
	onVirtualTime(t, testHeldClientIsReadAhead)
}

func testHeldClientIsReadAhead(t *testing.T, m mode) {
	const writes, pings = 300, 3
	addr, _ := m.start(t, map[string]string{"limit.app": "path:/ writes=1"})
	c := dial(t, addr, lasting)
	for i := range int32(writes) {
		data := make([]byte, i%100*i%30_000)
		c.Send(proto.OpSetData, &proto.SetData{Path: "/", Data: data, Version: i})
	}
	send := func(op proto.OpCode) {
		c.Send(op, nil)
		if err := c.Flush(); err != nil {
			t.Fatal(err)
		}
	}
	var answered int32
	// next returns the next frame that answers no write.
	next := func() consistency.Frame {
		for {
			f, err := c.Next()
			if err != nil || f.Err != proto.OK {
				t.Fatalf("after %d writes: %v, %v", answered, err, f.Err)
			}
			if f.Xid != answered+1 || answered == writes {
				return f
			}
			answered++
		}
	}
	for range pings {
		send(proto.OpPing)
		if f := next(); f.Xid != proto.XidPing || f.Zxid < 0 || answered == writes {
			t.Fatalf("a ping gets %+v, after %d writes", f, answered)
		}
	}
	send(proto.OpCloseSession)
	if f := next(); f.Xid != c.Xid || answered != writes {
		t.Errorf("the close gets %+v, after %d writes", f, answered)
	}
}
