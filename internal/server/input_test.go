// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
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

// Each client is within all limits for one client. Together they would take more than the server has.
func TestBusyConnectionsAreBounded(t *testing.T) {
	write := func(size int) []byte {
		frame := jute.Append(make([]byte, 4), &proto.RequestHeader{Xid: 1, Type: proto.OpSetData})
		frame = jute.Append(frame, &proto.SetData{Path: "/app", Data: make([]byte, size), Version: -1})
		binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
		return frame
	}
	for _, tc := range []struct {
		name        string
		input       []byte
		least, most int // clients that stay, in 90 % of 4 MiB
	}{
		{"a short request is unfinished", write(15_000)[:15_000], 250, 270},
		{"a rule holds a request", write(10), 130, 150},
		{"a large request waits for memory", write(largeWrite)[:20_000], 70, 100},
	} {
		t.Run(tc.name, func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) {
				s := servertest.Start(t, servertest.Options{
					Settings: map[string]string{"maxClientCnxns": "0", "limit.app": "path:/app writes=1"},
					Hooks:    server.Options{OutLimit: 1 << 20, Memory: func() int64 { return 32 << 20 }},
				})
				clients := func() int { return len(s.Local().Pipe().Clients()) }
				for range 2 { // the second round needs the memory of the first
					var probes []authProbe
					for range 300 {
						probes = append(probes, newAuthProbe(t, s, patience))
					}
					for _, p := range probes {
						p.Write(tc.input)
						synctest.Wait()
					}
					time.Sleep(time.Second)
					if n := clients(); n < tc.least || n > tc.most {
						t.Errorf("%d clients stay, want %d to %d", n, tc.least, tc.most)
					}
					for _, p := range probes {
						p.Close()
					}
					servertest.Await(t, "the end of all connections", func() bool { return clients() == 0 })
				}
				servertest.Await(t, "the log", func() bool { return len(s.Log.Lines("unfinished or wait")) > 0 })
			})
		})
	}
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
