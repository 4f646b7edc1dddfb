// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"testing"
	"time"

	"paddock/internal/test/servertest"
)

const mustChoose = "so an operator must choose which data to keep"

// outage describes the loss of servers 1 and 2, after which server 3 continues alone.
type outage struct {
	extra                     string
	recovers                  bool // with paddock server recover, not only an edited list
	staleClock, survivorClock time.Duration
}

// play leaves /stale on servers 1 and 2, which are down, and /outage on server 3, which is serving.
func (o outage) play(t *testing.T) *cluster {
	c := newClusterWithFiles(t, "ppp", "standaloneEnabled=false\n"+o.extra)
	for i, offset := range []time.Duration{o.staleClock, o.staleClock, o.survivorClock} {
		c.Servers[i].Hooks.ClockOffset = func() time.Duration { return offset }
	}
	c.Start()
	c.create(c.connect(c.Leader()), "/before")
	c.agree()
	c.Stop(3)
	c.create(c.connect(1), "/stale")
	c.agree()
	c.kill(1, 2)
	c.list(3, 3)
	if o.recovers {
		c.recoverSays(3, "1,2", "Add the wiped servers one at a time")
	}
	c.Start(3)
	c.create(c.connect(c.Leader()), "/outage")
	return c
}

func (c *cluster) waitsForOperator(sids ...int) {
	c.t.Helper()
	c.servesNobody(sids[0])
	for _, sid := range sids {
		c.staysOut(sid, mustChoose)
	}
}

// keepSurvivor follows the steps that keep the data of server 3.
func (c *cluster) keepSurvivor() {
	c.kill(1, 2)
	for _, sid := range []int{1, 2} {
		c.wipe(sid)
		c.Start(sid)
		c.has(sid, "/before", "/outage")
	}
}

// keepStale follows the steps that keep the data of servers 1 and 2.
func (c *cluster) keepStale() {
	c.kill(3, 1, 2)
	c.wipe(3)
	c.Start(1, 2, 3)
	c.has(3, "/before", "/stale")
}

func TestFailbackWaitsForAnOperator(t *testing.T) {
	const day = 24 * time.Hour
	for name, o := range map[string]outage{
		"edited list":           {},
		"recovery":              {recovers: true},
		"read-only mode":        {recovers: true, extra: "readonlymode.enabled=true"},
		"survivor's clock fast": {survivorClock: day},
		"stale clocks slow":     {staleClock: -day},
	} {
		for side, keep := range map[string]func(*cluster){"survivor": (*cluster).keepSurvivor, "stale": (*cluster).keepStale} {
			runInBubble(t, name+"/keep "+side, func(t *testing.T) {
				c := o.play(t)
				c.must(c.editList(3, 1, 2, 3))
				c.Start(1, 2)
				c.waitsForOperator(1, 2, 3)
				keep(c)
				c.oneLineage()
			})
		}
	}
}

func TestFailbackStatusShowsBothSides(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		// Every transaction is followed by a snapshot, and the times must not depend on a replay.
		c := outage{staleClock: time.Hour, survivorClock: 2 * time.Hour, extra: "snapCount=2"}.play(t)
		c.must(c.editList(3, 1, 2, 3))
		c.Start(1, 2)
		c.waitsForOperator(1, 3)
		for _, sid := range []int{1, 3} {
			c.gives(sid, "server 3 last wrote at 2000-01-01T02:00:", "server 1 last wrote at 2000-01-01T01:00:",
				"back up both", "To keep the data of server 3, stop server 1", "To keep the data of server 1, stop server 3")
		}
	})
}

func TestFailbackWaitOutlastsTheSurvivor(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := outage{}.play(t)
		c.Start(1, 2)
		c.waitsForOperator(1, 2)
		c.create(c.connect(3), "/still-serving")
		c.Kill(3)
		c.waitsForOperator(1, 2)

		c.wipe(3)
		c.must(c.editList(3, 1, 2, 3))
		c.has(3, "/stale")
	})
}

func TestFailbackWithALateSurvivor(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := outage{recovers: true}.play(t)
		c.Stop(3)
		c.Start(1, 2)
		time.Sleep(time.Second / 2) // they have elected a leader, which is still in discovery
		c.must(c.editList(3, 1, 2, 3))
		c.waitsForOperator(1, 2, 3)
	})
}

func TestFailbackDoesNotStopAServingQuorum(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := outage{}.play(t)
		c.Stop(3)
		c.Start(1, 2)
		c.Leader()
		c.must(c.editList(3, 1, 2, 3))
		c.servesNobody(3)
		c.has(1, "/stale")
		c.keepSurvivor()
	})
}

// A stray voter is serving alone. A follower that restarts must still rejoin its own leader.
func TestFollowerRejoinsBesideASurvivor(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := twoSites(t, "ppppp", "standaloneEnabled=false")
		c.Stop(5)
		c.create(c.connect(1), "/missed")
		c.kill(1, 2, 3, 4)
		c.must(c.editList(5, 5))
		c.create(c.connect(c.Leader()), "/alone")
		c.Stop(5)
		c.Start(1, 2, 3, 4)
		follower := c.Leader()%4 + 1
		c.Start(5)
		c.has(5, "/alone")
		c.Stop(follower)
		c.Start(follower)
		c.has(follower, "/missed")
	})
}

// Wrong clocks make the stale side look newer. They may change who waits, but no data is discarded.
func TestFailbackWithMisleadingClocks(t *testing.T) {
	const day = 24 * time.Hour
	for name, o := range map[string]outage{"survivor slow": {survivorClock: -day}, "stale fast": {staleClock: day}} {
		for _, seenServing := range []bool{true, false} {
			runInBubble(t, fmt.Sprintf("%s/survivor seen serving: %v", name, seenServing), func(t *testing.T) {
				c := o.play(t)
				if seenServing {
					c.Start(1, 2)
					c.waitsForOperator(1, 2)
					c.must(c.editList(3, 1, 2, 3))
					c.waitsForOperator(1, 2)
				} else { // a limit that docs/recovery/operator-errors.md lists
					c.must(c.editList(3, 1, 2, 3))
					c.Start(1, 2)
					c.has(1, "/stale")
					c.staysOut(3, "first back up both")
				}
				c.keepSurvivor()
			})
		}
	}
}
