// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"bytes"
	"io"
	"math/rand/v2"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
	"paddock/jute"
	"paddock/proto"
)

// TestSession sends values that fill several buffers or records, and closes.
func TestSession(t *testing.T) { inEachMode(t, testSession) }

func testSession(t *testing.T, m mode) {
	addr, log := m.start(t, nil)
	c := dial(t, addr, 60000)
	for _, size := range []int{1, 16<<10 - 25, 16 << 10, 1000 << 10} {
		value := make([]byte, size)
		rand.NewChaCha8([32]byte{}).Read(value)
		call(t, c, proto.OpSetData, &proto.SetData{Path: "/", Data: value, Version: -1})
		if f := call(t, c, proto.OpGetData, &proto.PathWatch{Path: "/"}); !bytes.HasPrefix(f.Body, frame(value)) {
			t.Errorf("a value of %d bytes came back changed", size)
		}
	}
	call(t, c, proto.OpCloseSession, nil)
	if f, err := c.Next(); err != io.EOF {
		t.Errorf("after the end of the session: %+v, %v", f, err)
	}
	if lines := log.Lines("connection closed"); len(lines) > 0 {
		t.Errorf("%q", lines)
	}
}

// TestRequestsWithTheHandshake: bytes that arrive with the first frame are served.
func TestRequestsWithTheHandshake(t *testing.T) { inEachMode(t, testRequestsWithTheHandshake) }

func testRequestsWithTheHandshake(t *testing.T, m mode) {
	addr, _ := m.start(t, nil)
	nc := connect(t, addr)
	hello := frame(jute.Marshal(&proto.ConnectRequest{TimeOut: lasting, Passwd: make([]byte, 16)}))
	q := request(proto.OpExists, &proto.PathWatch{Path: "/none"})
	const welcome, reply = 4 + 37, 4 + 16
	nc.Write(bytes.Join([][]byte{hello, q, q[:2]}, nil))
	if _, err := io.CopyN(io.Discard, nc, welcome+reply); err != nil {
		t.Fatal(err)
	}
	nc.Write(q[2:])
	if _, err := io.CopyN(io.Discard, nc, reply); err != nil {
		t.Fatal(err)
	}
}

// TestHalfClose: a peer that has ended its stream still gets more replies than
// the sockets hold.
func TestHalfClose(t *testing.T) { inEachMode(t, testHalfClose) }

func testHalfClose(t *testing.T, m mode) {
	opt := m.options(t)
	opt.Hooks.CloseTimeout = testutil.Patience
	c := dial(t, m.addr(servertest.Start(t, opt)), 60000)
	socketOf(c.Raw()).SetReadBuffer(64 << 10)
	call(t, c, proto.OpSetData, &proto.SetData{Path: "/", Data: make([]byte, 1000<<10), Version: -1})
	const asked = 10
	c.Raw().Write(bytes.Repeat(request(proto.OpGetData, &proto.PathWatch{Path: "/"}), asked))
	closeWrite(c.Raw())
	for i := range asked {
		if f, err := c.Next(); err != nil || f.Err != proto.OK {
			t.Fatalf("reply %d: %v, %v", i+1, f.Err, err)
		}
	}
}

// TestEventsKeepNoSessionAlive: a write that the socket accepts at once is no sign
// of life, also when a goroutine makes it.
func TestEventsKeepNoSessionAlive(t *testing.T) {
	t.Parallel()
	inAllModesAtOnce(t, testEventsKeepNoSessionAlive)
}

func testEventsKeepNoSessionAlive(t *testing.T, m mode) {
	addr, log := m.start(t, quickExpiry)
	writer := dial(t, addr, lasting)
	// On a slow machine the session may expire before its first event. Such a try shows nothing.
	testutil.Eventually(t, "a session that gets events", func() bool {
		expired := len(log.Lines("session expired"))
		silent := briefly(t, addr, request(proto.OpAddWatch, &proto.PathType{Path: "/", Type: proto.AddWatchPersistent}))
		received := make(chan int64, 1)
		go func() {
			n, _ := io.Copy(io.Discard, silent) // so the socket always has room
			received <- n
		}()
		testutil.Eventually(t, "the silent session expires", func() bool {
			call(t, writer, proto.OpSetData, &proto.SetData{Path: "/", Version: -1})
			return len(log.Lines("session expired")) > expired
		})
		const replyToAddWatch = 24 // bytes
		return <-received > replyToAddWatch
	})
	call(t, writer, proto.OpPing, nil)
}
