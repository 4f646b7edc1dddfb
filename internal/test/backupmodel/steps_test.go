// SPDX-License-Identifier: Apache-2.0

package backupmodel

import (
	"slices"
	"time"

	"paddock/internal/test/servertest"
)

// A step is something that happens to a cluster.
type step struct {
	name    string
	weight  int
	applies func(*world, *cluster) bool
	do      func(*world, *cluster)
}

var steps = []step{
	{"write", 4, serves, (*world).write},
	{"wait", 4, serves, (*world).wait},
	{"snapshot", 2, serves, func(_ *world, c *cluster) { c.snapshot() }},
	{"purge", 3, serves, (*world).purge},
	{"restart", 2, serves, (*world).restart},
	{"election", 5, isEnsemble, (*world).elect},
	{"wiped member", 5, isEnsemble, (*world).wipeMember},
	{"backup", 10, serves, (*world).backUp},
	{"backup after a wait", 5, hasOwnBackup, (*world).backUpLater},
	{"killed backup", 7, serves, (*world).backUpAndDie},
	{"backup of a stopped server", 6, isLostStandalone, (*world).backUpStopped},
	{"move to a bucket", 1, hasDirectory, func(w *world, _ *cluster) { w.bucket = true }},
	{"online restore", 3, hasOwnBackup, func(w *world, c *cluster) { w.restore(c, c, w.online) }},
	{"offline restore", 3, hasOwnBackup, func(w *world, c *cluster) { w.restore(c, c, w.offline) }},
	{"restored copy", 4, isAlone, (*world).copyCluster},
	{"empty replacement", 2, isAlone, (*world).replace},
	{"loss of production", 3, hasCopy, (*world).lose},
	{"restore of production's data", 9, isSecond, (*world).refresh},
}

// A theme narrows the choice of steps, so that a short history reaches states that need many of one kind.
type theme struct {
	replicated bool
	only       []string // the names of its steps; nil allows all
}

var themes = []theme{
	{},
	{replicated: true},
	{only: []string{"backup", "killed backup", "purge", "online restore", "empty replacement", "restored copy",
		"restore of production's data"}},
	{only: []string{"backup", "backup after a wait", "killed backup", "offline restore", "move to a bucket"}},
	{only: []string{"backup", "backup after a wait", "restored copy", "loss of production",
		"backup of a stopped server"}},
}

func (t theme) allows(s step) bool { return t.only == nil || slices.Contains(t.only, s.name) }

func serves(_ *world, c *cluster) bool           { return !c.lost }
func isEnsemble(_ *world, c *cluster) bool       { return !c.lost && c.ensemble != nil }
func isLostStandalone(_ *world, c *cluster) bool { return c.lost && c.ensemble == nil }
func hasDirectory(w *world, c *cluster) bool     { return !w.bucket && w.lastSuccess(c) != nil }
func hasOwnBackup(w *world, c *cluster) bool     { return !c.lost && w.hasBackup(c) }
func isAlone(w *world, c *cluster) bool          { return w.second == nil && w.hasBackup(c) }
func hasCopy(w *world, c *cluster) bool          { return w.second != nil && c == w.production && !c.lost }
func isSecond(w *world, c *cluster) bool         { return c == w.second && w.hasBackup(w.production) }

func (w *world) chooseStep() (step, *cluster) {
	const heaviest = 10
	for {
		s, c := pick(w, steps), pick(w, w.clusters())
		if w.rand.IntN(heaviest) < s.weight && w.theme.allows(s) && s.applies(w, c) {
			return s, c
		}
	}
}

func (w *world) write(c *cluster) {
	c.write()
	w.recordTime()
}

func (w *world) wait(c *cluster) {
	w.idle()
	w.write(c)
}

// idle waits long enough for a new chain, and sometimes for the expiry of old ones.
// Ensembles are stopped meanwhile, since their heartbeats would take most of the test's CPU time.
func (w *world) idle() {
	var resting []*servertest.Server
	for _, c := range w.clusters() {
		if c.ensemble != nil {
			resting = append(resting, c.running()...)
			c.stop()
		}
	}
	w.pause(pick(w, []time.Duration{3 * time.Minute, shortKeep + time.Minute, longKeep + time.Minute}))
	for _, s := range resting {
		w.must(s.Start())
	}
	for _, c := range w.clusters() {
		if !c.lost {
			c.leader()
		}
	}
}

func (w *world) backUpLater(c *cluster) {
	w.wait(c)
	w.pause(tick)
	w.backUp(c)
}

func (w *world) backUpStopped(c *cluster) {
	w.idle()
	w.backUp(c)
}

// purge may first write so many snapshots that the logs no longer reach the last backup.
func (w *world) purge(c *cluster) {
	for range pick(w, []int{0, 2, 4}) {
		c.write()
		c.snapshot()
	}
	c.purge()
	w.recordTime()
}

func (w *world) restart(c *cluster) {
	c.stop()
	c.start()
}

// elect may leave the old leader stopped, so that it misses the next steps.
func (w *world) elect(c *cluster) {
	c.start()
	c.leader().Kill()
	c.leader()
	if w.oneIn(2) {
		c.start()
	}
}

func (w *world) wipeMember(c *cluster) {
	c.start()
	s := pick(w, c.servers)
	w.note("  server %d", s.ID)
	c.wipe(s)
	c.leader()
	c.start()
}

func (w *world) copyCluster(c *cluster) {
	w.second = w.newCluster("copy", c.ensemble != nil && w.oneIn(3))
	w.restore(w.second, c, w.offline)
}

func (w *world) replace(c *cluster) {
	w.lose(c)
	w.second = w.newCluster("replacement", c.ensemble != nil)
	w.second.start()
	w.second.record(nil)
}

func (w *world) lose(c *cluster) {
	c.stop()
	c.lost = true
}

func (w *world) refresh(c *cluster) {
	w.restore(c, w.production, pick(w, []restorer{w.online, w.offline}))
}
