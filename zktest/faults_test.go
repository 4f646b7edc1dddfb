// SPDX-License-Identifier: Apache-2.0

package zktest_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
	"paddock/zk"
	"paddock/zktest"
)

// anywhere runs a test on a single server both ways, and on a follower in a bubble.
func anywhere(t *testing.T, test func(*testing.T, *zktest.Server)) {
	bothWays(t, func(t *testing.T, opts ...zktest.Option) { test(t, zktest.Start(t, opts...)) })
	t.Run("follower", func(t *testing.T) {
		inBubble(t, func(t *testing.T, opts ...zktest.Option) { test(t, zktest.Ensemble(t, 3, opts...).Followers()[0]) })
	})
}

func awaitExpiry(t *testing.T, c *zk.Client) {
	t.Helper()
	servertest.Await(t, "the client to expire", func() bool { return c.State() == zk.Expired })
}

func TestExpire(t *testing.T) {
	anywhere(t, func(t *testing.T, s *zktest.Server) {
		c, other := s.Connect(), s.Connect()
		create(t, c, "/mine", zk.Ephemeral)
		id := c.SessionID()
		if !s.Expire(id) {
			t.Error("the session was not alive")
		}
		wantExists(t, other, "/mine", false)
		awaitExpiry(t, c)
		if s.Expire(id) {
			t.Error("the session expired twice")
		}
	})
}

func TestExpireLocalSession(t *testing.T) {
	inBubble(t, func(t *testing.T, opts ...zktest.Option) {
		e := zktest.Ensemble(t, 3, append(opts, zktest.WithSetting("localSessionsEnabled", "true"))...)
		c := e.Followers()[0].Connect()
		e.Expire(c.SessionID())
		awaitExpiry(t, c)
	})
}

func TestDrop(t *testing.T) {
	anywhere(t, func(t *testing.T, s *zktest.Server) {
		c, other := s.Connect(), s.Connect()
		create(t, c, "/mine", zk.Ephemeral)
		events := c.SessionEvents()
		s.Drop(c.SessionID())
		wantExists(t, other, "/mine", true)
		for _, want := range []zk.State{zk.Connected, zk.Disconnected, zk.Connected} {
			if got := <-events; got.State != want {
				t.Fatalf("got %+v, want %v", got, want)
			}
		}
		wantExists(t, c, "/mine", true)
		c.Close()
		for range events {
		}
	})
}

func TestFreeze(t *testing.T) {
	anywhere(t, func(t *testing.T, s *zktest.Server) {
		c, other := s.Connect(), s.Connect()
		_, _, event, err := c.ExistsWatch(t.Context(), "/down")
		must(t, err)
		thaw := s.Freeze(c.SessionID())
		done := createLater(t, c, "/up")
		create(t, other, "/down", 0)
		select {
		case <-event:
			t.Fatal("an event has passed")
		case <-time.After(20 * time.Millisecond):
		}
		wantExists(t, other, "/up", false)
		thaw()
		must(t, <-done)
		if got := <-event; got.Path != "/down" {
			t.Errorf("got %+v", got)
		}
	})
}

func TestAdvanceExpiresSilentSessions(t *testing.T) {
	anywhere(t, func(t *testing.T, s *zktest.Server) {
		minute := zk.WithSessionTimeout(time.Minute)
		active, frozen, gone := s.Connect(minute), s.Connect(minute), s.Connect(minute)
		create(t, active, "/active", zk.Ephemeral)
		create(t, frozen, "/frozen", zk.Ephemeral)
		create(t, gone, "/gone", zk.Ephemeral)
		thaw := s.Freeze(frozen.SessionID())
		s.Advance(10 * time.Second)
		wantExists(t, active, "/frozen", true)
		s.Advance(61 * time.Second)
		wantExists(t, active, "/frozen", false)
		thaw()
		awaitExpiry(t, frozen)

		gone.Detach()
		servertest.Await(t, "steps below a tick to add up", func() bool {
			for range 100 {
				s.Advance(100 * time.Millisecond)
			}
			_, exists, err := active.Exists(t.Context(), "/gone")
			must(t, err)
			return !exists
		})
		wantExists(t, active, "/active", true)
	})
}

func TestAdvanceRemovesZnodes(t *testing.T) {
	anywhere(t, func(t *testing.T, s *zktest.Server) {
		s.Advance(time.Second) // before the first transaction
		c := s.Connect()
		_, _, err := c.CreateContainer(t.Context(), "/box", nil, zk.OpenACL)
		must(t, err)
		_, _, err = c.CreateTTL(t.Context(), "/box/ttl", nil, zk.OpenACL, 0, time.Hour)
		must(t, err)
		s.Advance(58 * time.Minute)
		wantExists(t, c, "/box/ttl", true)
		s.Advance(3 * time.Minute)
		wantExists(t, c, "/box", false)
	})
}

func TestAdvanceSetsTheTime(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		s := zktest.Start(t, zktest.WithoutSockets())
		s.Advance(3 * time.Hour)
		s.Advance(-time.Hour)
		s.Restart()
		stat, err := s.Connect().Set(t.Context(), "/", nil, -1)
		if want := time.Now().Add(2 * time.Hour).UnixMilli(); err != nil || stat.Mtime != want {
			t.Errorf("mtime is %d, %v; want %d", stat.Mtime, err, want)
		}
	})
}

func TestFillDisk(t *testing.T) {
	bothWays(t, func(t *testing.T, opts ...zktest.Option) {
		for _, s := range []*zktest.Server{zktest.Start(t, opts...), zktest.Start(t, append(opts, zktest.WithTempDir())...)} {
			c := s.Connect()
			create(t, c, "/before", 0)
			free := s.FillDisk()
			if err := <-createLater(t, c, "/full"); !errors.Is(err, zk.ErrConnectionLoss) {
				t.Fatalf("a write to a full disk: %v", err)
			}
			servertest.Await(t, "the server to stop", func() bool { return s.Mode() == "" })
			if !strings.Contains(s.Log(), "no space left") {
				t.Error("the log does not name the cause")
			}
			free()
			s.Restart()
			c = s.Connect()
			wantExists(t, c, "/before", true)
			create(t, c, "/full", 0)
		}
	})
}

func TestStopWithFullDisk(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		s := zktest.Start(t, zktest.WithoutSockets())
		c := s.Connect()
		s.SlowDisk(time.Hour)
		createLater(t, c, "/flushing")
		synctest.Wait()
		queued := createLater(t, c, "/queued")
		synctest.Wait()
		s.FillDisk()
		s.Stop()
		if err := <-queued; !errors.Is(err, zk.ErrConnectionLoss) || !strings.Contains(s.Log(), "no space left") {
			t.Errorf("the queued write has not met the full disk: %v", err)
		}
	})
}

func TestSlowDisk(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		s := zktest.Start(t, zktest.WithoutSockets())
		c, began := s.Connect(), time.Now()
		s.SlowDisk(time.Second)
		create(t, c, "/slow", 0)
		stall := func(path string) <-chan error {
			s.SlowDisk(time.Hour)
			defer synctest.Wait()
			return createLater(t, c, path)
		}
		done := stall("/stalled")
		s.SlowDisk(0)
		must(t, <-done)
		if took := time.Since(began); took != time.Second {
			t.Errorf("the writes took %v", took)
		}
		done = stall("/killed")
		s.Restart()
		if err := <-done; !errors.Is(err, zk.ErrConnectionLoss) || time.Since(began) > time.Minute {
			t.Errorf("a write during a kill: %v after %v", err, time.Since(began))
		}
	})
}

func TestAdvanceWaitsForAnElection(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		e := zktest.Ensemble(t, 3, zktest.WithoutSockets())
		for name, disturb := range map[string]func(){
			"follower": func() { e.Followers()[0].Restart() },
			"leader":   func() { e.Leader().Restart() },
		} {
			c := e.Connect()
			c.Detach()
			disturb()
			if e.Advance(time.Hour); e.Expire(c.SessionID()) {
				t.Errorf("after a restart of a %s, a session survives an hour of silence", name)
			}
		}
		e.Server(1).Kill()
		e.Server(2).Kill()
		e.Advance(time.Hour) // fails if it waits for a leader
	})
}

func TestStopDoesNotWaitForASlowDisk(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		s := zktest.Start(t, zktest.WithoutSockets())
		c, began, answer := s.Connect(), time.Now(), make(chan error)
		s.SlowDisk(time.Hour)
		go func() {
			_, err := c.Set(t.Context(), "/", nil, -1)
			answer <- err
		}()
		synctest.Wait()
		s.Stop()
		if err := <-answer; err != nil || time.Since(began) > time.Second {
			t.Errorf("%v after %v", err, time.Since(began))
		}
	})
}
