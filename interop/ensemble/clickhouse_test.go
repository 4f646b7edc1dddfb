// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest/process"
)

// A siteFault disturbs the ensemble under an application. Afterwards all servers are running.
type siteFault struct {
	name string
	do   func(*site)
}

var (
	restartFaults = []siteFault{
		{"leader killed", (*site).crashLeader},
		{"rolling restart", (*site).restartAll},
	}
	onlineFaults = []siteFault{
		{"handover", func(s *site) { s.runPaddock("handover", strings.Join(s.addrs(), ",")) }},
		{"leader frozen", func(s *site) { s.suspend(s.awaitLeader()) }},
		{"follower frozen", func(s *site) { s.suspend(s.is("follower")) }},
		{"leader isolated", (*site).isolateLeader},
	}
)

// outage is longer than the servers' syncLimit and ClickHouse's operation timeout, which are both 10 s.
const outage = 13 * time.Second

// TestClickHouseReplication inserts into replicated tables through a migration and faults, while the servers take
// snapshots, purge files and are backed up. Each replica must have every acknowledged row exactly once.
// ClickHouse opens a new session whenever it reconnects, so it cannot pass the checks of TestApplications.
//
// Each fault occurs once. CLICKHOUSE_FOR adds one fault a minute until that much time has passed.
func TestClickHouseReplication(t *testing.T) {
	if !slices.Contains(selectedApplications(t), clickhouse.name) || sutIsApache() {
		t.Skip("this needs ClickHouse and paddock")
	}
	duration, err := time.ParseDuration(cmp.Or(os.Getenv("CLICKHOUSE_FOR"), "0"))
	must(t, err)
	retention := max(30*time.Second, duration/10).Round(time.Second)
	app := clickhouse
	app.zooCfg = fmt.Sprintf("snapCount=500\nautopurge.history=%.0fs", retention.Seconds())
	app.words = "conf,hand,stat"

	s := newSite(t, app, "AAA")
	s.requestLedgers("events", "quorum")
	s.startAll()
	s.startApplication()
	firstLogs, err := filepath.Glob(filepath.Join(s.dir, "?", "data", "version-2", "log.100000001"))
	must(t, err)
	if len(firstLogs) == 0 {
		t.Fatal("no server has the first transaction log")
	}
	s.inject(siteFault{"migration", (*site).restartAll})
	checkBackups := s.scheduleBackups(retention)

	faults := slices.Concat(restartFaults, onlineFaults)
	for _, f := range faults {
		s.inject(f)
	}
	minutes := time.Tick(time.Minute)
	for n := 0; time.Since(s.begun) < duration; n++ {
		<-minutes
		if time.Since(s.begun) > duration/3 {
			faults = onlineFaults // a restart would hide a leak
		}
		s.inject(faults[n%len(faults)])
	}

	for _, log := range firstLogs {
		s.waitFor(log+" is purged", func() bool {
			_, err := os.Stat(log)
			return os.IsNotExist(err)
		})
	}
	checkBackups()
	s.noMismatch()
}

// inject applies a fault, checks the application's work, and prints each server's resource usage.
func (s *site) inject(f siteFault) {
	s.t.Helper()
	s.note("=== %s", f.name)
	f.do(s)
	s.await()
	s.work()
	s.checkWork()

	var memory, descriptors, disk []int
	for _, server := range s.servers {
		memory = append(memory, server.residentMiB())
		descriptors = append(descriptors, server.metric("open_file_descriptor_count"))
		disk = append(disk, server.diskMiB())
	}
	fmt.Printf("counted: %s %-15s at %4.0f s; units: %d done, none lost, %d failed; znodes %d, memory %v MiB, descriptors %v, disk %v MiB\n",
		s.app.name, f.name, time.Since(s.begun).Seconds(), len(s.units("acknowledged")), len(s.units("failed")),
		s.awaitLeader().metric("znode_count"), memory, descriptors, disk)
}

func (s *site) crashLeader() {
	leader := s.awaitLeader()
	leader.kill()
	s.work()
	leader.start(paddock)
}

func (s *site) suspend(server *server) {
	server.freeze()
	s.pass(outage)
	server.thaw()
}

func (s *site) isolateLeader() {
	s.isolate(s.awaitLeader())
	s.pass(outage)
	s.heal()
}

// scheduleBackups starts periodic backups of server 1. The returned function waits for one more backup, stops
// them, and verifies all that are retained.
func (s *site) scheduleBackups(retention time.Duration) (check func()) {
	source, target := s.at(1), filepath.Join(s.dir, "backups")
	cmd := exec.Command(paddock.command(s.t)[0], "backup", "--from", filepath.Join(source.dir, "zoo.cfg"), target,
		"--every", (retention / 10).String(), "--keep-for", retention.String())
	proc, err := process.StartLogged(cmd, filepath.Join(source.dir, "backup.out"))
	must(s.t, err)
	s.t.Cleanup(proc.Kill)
	count := func() int { return strings.Count(source.readFile("backup.out"), "backup=") }
	return func() {
		before := count()
		s.waitFor("another backup completes", func() bool { return count() > before })
		proc.Stop(s.t, os.Interrupt)
		s.runPaddock("backup", "verify", target)
	}
}

func (s *site) runPaddock(args ...string) {
	s.t.Helper()
	out, err := exec.Command(paddock.command(s.t)[0], args...).CombinedOutput()
	if err != nil {
		s.t.Errorf("paddock %v: %v\n%s", args, err, out)
	}
}

func (s *server) residentMiB() int {
	statm, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", s.proc.Pid()))
	must(s.c.t, err)
	var size, resident int
	_, err = fmt.Sscan(string(statm), &size, &resident)
	must(s.c.t, err)
	return resident * os.Getpagesize() >> 20
}

func (s *server) diskMiB() (n int) {
	// If a file is purged meanwhile, du fails but still prints the total.
	out, _ := exec.Command("du", "-sm", filepath.Dir(s.data())).Output()
	_, err := fmt.Sscan(string(out), &n)
	must(s.c.t, err)
	return n
}
