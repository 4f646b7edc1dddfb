// SPDX-License-Identifier: Apache-2.0

//go:build linux

package conn_test

import (
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"paddock/internal/data/datalimit"
	"paddock/internal/test/consistency"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

// TestTimedTenThousandConnections has idle clients with a session each on a server
// in a process of its own, whose memory is measured.
func TestTimedTenThousandConnections(t *testing.T) {
	testutil.Timed(t)
	for _, m := range []mode{inRounds, plainLoop} {
		t.Run(string(m), func(t *testing.T) { testTenThousandConnections(t, m) })
	}
}

func testTenThousandConnections(t *testing.T, m mode) {
	want := 10_000
	var lim syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &lim); err == nil {
		lim.Cur = lim.Max
		syscall.Setrlimit(syscall.RLIMIT_NOFILE, &lim)
		syscall.Getrlimit(syscall.RLIMIT_NOFILE, &lim)
		if room := int(min(lim.Cur, 1<<20)) - 200; room < want {
			t.Logf("only %d descriptors: %d connections instead of %d", lim.Cur, room, want)
			want = room
		}
	}
	srv := m.startChild(t, nil)
	n := moveIn(t, srv.Addr())
	rss0, go0 := srv.Usage()
	conns := make([]*consistency.Conn, want)
	var (
		next atomic.Int64
		wg   sync.WaitGroup
	)
	for range 32 {
		wg.Go(func() {
			for i := next.Add(1) - 1; i < int64(want); i = next.Add(1) - 1 {
				c, err := consistency.Dial(srv.Addr(), proto.ConnectRequest{TimeOut: 60000})
				if err != nil {
					t.Errorf("connection %d: %v", i, err)
					return
				}
				conns[i] = c
			}
		})
	}
	wg.Wait()
	defer func() {
		for _, c := range conns {
			if c != nil {
				c.Close()
			}
		}
	}()
	if t.Failed() {
		return
	}
	rss, gos := srv.Usage()
	t.Logf("%d idle connections with sessions: %d KiB resident, %d before: %.1f KiB each; %d goroutines, %d before",
		want, rss, rss0, float64(rss-rss0)/float64(want), gos, go0)
	const counted = float64(datalimit.ConnectionBytes+datalimit.SessionBytes) / 1024
	if each := float64(rss-rss0) / float64(want); each > 1.25*counted && !raceDetector {
		t.Errorf("%.1f KiB for an idle connection", each)
	}
	// Each is still served.
	for i := 0; i < want; i += 97 {
		call(t, conns[i], proto.OpExists, &proto.PathWatch{Path: "/"})
	}
	n.leave()
	if n.slowest > 3*time.Second {
		t.Errorf("a neighbour waited %v", n.slowest)
	}
	if lines := srv.Log.Lines("connection"); len(lines) > 0 {
		t.Errorf("%d lines about connections, the first: %s", len(lines), lines[0])
	}
}
