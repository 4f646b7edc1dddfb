// SPDX-License-Identifier: Apache-2.0

package zktest_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/test/testutil"
	"paddock/zk"
	"paddock/zktest"
)

func TestLeaderIsReplaced(t *testing.T) { inBubble(t, replaceLeader) }

// On real time a stall could replace a leader before the test does.
func TestTimedLeaderIsReplaced(t *testing.T) {
	testutil.Timed(t)
	replaceLeader(t)
}

func replaceLeader(t *testing.T, opts ...zktest.Option) {
	e := zktest.Ensemble(t, 3, opts...)
	for _, row := range []struct {
		path        string
		fault, mend func(*zktest.Server)
	}{
		{"/kill", (*zktest.Server).Kill, (*zktest.Server).Restart},
		{"/partition", func(s *zktest.Server) { e.Partition(s) }, func(*zktest.Server) { e.Heal() }},
		{"/stop", (*zktest.Server).Stop, (*zktest.Server).Restart},
	} {
		old := e.Leader()
		row.fault(old)
		if e.Leader() == old || len(e.Followers()) != 1 {
			t.Fatalf("%s: server %d leads %d followers", row.path, e.Leader().ID(), len(e.Followers()))
		}
		if got := strings.Contains(old.Log(), `msg="transferred leadership"`); got != (row.path == "/stop") {
			t.Errorf("%s: handed over: %t", row.path, got)
		}
		create(t, e.Leader().Connect(), row.path, 0)
		row.mend(old)
		if len(e.Followers()) != 2 {
			t.Fatalf("%s: server %d has not rejoined", row.path, old.ID())
		}
		wantExists(t, old.Connect(), row.path, true)
	}
}

func TestPartitionHoldsWritesBack(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		e := zktest.Ensemble(t, 5, zktest.WithoutSockets())
		minority := e.Followers()[:2]
		behind := minority[0].Connect()
		e.Partition(minority...)
		create(t, e.Leader().Connect(), "/new", 0)
		synctest.Wait()
		wantExists(t, behind, "/new", false)
		e.Heal()
		synctest.Wait()
		wantExists(t, behind, "/new", true)
	})
}

func TestReconfigSurvivesRestarts(t *testing.T) {
	inBubble(t, func(t *testing.T, opts ...zktest.Option) {
		e := zktest.Ensemble(t, 3, append(opts, zktest.WithSetting("reconfigEnabled", "true"), zktest.WithSetting("skipACL", "yes"))...)
		leader, followers := e.Leader(), e.Followers()
		leaving := []string{fmt.Sprint(followers[0].ID()), fmt.Sprint(followers[1].ID())}
		_, _, err := leader.Connect().Reconfig(t.Context(), zk.Reconfiguration{Leaving: leaving, Version: -1})
		must(t, err)
		followers[0].Kill()
		followers[1].Kill()
		leader.Restart()
		create(t, e.Leader().Connect(), "/alone", 0)
	})
}

// No order of faults hangs a bubble or loses an acknowledged write.
func TestRandomFaults(t *testing.T) {
	t.Parallel()
	for seed := range uint64(5) {
		testutil.VirtualTime(t, func(t *testing.T) {
			t.Log("seed", seed)
			rng := rand.New(rand.NewPCG(seed, 0))
			e := zktest.Ensemble(t, 3, zktest.WithoutSockets(), zktest.WithSetting("snapCount", "10"))
			writes := map[string]<-chan error{}
			for i := range 15 {
				path, c := fmt.Sprint("/", i), e.Connect()
				writes[path] = createLater(t, c, path)
				mend := randomFault(rng, e, c)
				time.Sleep(time.Duration(rng.IntN(4)) * time.Second)
				mend()
				e.Leader()
			}
			c := e.Leader().Connect()
			for path, done := range writes {
				if <-done == nil {
					must(t, c.Sync(t.Context(), path))
					wantExists(t, c, path, true)
				}
			}
			randomFault(rng, e, c) // the end of the test must cope with it
		})
	}
}

func randomFault(rng *rand.Rand, e *zktest.Cluster, c *zk.Client) (mend func()) {
	s := e.Servers()[rng.IntN(3)]
	switch rng.IntN(9) {
	case 0:
		s.Kill()
	case 1:
		s.Stop()
	case 2:
		e.Expire(c.SessionID())
	case 3:
		e.Drop(c.SessionID())
	case 4:
		e.Advance(time.Hour)
	case 5:
		s.SlowDisk(700 * time.Millisecond)
	case 6:
		free := s.FillDisk()
		return func() { free(); s.Restart() }
	case 7:
		e.Partition(s)
		return e.Heal
	case 8:
		return e.Freeze(c.SessionID())
	}
	return s.Restart
}
