// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/config"
	"paddock/internal/server"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

const shortOfMemory = "memory for data runs short"

// fillJobs creates up to n znodes of 10,000 bytes below /jobs, and returns how many the server has allowed.
func fillJobs(t *testing.T, c *zk.Client, n int) int {
	t.Helper()
	c.Create(t.Context(), "/jobs", nil, zk.OpenACL, 0) // it may exist
	for i := range n {
		_, err := c.Create(t.Context(), "/jobs/j-", make([]byte, 10_000), zk.OpenACL, zk.Sequential)
		if errors.Is(err, zk.ErrQuotaExceeded) {
			return i
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return n
}

func mustCreate(t *testing.T, c *zk.Client, path string) {
	t.Helper()
	if _, err := c.Create(t.Context(), path, nil, zk.OpenACL, 0); err != nil {
		t.Fatalf("create %s: %v", path, err)
	}
}

func TestDataLimitWarnsAndChanges(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, servertest.Options{Settings: map[string]string{"memory.dataLimit": "1M"}})
		c := servertest.Connect(t, s.Addr())
		if _, _, _, err := c.ExistsWatch(t.Context(), "/never"); err != nil {
			t.Fatal(err)
		}
		warnings := func(want int) {
			t.Helper()
			if got := s.Log.Lines(shortOfMemory); len(got) != want {
				t.Fatalf("want %d warnings, got %q", want, got)
			}
		}
		fillJobs(t, c, 73)
		time.Sleep(time.Minute)
		warnings(0)
		if n := fillJobs(t, c, 5); n != 5 {
			t.Fatalf("at 80 %% only %d znodes are allowed", n)
		}
		time.Sleep(100 * time.Millisecond)
		if line := s.Log.Lines(shortOfMemory, "memory.dataLimit", `znodes="/jobs (`, "(1 watches"); len(line) != 1 {
			t.Fatalf("the log lacks the holders: %s", &s.Log)
		}
		time.Sleep(62 * time.Second)
		warnings(2)
		if n := fillJobs(t, c, 20); n != 7 {
			t.Errorf("%d more znodes are allowed, want 7", n)
		}
		time.Sleep(time.Second)
		warnings(3)

		if _, _, err := s.Local().Change(map[string]*string{"memory.dataLimit": new("2M")}, config.Origin{}); err != nil {
			t.Fatal(err)
		}
		if n := fillJobs(t, c, 20); n != 20 {
			t.Errorf("with a higher limit, %d znodes are allowed", n)
		}
		time.Sleep(time.Minute)
		s.Log.Await(t, "there is enough memory for data again")
	})
}

func TestPlannedMemoryOnlyWarns(t *testing.T) {
	for source, opt := range map[string]servertest.Options{ // each for 1 MiB of data
		"-Xmx":        {JVMFlags: "-Xmx8m"},
		"memory.high": {JVMFlags: "-Xmx1g", Hooks: server.Options{MemoryHigh: func() int64 { return 8 << 20 }}},
	} {
		t.Run(source, func(t *testing.T) { servertest.Bubble(t, func(t *testing.T) { onlyWarns(t, source, opt) }) })
	}
}

func onlyWarns(t *testing.T, source string, opt servertest.Options) {
	s := servertest.Start(t, opt)
	if n := fillJobs(t, servertest.Connect(t, s.Addr()), 300); n != 300 {
		t.Errorf("only %d znodes are allowed", n)
	}
	s.Log.Await(t, shortOfMemory+": the server is approaching the 8 MiB of "+source)
	_, _, err := s.Local().Change(map[string]*string{"memory.dataLimit": new("8M")}, config.Origin{})
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Minute)
	s.Log.Await(t, "there is enough memory for data again")
}

// TestLeakLeavesTheWatchesOfALearner: the leader has no watches itself. It stops the leak while the learner's fit.
func TestLeakLeavesTheWatchesOfALearner(t *testing.T) {
	for name, id := range map[string]func(leader int) int{
		"follower": func(leader int) int { return leader%3 + 1 },
		"observer": func(int) int { return 4 },
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) {
				var opt servertest.Options
				opt.Hooks.Memory = func() int64 { return 40 << 20 } // for a ceiling of 19 MiB
				opt.Settings = map[string]string{"memory.dataLimit": "19M"}
				e := servertest.NewEnsemble(t, "pppo", opt)
				e.Start()
				learner := e.Server(id(e.Leader()))
				steady := servertest.Connect(t, learner.Addr())
				for n := range 130 { // 14 MiB
					if _, _, _, err := steady.ExistsWatch(t.Context(), fmt.Sprintf("/%0100000d", n)); err != nil {
						t.Fatal(err)
					}
				}
				time.Sleep(time.Second)
				c := servertest.Connect(t, e.Addr(e.Leader()))
				leaked := fillJobs(t, c, 1000)
				time.Sleep(2 * time.Second)
				if shed := learner.Log.Lines("no room for its watches"); leaked < 300 || leaked > 500 || len(shed) > 0 {
					t.Errorf("after %d leaked znodes: %q", leaked, shed)
				}
				mustCreate(t, c, "/other")
				steady.Close()
				time.Sleep(10 * time.Second)
				if n := fillJobs(t, c, 200); n != 200 {
					t.Errorf("without the watches, %d more znodes are allowed", n)
				}
			})
		})
	}
}

// TestTreeAboveTheDataLimit: a member takes a tree above its limit from the log, from a snapshot and from the
// leader. The automatic limit then leaves a little room, which a leak cannot take.
func TestTreeAboveTheDataLimit(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		var memory atomic.Int64
		memory.Store(1 << 30)
		opt := servertest.Options{Settings: map[string]string{"snapCount": "100", "forceSnapshotSync": "true"}}
		opt.Hooks.Memory = memory.Load
		e := servertest.NewEnsemble(t, "ppp", opt)
		e.Start()
		e.Leader()
		e.Stop(3)
		c := servertest.Connect(t, e.Addr(e.Leader()))
		mustCreate(t, c, "/other")
		fillJobs(t, c, 120)
		c.Close()
		e.Stop(1)
		e.Stop(2)

		memory.Store(8 << 20) // the automatic limit is 1 MiB, and the ceiling 2 MiB
		e.Start()
		e.Leader()
		leaked := fillJobs(t, servertest.Connect(t, e.Addr()), 10)
		if leaked > 3 {
			t.Errorf("/jobs grows by %d znodes", leaked)
		}
		for _, s := range e.Servers {
			s.Log.Await(t, shortOfMemory)
			c := servertest.Connect(t, s.Addr())
			mustCreate(t, c, fmt.Sprint("/other/", s.ID))
			if n := fillJobs(t, c, 1); n != 0 {
				t.Errorf("/jobs grows through server %d", s.ID)
			}
			names, _, _, err := c.ChildrenWatch(t.Context(), "/jobs")
			if len(names) != 120+leaked || err != nil {
				t.Errorf("server %d has %d znodes: %v", s.ID, len(names), err)
			}
		}

		memory.Store(1 << 30)
		time.Sleep(2 * time.Second)
		if n := fillJobs(t, servertest.Connect(t, e.Addr()), 10); n != 10 {
			t.Errorf("in a larger container, %d znodes are allowed", n)
		}
		if log := e.Server(3).Log.String(); strings.Contains(log, "level=ERROR") {
			t.Error(log)
		}
	})
}

// TestEveryMemberNamesTheLeak: the leak is smaller than its neighbour, and a new leader gives it no more.
func TestEveryMemberNamesTheLeak(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", servertest.Options{Settings: map[string]string{"memory.dataLimit": "2M"}})
		e.Start()
		c := servertest.Connect(t, e.Addr(e.Leader()))
		mustCreate(t, c, "/kafka")
		for range 100 {
			_, err := c.Create(t.Context(), "/kafka/t-", make([]byte, 10_000), zk.OpenACL, zk.Sequential)
			if err != nil {
				t.Fatal(err)
			}
		}
		fillJobs(t, c, 200)
		time.Sleep(2 * time.Minute)
		for _, s := range e.Servers {
			warnings := s.Log.Lines(shortOfMemory)
			if last := warnings[len(warnings)-1]; !strings.Contains(last, `znodes="/jobs (`) {
				t.Errorf("server %d: %s", s.ID, last)
			}
		}
		s := e.Server(e.Leader())
		if len(s.Log.Lines(shortOfMemory, "lastRefused=/jobs/j-")) == 0 {
			t.Errorf("the leader does not name the refused path: %s", &s.Log)
		}
		e.Stop(e.Leader())
		c = servertest.Connect(t, e.Addr(e.Leader()))
		if n := fillJobs(t, c, 10); n != 0 {
			t.Errorf("the new leader allows %d more znodes", n)
		}
		mustCreate(t, c, "/kafka/controller")
	})
}
