// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/server"
	"paddock/internal/test/servertest"
	"paddock/jute"
	"paddock/proto"
	"paddock/zk"
)

// Each share of the budget for requests has room for two writes of this size.
const largeWrite = 900_000

func withSmallBudget(t *testing.T, settings map[string]string) (*servertest.Server, *zk.Client) {
	t.Helper()
	s := servertest.Start(t, servertest.Options{Settings: settings, Hooks: server.Options{OutLimit: 1 << 20}})
	c := servertest.Connect(t, s.Addr())
	mustCreate(t, c, "/app")
	mustCreate(t, c, "/other")
	return s, c
}

func TestLargeWritesUnderARuleWaitUnread(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		const writers = 12
		s, neighbour := withSmallBudget(t, map[string]string{"limit.app": "path:/app writes=1"})
		var wg sync.WaitGroup
		var sent atomic.Int32
		for range writers {
			p := newAuthProbe(t, s, 4*time.Second)
			wg.Go(func() {
				p.SetDeadline(time.Time{})
				frame := jute.Append(make([]byte, 4), &proto.RequestHeader{Xid: 1, Type: proto.OpSetData})
				frame = jute.Append(frame, &proto.SetData{Path: "/app", Data: make([]byte, largeWrite), Version: -1})
				binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
				for piece := range slices.Chunk(frame, 10_000) {
					p.Write(piece)
				}
				sent.Add(1)
				f := p.frame(patience)
				for f != nil && xidOf(f) == proto.XidPing {
					f = p.frame(patience)
				}
				if f == nil || binary.BigEndian.Uint32(f[12:]) != 0 {
					t.Errorf("a write gets %x", f)
				}
			})
		}
		time.Sleep(1500 * time.Millisecond)
		if n := sent.Load(); n > 8 { // two have passed, two wait for the rule, and the others were read ahead
			t.Errorf("the server has taken %d of %d writes", n, writers)
		}
		began := time.Now()
		_, err := neighbour.Set(t.Context(), "/other", make([]byte, largeWrite), -1)
		if err != nil || time.Since(began) > 0 {
			t.Errorf("another application's write takes %v: %v", time.Since(began), err)
		}
		wg.Wait()
	})
}

// beginLargeWrite connects a client that stops in the middle of a request.
func beginLargeWrite(t *testing.T, s *servertest.Server) {
	start := jute.Append(binary.BigEndian.AppendUint32(nil, largeWrite), &proto.RequestHeader{Type: proto.OpSetData})
	newAuthProbe(t, s, patience).Write(append(start, make([]byte, 20_000)...))
}

func TestClientsThatWaitForMemoryAreBounded(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		const clients, room = 400, 2 + 342 // twice 8 MiB, at 48 KiB each
		s, _ := withSmallBudget(t, map[string]string{"maxClientCnxns": "0"})
		for range clients {
			beginLargeWrite(t, s)
		}
		time.Sleep(time.Second)
		if n := len(s.Local().Pipe().Clients()) - 1; n != room {
			t.Errorf("%d clients stay, want %d", n, room)
		}
	})
}

func TestStalledSendersHoldUpOnlyLongWritesAndNotForLong(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s, c := withSmallBudget(t, nil)
		var deletes []zk.Op
		for i := range 200 {
			path := fmt.Sprintf("/app/%01000d", i)
			mustCreate(t, c, path)
			deletes = append(deletes, zk.DeleteOp(path, -1))
		}
		for range 2 {
			beginLargeWrite(t, s)
		}
		time.Sleep(time.Second)
		began := time.Now()
		_, err := c.Multi(t.Context(), deletes...)
		if err != nil {
			t.Fatal(err)
		}
		_, err = c.Set(t.Context(), "/other", make([]byte, 100_000), -1)
		if err != nil || time.Since(began) > 0 {
			t.Errorf("deletes and a short write take %v: %v", time.Since(began), err)
		}
		for range 5 { // each gives its memory back
			_, err = c.Set(t.Context(), "/other", make([]byte, 1<<20-100), -1)
			if err != nil {
				t.Fatal(err)
			}
		}
		if took := time.Since(began); took < 2*time.Second || took > 3*time.Second {
			t.Errorf("the largest writes take %v", took)
		}
		servertest.Await(t, "the log", func() bool { return len(s.Log.Lines("does not send the rest")) == 2 })
	})
}
