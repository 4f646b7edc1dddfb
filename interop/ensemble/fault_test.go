// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"
)

// A fault disturbs servers under load. Afterwards all of them are running and reachable.
type fault struct {
	name string
	do   func(c *cluster, cr *crew, s *server)
}

// givenUp is longer than servers wait for a silent peer.
const givenUp = (syncLimit + 2) * tick

var faults = []fault{
	{"kill", func(c *cluster, cr *crew, s *server) {
		s.kill()
		cr.more(20)
		s.start(s.kind)
	}},
	{"freeze", func(c *cluster, cr *crew, s *server) {
		s.freeze()
		c.pass(givenUp)
		cr.more(20) // the others go on
		s.thaw()
	}},
	{"blink", func(c *cluster, cr *crew, s *server) {
		s.freeze()
		c.pass(2 * tick)
		s.thaw()
	}},
	{"isolate", func(c *cluster, cr *crew, s *server) {
		c.isolate(s)
		c.pass(givenUp)
		cr.more(20)
		c.heal()
	}},
	{"deaf", func(c *cluster, cr *crew, s *server) { // it can send but not receive
		c.note("deaf %v", s)
		for _, id := range c.others(s) {
			c.lab.drop(id, s.id)
		}
		c.pass(givenUp)
		c.heal()
	}},
	{"split", func(c *cluster, cr *crew, s *server) { // it reaches only some servers
		all := c.others(s)
		c.note("split %v from %v", s, all[:len(all)/2])
		c.lab.cut([]int{s.id}, all[:len(all)/2])
		c.pass(givenUp)
		c.heal()
	}},
}

// pass sleeps for the duration of a fault.
func (c *cluster) pass(d time.Duration) {
	c.note("for %v", d)
	time.Sleep(d)
}

// cutting reports whether the fault needs network namespaces.
func (f fault) cutting() bool { return f.name == "isolate" || f.name == "deaf" || f.name == "split" }

// TestFaults applies each fault to the leader, a follower and an observer under load. The short run
// omits faults that only slow a learner down.
func TestFaults(t *testing.T) {
	for _, kinds := range []string{"APP+P", "PPP+P", "PAA+A"} {
		if testing.Short() && kinds != "APP+P" {
			continue
		}
		t.Run(kinds, func(t *testing.T) {
			c := newCluster(t, kinds, "")
			c.startAll()
			cr := newCrew(c, 2*len(c.servers))
			reg := newRegisters(c)
			cr.fresh.Store(c.strict())
			cr.start()
			for _, f := range faults {
				if f.cutting() && !c.lab.canCut() {
					t.Logf("%s: needs namespaces", f.name)
					continue
				}
				for _, role := range []string{"leader", "follower", "observer"} {
					if testing.Short() && role != "leader" && f.name != "kill" && f.name != "freeze" && f.name != "isolate" {
						continue
					}
					c.hit(cr, reg, f, c.is(role))
				}
			}
			cr.verify()
			reg.close()
			cr.close()
		})
	}
}

// strict reports whether a read after a sync sees all earlier acknowledged writes under any fault.
// That does not hold for Apache's server, whose replaced leader may still answer a sync.
func (c *cluster) strict() bool {
	for _, s := range c.servers {
		if s.kind == apache || sutIsApache() {
			return false
		}
	}
	return true
}

// sutIsApache reports whether the server under test is Apache's.
func sutIsApache() bool { return os.Getenv("SUT") == os.Getenv("REFERENCE") }

// is waits for a server in a role.
func (c *cluster) is(role string) (s *server) {
	c.t.Helper()
	c.until("a server is "+role, func() bool {
		for _, s = range c.servers {
			if s.mode() == role {
				return true
			}
		}
		return false
	})
	return s
}

// hit applies a fault to a server under load and waits for the ensemble to recover.
func (c *cluster) hit(cr *crew, reg *registers, f fault, s *server) {
	c.t.Helper()
	role := s.mode()
	cr.gap.lap()
	c.note("%s of %v, %s", f.name, s, role)
	reg.during(c.strict(), func() {
		f.do(c, cr, s)
		c.await()
		cr.more(50)
	})
	c.t.Logf("%s of the %s (%v): no write for %v", f.name, role, s.program(), cr.gap.lap().Round(time.Millisecond))
}

// TestLong applies random faults to random ensembles for ENSEMBLE_MINUTES. It verifies each ensemble
// after a few faults. Without that variable it applies three faults to three paddocks, the same each time.
func TestLong(t *testing.T) {
	minutes, err := strconv.ParseFloat(os.Getenv("ENSEMBLE_MINUTES"), 64)
	long := err == nil
	seed, err := strconv.ParseUint(os.Getenv("ENSEMBLE_SEED"), 10, 64)
	if err != nil && long {
		seed = rand.Uint64()
	}
	t.Logf("ENSEMBLE_SEED=%d", seed)
	rng := rand.New(rand.NewPCG(seed, 0))
	end := time.Now().Add(time.Duration(minutes * float64(time.Minute)))
	all := append([]string{"PPP", "PPPPP", "PPP+PP"}, append(mixtures, moreMixtures...)...)
	series, hits := 3, 6
	if !long {
		all, series, hits = all[:1], 1, 3
	}
	for round := 0; round == 0 || time.Now().Before(end); round++ {
		kinds := all[rng.IntN(len(all))]
		t.Run(fmt.Sprintf("%d-%s", round, kinds), func(t *testing.T) {
			c := newCluster(t, kinds, "")
			c.startAll()
			cr := newCrew(c, 2*len(c.servers))
			reg := newRegisters(c)
			cr.fresh.Store(c.strict())
			for range series {
				cr.start()
				for range hits {
					f := faults[rng.IntN(len(faults))]
					if f.cutting() && !c.lab.canCut() {
						continue
					}
					c.hit(cr, reg, f, c.servers[rng.IntN(len(c.servers))])
				}
				cr.verify()
			}
			reg.close()
			cr.close()
		})
		if t.Failed() {
			return
		}
	}
}
