// SPDX-License-Identifier: Apache-2.0

package patroni

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

const (
	leaderKey = "/service/shop/leader" // an ephemeral znode, which holds the name of the primary
	syncKey   = "/service/shop/sync"   // names the replica that may be promoted

	inRecovery = "SELECT pg_is_in_recovery()"
	startTime  = "SELECT pg_postmaster_start_time()"
	allRows    = "SELECT string_agg(step, ', ' ORDER BY id) FROM steps"
)

// TestFailovers takes two PostgreSQL servers through a change of the ensemble's leader, a lost
// quorum and the crash of the primary. There are never two primaries, and no row is lost.
func TestFailovers(t *testing.T) {
	if os.Getenv("PATRONI") == "" {
		t.Skip("this is run by interop/run patroni")
	}
	e := servertest.NewEnsemble(t, "ppp", servertest.Options{Command: strings.Fields(os.Getenv("SUT"))})
	e.Start()
	e.Leader()
	c := &cluster{t: t, ensemble: e}
	c.members = []*member{startMember(t, "pg1", e.Addr()), startMember(t, "pg2", e.Addr())}

	primary := c.awaitReplication()
	c.query(primary, "CREATE TABLE steps (id serial, step text)")
	c.insert(primary, "start")

	// Patroni keeps its session, so PostgreSQL notices nothing.
	_, session := c.read(leaderKey)
	started := c.query(primary, startTime)
	leader := e.Leader()
	e.Kill(leader)
	e.Leader()
	c.insert(primary, "new leader")
	c.awaitReport(primary)
	if _, now := c.read(leaderKey); now != session {
		t.Errorf("the leader key has moved from the session %#x to %#x", session, now)
	}
	if now := c.query(primary, startTime); now != started {
		t.Errorf("the primary was started at %s, and again at %s", started, now)
	}

	// A primary that cannot confirm its key must stop taking writes.
	e.Kill(e.Leader())
	c.await("no primary without a quorum", func() bool {
		return c.members[0].answers(inRecovery, "t") && c.members[1].answers(inRecovery, "t")
	})
	e.Start(leader)
	e.Leader()
	primary = c.awaitReplication()
	c.insert(primary, "quorum is back")

	// The replica is promoted when the primary's session expires.
	primary.crash()
	successor := c.replicaOf(primary)
	c.await("the promotion of "+successor.name, func() bool { return c.primary() == successor })
	c.insert(successor, "new primary")

	const want = "start, new leader, quorum is back, new primary"
	if got := c.query(successor, allRows); got != want {
		t.Errorf("the rows are %q, want %q", got, want)
	}
}

// A cluster is two members and their ensemble.
type cluster struct {
	t        *testing.T
	ensemble *servertest.Ensemble
	members  []*member
}

// await is servertest.Await for Patroni's pace: one step can take a session timeout and a start of PostgreSQL.
func (c *cluster) await(what string, ok func() bool) {
	c.t.Helper()
	const patience = 3 * time.Minute
	deadline := time.Now().Add(patience)
	for !ok() {
		if time.Now().After(deadline) {
			c.t.Fatalf("waited %v for: %s", patience, what)
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// primary returns the member that takes writes, or nil. It ends the test if both do.
func (c *cluster) primary() *member {
	var primary *member
	for _, m := range c.members {
		if !m.answers(inRecovery, "f") {
			continue
		}
		if primary != nil {
			c.t.Fatal("both members are primaries")
		}
		primary = m
	}
	return primary
}

func (c *cluster) replicaOf(primary *member) *member {
	if primary == c.members[0] {
		return c.members[1]
	}
	return c.members[0]
}

// awaitReplication waits for a primary whose replica may be promoted, and returns the primary.
func (c *cluster) awaitReplication() (primary *member) {
	c.t.Helper()
	c.await("a primary with a synchronous replica", func() bool {
		primary = c.primary()
		if primary == nil || !primary.answers("SELECT sync_state FROM pg_stat_replication", "sync") {
			return false
		}
		state, _ := c.read(syncKey)
		return strings.Contains(state, `"sync_standby":"`+c.replicaOf(primary).name+`"`)
	})
	return primary
}

// awaitReport waits until the primary's Patroni has written its position in the log to the
// ensemble, which shows that Patroni is connected again.
func (c *cluster) awaitReport(primary *member) {
	c.t.Helper()
	key := "/service/shop/members/" + primary.name
	before, _ := c.read(key)
	c.query(primary, "SELECT pg_switch_wal()")
	c.await("a report of "+primary.name, func() bool {
		now, _ := c.read(key)
		return now != before
	})
}

// read returns the value and the owning session of a znode, or nothing if the znode is missing.
func (c *cluster) read(path string) (value string, session int64) {
	c.t.Helper()
	client := servertest.Connect(c.t, c.ensemble.Addr(c.ensemble.Leader()))
	defer client.Close()
	data, stat, err := client.Get(c.t.Context(), path)
	if errors.Is(err, zk.ErrNoNode) {
		return "", 0
	}
	must(c.t, err)
	return string(data), stat.EphemeralOwner
}

func (c *cluster) query(m *member, sql string) string {
	c.t.Helper()
	rows, err := m.query(sql)
	must(c.t, err)
	return rows
}

func (c *cluster) insert(primary *member, step string) {
	c.t.Helper()
	c.query(primary, "INSERT INTO steps (step) VALUES ('"+step+"')")
}
