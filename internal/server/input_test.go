// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"encoding/binary"
	"errors"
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
	expectEmptyBudget(t, s)
	c := servertest.Connect(t, s.Addr())
	mustCreate(t, c, "/app")
	mustCreate(t, c, "/other")
	return s, c
}

// expectEmptyBudget checks that no memory stays counted once the test has closed its clients.
func expectEmptyBudget(t *testing.T, s *servertest.Server) {
	t.Cleanup(func() {
		time.Sleep(10 * time.Second) // until waiting readers have noticed
		if n := s.Local().Pipe().InputBytes(); n != 0 {
			t.Errorf("requests still hold %d bytes", n)
		}
	})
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
				for piece := range slices.Chunk(writeFrame(largeWrite), 10_000) {
					p.Write(piece)
				}
				sent.Add(1)
				p.awaitWrite(t)
			})
		}
		time.Sleep(1500 * time.Millisecond)
		if n := sent.Load(); n > 8 { // two have passed, and the others fill three shares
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

func writeFrame(size int) []byte {
	frame := jute.Append(make([]byte, 4), &proto.RequestHeader{Xid: 1, Type: proto.OpSetData})
	frame = jute.Append(frame, &proto.SetData{Path: "/app", Data: make([]byte, size), Version: -1})
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	return frame
}

// awaitWrite reads the answer to a writeFrame.
func (p authProbe) awaitWrite(t *testing.T) {
	f := p.frame(patience)
	for f != nil && xidOf(f) == proto.XidPing {
		f = p.frame(patience)
	}
	if f == nil || binary.BigEndian.Uint32(f[12:]) != 0 {
		t.Errorf("a write gets %x", f)
	}
}

func inputIsTight(s *servertest.Server) bool {
	synctest.Wait() // held readers may all wake at this instant, and count only while they wait
	return s.Local().Pipe().Clients()[0].InputIsTight()
}

// Each client is within all limits for one client. Together they send several times the budget.
func TestManyWritersAreOnlySlowed(t *testing.T) {
	const clients, writes = 300, 2
	for name, size := range map[string]int{"short": 10, "medium": 15_000, "long": 140_000} {
		runInBubble(t, name, func(t *testing.T) {
			s := servertest.Start(t, servertest.Options{
				Settings: map[string]string{"maxClientCnxns": "0", "limit.app": "path:/app writes=100"},
				Hooks:    server.Options{OutLimit: 1 << 20, Memory: func() int64 { return 32 << 20 }},
			})
			neighbour := servertest.Connect(t, s.Addr())
			mustCreate(t, neighbour, "/app")
			mustCreate(t, neighbour, "/other")
			var probes []authProbe
			for range clients {
				probes = append(probes, newAuthProbe(t, s, 4*time.Second))
			}
			input := slices.Repeat(writeFrame(size), writes)
			var wg sync.WaitGroup
			for _, p := range probes {
				p.SetDeadline(time.Time{})
				wg.Go(func() { p.Write(input) })
				wg.Go(func() {
					for range writes {
						p.awaitWrite(t)
					}
				})
			}
			time.Sleep(time.Second)
			if !inputIsTight(s) {
				t.Error("the requests are not counted")
			}
			began := time.Now()
			_, err := neighbour.Set(t.Context(), "/other", make([]byte, 10_000), -1)
			err = errors.Join(err, neighbour.Delete(t.Context(), "/other", -1))
			if err != nil || time.Since(began) > 0 {
				t.Errorf("a neighbour's write and delete take %v: %v", time.Since(began), err)
			}
			wg.Wait()
			synctest.Wait()
			if n := s.Local().Pipe().InputBytes(); n != 0 {
				t.Errorf("requests still hold %d bytes", n)
			}
		})
	}
}

// stall connects n clients that each send so many bytes of a large write, and no more.
func stall(t *testing.T, s *servertest.Server, n, bytes int) {
	start := writeFrame(largeWrite)[:bytes]
	for range n {
		p := newAuthProbe(t, s, 12*time.Second)
		go p.Write(start)
		synctest.Wait()
	}
}

func TestStalledSendersHoldUpNobody(t *testing.T) {
	for _, tc := range []struct {
		name           string
		senders, bytes int
		tight          bool
	}{
		{"a few", 5, 100_000, false},
		{"more than the common share holds", 150, 10_000, true},
	} {
		runInBubble(t, tc.name, func(t *testing.T) {
			s, c := withSmallBudget(t, map[string]string{"maxClientCnxns": "0"})
			stall(t, s, tc.senders, tc.bytes)
			time.Sleep(time.Second)
			if inputIsTight(s) != tc.tight {
				t.Errorf("the input is tight: %t", !tc.tight)
			}
			began := time.Now()
			_, err := c.Set(t.Context(), "/other", make([]byte, 200_000), -1)
			if took := time.Since(began); err != nil || took > time.Second/2 {
				t.Errorf("a large write takes %v: %v", took, err)
			}
		})
	}
}

// The senders have really taken the memory: the first has the common share, and the others get a claim in turn.
func TestStalledSendersHoldUpOnlyLongWritesAndNotForLong(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s, c := withSmallBudget(t, nil)
		var deletes []zk.Op
		for i := range 200 {
			path := fmt.Sprintf("/app/%0100d", i)
			mustCreate(t, c, path)
			deletes = append(deletes, zk.DeleteOp(path, -1))
		}
		stall(t, s, 3, largeWrite)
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
		if took := time.Since(began); took > 9*time.Second { // a third of the session timeout for each of two
			t.Errorf("the largest writes take %v", took)
		}
		servertest.Await(t, "the log", func() bool { return len(s.Log.Lines("does not send the rest")) == 2 })
	})
}
