// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"
)

// A drill is an accident, followed by the steps under one heading of runbookPage or rebuildPage.
type drill struct {
	heading  string
	scenario string
	app      application
	accident func(*operator)
}

var drills = []drill{
	{"Bring an application forward", "forward", kafkaInChroot, advanceKafka},
	{"Bring an application forward", "forward", clickhouse, advanceClickHouse},
	{"Bring an application forward", "forward", solrInChroot, advance},
	{"Bring an application forward", "forward", flink, advanceFlink},
	{"Patroni after a restore", "restore", patroni, advancePatroni},
	{"Kafka after a deletion", "deletion", kafkaInChroot, deleteAll("/kafka")},
	{"ClickHouse after a deletion", "deletion", clickhouse, deleteAll("/clickhouse")},
	{"Solr after a deletion", "deletion", solrInChroot, deleteSolr},
	{"HBase after a deletion", "deletion", hbase, deleteAll("/hbase")},
	{"HDFS after a deletion", "deletion", hdfs, deleteAll("/hadoop-ha")},
	{"Dubbo after a deletion", "deletion", dubbo, deleteAll("/dubbo")},
	{"Patroni after a deletion", "deletion", patroni, deleteAll("/service/shop")},
	{"Kafka after a restore", "restore", kafkaInChroot, advanceKafka},
	{"ClickHouse after a restore", "restore", clickhouse, advanceClickHouse},
	{"Solr after a restore", "restore", solrInChroot, advance},
}

// reactionTime is how long an application runs without its znodes before the operator acts.
const reactionTime = 15 * time.Second

// TestApplicationRecovery runs the manual's recovery steps on real applications. Afterwards, and again after a
// restart, the application must have all acknowledged work, replicate new work and accept administration.
func TestApplicationRecovery(t *testing.T) {
	names := selectedApplications(t)
	if sutIsApache() {
		t.Skip("the steps need paddock")
	}
	for _, d := range drills {
		if slices.Contains(names, d.app.name) {
			t.Run(d.scenario+"/"+d.app.name, d.run)
		}
	}
}

func TestEveryRunbookHasADrill(t *testing.T) {
	var headings, drilled []string
	for _, m := range regexp.MustCompile(`(?m)^### (.*)`).FindAllStringSubmatch(textOf(t, runbookPage), -1) {
		headings = append(headings, m[1])
	}
	for _, m := range regexp.MustCompile(`(?m)^##+ (.*)`).FindAllStringSubmatch(textOf(t, rebuildPage), -1) {
		headings = append(headings, m[1])
	}
	for _, d := range drills {
		drilled = append(drilled, d.heading)
	}
	drilled = slices.Compact(drilled)
	if !slices.Equal(headings, drilled) {
		t.Errorf("the pages have\n%q\nbut the drills follow\n%q", headings, drilled)
	}
}

func (d drill) run(t *testing.T) {
	app := d.app
	// Short sessions save time wherever a daemon exits without closing its own.
	app.zooCfg = "maxSessionTimeout=30000\nadmin.enableServer=true\nadmin.operatorsOnly=true"
	o := &operator{site: newSite(t, app, "PPP")}
	o.workload.command = cmp.Or(app.ledgers, o.workload.command)
	o.requestLedgers("orders")
	o.startAll()
	if app.chroot != "" {
		o.run(o.hostNamed("zk1"), "paddock cli create "+app.chroot)
	}
	o.startApplication()
	o.checkWork()

	o.note("=== accident")
	d.accident(o)
	o.note("=== recovery")
	commands := d.followRunbook(o)
	o.checkRecovered("recovered")

	o.note("=== restart")
	o.stopHosts(o.workload)
	o.stopHosts(o.hosts...)
	o.startApplication()
	o.checkRecovered("restarted")
	o.noMismatch()
	fmt.Printf("counted: %-8s %-10s %2d commands; units: %3d done, %d failed, %d lost as documented\n",
		d.scenario, app.name, commands, len(o.units("acknowledged")), len(o.units("failed")), len(o.forfeited))
}

// followRunbook runs the drill's section and, except after a deletion, the full restore that the page shows once
// for all applications. It returns the number of commands taken from the page.
func (d drill) followRunbook(o *operator) int {
	o.t.Helper()
	own, restore := o.runbookBlocks(d.heading), o.runbookBlocks("After a restore")
	switch d.scenario {
	case "forward": // the page describes stopping and starting only in prose
		o.systemctl("stop", o.workload)
		o.systemctl("stop", o.hosts...)
		commands := o.follow(slices.Concat(restore, own))
		o.systemctl("start", o.hosts...)
		o.systemctl("start", o.workload)
		return commands
	case "restore": // the first block stops the application
		return o.follow(slices.Concat(own[:1], restore, own[1:]))
	default:
		return o.follow(own)
	}
}

// checkRecovered checks old and new work. As administration, it creates, drops and recreates a ledger with the
// given name. An application without ledgers must fail over instead.
func (o *operator) checkRecovered(ledger string) {
	o.t.Helper()
	o.work()
	o.checkWork()
	if o.app.ledgers != "" {
		o.addLedger(ledger)
	} else {
		o.failOver()
	}
	o.checkWork()
}

func (o *operator) addLedger(name string) {
	o.t.Helper()
	o.requestLedgers(name)
	o.waitFor(name+" is created", func() bool { return slices.Contains(o.units("created"), name) })
	o.work()
}

// maxFailoverErrors allows for units that reach a daemon while it stops.
const maxFailoverErrors = 5

func (o *operator) failOver() {
	o.t.Helper()
	old, failed := o.active(), len(o.units("failed"))
	o.stopHosts(old)
	o.waitFor("another daemon replaces "+old.host, func() bool { return o.active() != old })
	o.work()
	// A client that no longer watches ZooKeeper finds the other daemon only after many failures.
	if n := len(o.units("failed")) - failed; n > maxFailoverErrors {
		o.t.Errorf("%d units failed during the failover", n)
	}
	o.startHosts(old)
}

var ephemeralOwner = regexp.MustCompile(`ephemeralOwner = (0x\w+)`)

// deleteAll returns the accident of deleting a subtree under the running application.
func deleteAll(path string) func(*operator) {
	return func(o *operator) {
		// The ephemeral znode reveals the session's ID, and the login is for the ACLs of HDFS. deleteall fails
		// if the application adds a znode meanwhile, but it still deletes all except that znode's ancestors.
		script := `create -e /culprit\nstat /culprit\ndeleteall ` + path + `\n`
		output := o.run(o.hostNamed("zk1"), "printf '"+script+"' | paddock cli -auth digest:hdfs:secret || true")
		m := ephemeralOwner.FindStringSubmatch(output)
		if m == nil {
			o.t.Fatalf("the shell printed no session ID:\n%s", output)
		}
		o.culprit = m[1]
		o.pass(reactionTime)
	}
}

// deleteSolr takes a backup first, and confirms the page's warning that Solr deletes its indexes.
func deleteSolr(o *operator) {
	saved := len(o.units("acknowledged"))
	o.checkWork() // this commits the documents, so that the backup has them
	o.run(o.hosts[0], "curl -fsS 'localhost:8983/solr/admin/collections?action=BACKUP&collection=orders&name=nightly&location=/mnt/backup'")
	o.work()
	countIndexes := func() int {
		indexes, err := filepath.Glob(siteDir + "/solr?/cores/orders_*/data")
		must(o.t, err)
		return len(indexes)
	}
	if n := countIndexes(); n != len(o.hosts) {
		o.t.Fatalf("Solr has %d indexes, want one on each node", n)
	}
	deleteAll("/solr")(o)
	o.waitFor("Solr deletes its indexes", func() bool { return countIndexes() == 0 })
	o.forfeited = o.units("acknowledged")[saved:]
}

// advance marks a restore point at which the first daemon leads, and moves on from it: it adds a ledger, stops that
// daemon, and writes with a new client. The restored znodes will name a leader that lacks acknowledged work.
func advance(o *operator) {
	o.systemctl("restart", o.hosts[1])
	o.markRestorePoint()
	o.leaveFirstBehind()
}

func (o *operator) markRestorePoint() {
	o.work()
	o.checkWork()
	o.values = append(o.values, "2026-01-31T12:00:00Z", time.Now().UTC().Format(time.RFC3339Nano))
}

func (o *operator) leaveFirstBehind() {
	o.addLedger("refunds")
	o.checkWork()
	o.stopHosts(o.hosts[0])
	o.systemctl("restart", o.workload)
	o.work()
}

// advanceKafka also enlarges, reassigns and recreates topics.
// With the consumer group's offsets, there are 74 partitions.
func advanceKafka(o *operator) {
	change := func(changes string) {
		o.workload.command = o.app.ledgers + " " + changes
		o.systemctl("restart", o.workload)
		o.workload.command = o.app.ledgers
	}
	o.addLedger("carts")
	change("move-to-1")
	o.markRestorePoint()
	change("enlarge move-to-2 recreate")
	o.addLedger("archive") // the rebuild forgets this topic's retention; see Topics.java
	o.leaveFirstBehind()
	o.stale = o.hosts[0] // otherwise luck could elect the right leaders
}

// advancePatroni switches over from the primary of the restore point while the client writes.
func advancePatroni(o *operator) {
	o.stopHosts(o.hosts[1])
	o.work()
	o.startHosts(o.hosts[1])
	o.markRestorePoint()
	o.run(o.hosts[0], "patronictl -c config.yml switchover --leader pg1 --candidate pg2 --force")
	o.leaveFirstBehind()
}

// advanceFlink lets the job complete more checkpoints, which deletes the one that the restored znodes name.
func advanceFlink(o *operator) {
	o.markRestorePoint()
	o.work()
}

// advanceClickHouse starts the former leader again, because the page lets that replica catch up.
func advanceClickHouse(o *operator) {
	advance(o)
	o.startHosts(o.hosts[0])
	o.work()
}
