// SPDX-License-Identifier: Apache-2.0

//go:build unix

package server_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/server"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
)

// This file tests the snapshot after a start.

const otherLogs = "dataLogDir is not the directory of the last start"

// A site is a standalone server that keeps its directories, data and log, over several runs.
type site struct {
	*servertest.Server
	c *cluster
}

func newSite(t *testing.T, logDir bool) *site {
	s := servertest.New(t, servertest.Options{
		OnDisk: true, Hooks: server.Options{FS: unflushed{vfs.OS}}, Settings: map[string]string{"preAllocSize": "0"},
	})
	home := t.TempDir()
	s.DataDir = filepath.Join(home, "data")
	if logDir {
		s.Settings["dataLogDir"] = filepath.Join(home, "log")
	}
	return &site{s, &cluster{t: t}}
}

// run starts the server, creates znodes and stops it. Without paths, it logs nothing.
func (s *site) run(paths ...string) {
	s.c.t.Helper()
	s.c.must(s.Launch()) // the writes race with the snapshot
	s.write(paths...)
	s.c.must(s.Stop())
}

func (s *site) write(paths ...string) {
	s.c.t.Helper()
	if len(paths) == 0 {
		return
	}
	client := servertest.Connect(s.c.t, s.Addr())
	defer client.Close()
	for _, path := range paths {
		s.c.create(client, path)
	}
}

func (s *site) sh(script string) { shell(s.c.t.(*testing.T), s.Server, script) }

func (s *site) want(children string) { wantAfterRestart(s.c.t.(*testing.T), s.Server, children) }

func (s *site) snapshots() (names []string) {
	paths, err := filepath.Glob(filepath.Join(s.DataDir, "version-2", "snapshot.*"))
	s.c.must(err)
	for _, path := range paths {
		names = append(names, filepath.Base(path))
	}
	return names
}

func (s *site) wantSnapshots(want string) {
	s.c.t.Helper()
	if got := strings.Join(s.snapshots(), " "); got != want {
		s.c.t.Errorf("got %s, want %s", got, want)
	}
}

func (s *site) wantWarnings(text string, want int) {
	s.c.t.Helper()
	if got := s.Log.Lines(text); len(got) != want {
		s.c.t.Errorf("the log has %q, want %d lines with %q", got, want, text)
	}
}

// longAgo is before the virtual clock begins.
const longAgo = "199901010000"

func TestCleanupJobsOnAStoppedServer(t *testing.T) {
	const age = "touch -t " + longAgo + " data/version-2/*"
	const deleteOld = "touch -t 199906010000 limit; find data/version-2 -name '[ls]*' ! -newer limit -delete"
	for name, tc := range map[string]struct {
		last      []string // of the last run
		job, want string
	}{
		"by count":                  {[]string{"/d"}, "cd data/version-2; rm log.1 log.4 log.7 snapshot.0", "a b c d zookeeper"},
		"by age":                    {[]string{"/d"}, deleteOld, "a b c d zookeeper"},
		"by age, after an idle run": {nil, deleteOld, "a b c zookeeper"},
		"all logs":                  {[]string{"/d"}, "rm data/version-2/log.*", "a b c zookeeper"},
	} {
		runInBubble(t, name, func(t *testing.T) {
			s := newSite(t, false)
			for _, path := range []string{"/a", "/b", "/c"} {
				s.run(path)
			}
			if tc.last == nil { // the second round finds no log that leads to the snapshot
				s.run()
				s.sh(age)
				s.run()
				s.sh(tc.job)
			}
			s.sh(age)
			s.run(tc.last...)
			s.sh(tc.job)
			s.want(tc.want)
		})
	}
}

// Each run logs three transactions, so the second start has the zxid 3.
func TestStartReplacesThePreviousSnapshot(t *testing.T) {
	for name, tc := range map[string]struct{ setting, script, want string }{
		"with complete logs":      {want: "snapshot.0 snapshot.9"},
		"a first log is missing":  {script: "rm data/version-2/log.1", want: "snapshot.0 snapshot.6 snapshot.9"},
		"a later log is missing":  {script: "rm data/version-2/log.4", want: "snapshot.0 snapshot.6 snapshot.9"},
		"no older snapshot":       {script: "rm data/version-2/snapshot.0", want: "snapshot.6 snapshot.9"},
		"an unusable older one":   {script: ": >data/version-2/snapshot.0", want: "snapshot.0 snapshot.6 snapshot.9"},
		"it is also the repair's": {script: "echo 0x6 >data/version-2/.paddock.repaired", want: "snapshot.0 snapshot.6 snapshot.9"},
		"snapCount was reached":   {setting: "snapCount", want: "snapshot.0 snapshot.6 snapshot.9"},
	} {
		runInBubble(t, name, func(t *testing.T) {
			s := newSite(t, false)
			s.Settings["autopurge.purgeInterval"] = "0"
			for _, path := range []string{"/a", "/b", "/c"} {
				s.run(path)
			}
			s.wantSnapshots("snapshot.0 snapshot.6")
			s.sh(tc.script)
			if tc.setting != "" {
				s.Settings[tc.setting] = "5"
				s.c.must(os.Remove(s.ConfigFile()))
			}
			s.run()
			s.wantSnapshots(tc.want)
		})
	}
}

// No run is long enough for a regular snapshot.
func TestFrequentRestartsAllowAPurge(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := newSite(t, false)
		s.Settings["snapCount"], s.Settings["autopurge.snapRetainCount"] = "10", "3"
		s.Settings["autopurge.purgeInterval"] = "1"
		for i := range 30 {
			s.run(fmt.Sprint("/", i))
		}
		s.sh("test ! -e data/version-2/log.1 && test $(ls data/version-2/log.* | wc -l) -lt 15")
	})
}

func TestStartKeepsTheTimeOfARestoredSnapshot(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := newSite(t, false)
		s.run("/a")
		s.run()
		s.sh("cd data/version-2; rm log.* snapshot.0 .paddock.started; touch -t " + longAgo + " snapshot.3")
		s.run()
		info, err := os.Stat(filepath.Join(s.DataDir, "version-2", "snapshot.3"))
		s.c.must(err)
		if info.ModTime().Year() != 1999 {
			t.Errorf("the only date of the tree was changed to %v", info.ModTime())
		}
	})
}

func TestFirstWriteRenewsAnOldRestoredSnapshot(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := newSite(t, false)
		s.run("/a")
		s.run()
		s.sh("cd data/version-2; rm log.* snapshot.0 .paddock.started; touch -t " + longAgo + " snapshot.3")
		s.c.must(s.Start())
		synctest.Wait()
		s.write("/b")
		synctest.Wait()
		s.c.must(s.Stop())
		s.sh("rm data/version-2/snapshot.3")
		s.want("a b zookeeper")
	})
}

// The scripts undo the steps of the last start that a kill would have prevented.
func TestKillLeavesNoSnapshotBehind(t *testing.T) {
	for name, script := range map[string]string{
		"before the snapshot": "mv snapshot.3 data/version-2; rm data/version-2/snapshot.6",
		"before the removal":  "mv snapshot.3 data/version-2",
	} {
		runInBubble(t, name, func(t *testing.T) {
			s := newSite(t, false)
			s.run("/a")
			s.run("/b")
			s.sh("cp data/version-2/snapshot.3 .")
			s.run()
			s.sh(script)
			s.run()
			s.wantSnapshots("snapshot.0 snapshot.6")
		})
	}
}

func TestStartWithoutRoomForASnapshot(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s, disk := newSite(t, false), &fullDisk{FS: unflushed{vfs.OS}}
		s.run("/a")
		s.run("/b")
		s.sh("touch -t " + longAgo + " data/version-2/*")
		disk.full.Store(true)
		s.Hooks.FS = disk
		s.run()
		s.wantSnapshots("snapshot.0 snapshot.3")
		s.sh("test data/version-2/snapshot.3 -nt data/version-2/snapshot.0")
	})
}

func TestStartSavesNoTreeInDoubt(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := withThreeLogs(t, "ppp", "")
		c.loseMiddleLog(1, 2, 3)
		c.Start()
		c.Leader()
		time.Sleep(time.Minute)
		for sid := 1; sid <= 3; sid++ {
			if got := c.snapshots(sid); len(got) != 1 {
				t.Errorf("server %d has saved its incomplete tree: %q", sid, got)
			}
		}
	})
}

func TestLateLogDiskHidesNoWrite(t *testing.T) {
	for name, tc := range map[string]struct {
		stale            string // makes the directory beneath the mount point
		beforeLate       string
		starts, warnings int
	}{
		"a stale copy":            {stale: "cp -a log stale", starts: 3, warnings: 3},
		"a copy without a marker": {stale: "cp -a log stale; rm stale/version-2/.paddock.*", starts: 3, warnings: 3},
		"an empty directory":      {stale: "mkdir -p stale/version-2", starts: 3, warnings: 3},
		"after a migration": {
			stale: "cp -a log stale", beforeLate: "rm */version-2/.paddock.started data/version-2/snapshot.3", starts: 1,
		},
	} {
		runInBubble(t, name, func(t *testing.T) {
			s := newSite(t, true)
			s.run("/first")
			s.sh(tc.stale)
			s.run("/acknowledged")
			testutil.SkipTime(t, 48*time.Hour)
			s.sh(tc.beforeLate)
			s.sh("mv log disk; mv stale log")
			for i := range tc.starts {
				s.run(fmt.Sprint("/astray", i), fmt.Sprint("/more", i))
				testutil.SkipTime(t, 10*time.Hour)
			}
			s.sh("mv log stale; mv disk log")
			s.want("acknowledged first zookeeper")
			s.wantWarnings(otherLogs, tc.warnings)
		})
	}
}

// The former log has the transaction of the newest snapshot.
func TestLogDiskIsMissingAfterASwitch(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := newSite(t, true)
		s.Settings["snapCount"] = "40"
		s.c.must(s.Start())
		s.write("/first")
		s.sh("mv log stale; mkdir -p log/version-2")
		s.Log.Await(t, "data files repaired")
		for i := range 14 {
			s.write(fmt.Sprint("/first/", i))
		}
		s.Log.Await(t, formerEnded)
		s.write("/acknowledged")
		s.c.must(s.Stop())
		s.sh("mv log disk; mv stale log")
		s.run("/astray", "/more")
		s.run("/later")
		s.sh("mv log stale; mv disk log")
		s.want("acknowledged first zookeeper")
		s.wantWarnings(otherLogs, 2)
	})
}

// withFuzzySnapshot returns a stopped server whose newest snapshot ends after the creation of /acknowledged, and
// lacks that znode. The directories before and during are copies of the logs, named for the time of that snapshot.
func withFuzzySnapshot(t *testing.T) *site {
	s := newSite(t, true)
	s.Settings["snapCount"] = "40"
	s.run("/first")
	s.run()
	s.sh("cp -a log before")
	disk := holdSnapshots(t, s.Server)
	s.c.must(s.Start())
	for i := 0; !disk.reached.Load(); i++ {
		s.write(fmt.Sprint("/first/", i))
		time.Sleep(10 * time.Millisecond)
	}
	s.write("/first/during")
	s.sh("cp -a log during")
	s.write("/acknowledged")
	disk.release()
	s.c.must(s.Stop())
	return s
}

func TestLateLogDiskAfterAFuzzySnapshot(t *testing.T) {
	for name, tc := range map[string]struct {
		late   string // makes the directory beneath the mount point
		starts int
	}{
		"logs that end before it":  {"mv before log", 2},
		"logs that end within it":  {"mv during log", 1}, // their marker is current, so a second start trusts them
		"an empty directory":       {"mkdir -p log/version-2", 2},
		"the first start, no mark": {"mv before log; rm */version-2/.paddock.started", 1},
	} {
		runInBubble(t, name, func(t *testing.T) {
			s := withFuzzySnapshot(t)
			s.sh("mv log disk; " + tc.late)
			for i := range tc.starts {
				s.run(fmt.Sprint("/astray", i))
			}
			s.wantWarnings("the log has lost", 1)
			s.sh("rm -r log; mv disk log")
			s.want("acknowledged first zookeeper")
			s.want("acknowledged first zookeeper")
			s.wantWarnings("while logs were missing", 1)
			s.wantWarnings("the tree differs", 0)
		})
	}
}

func TestLostLogDiskAfterAFuzzySnapshot(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := withFuzzySnapshot(t)
		s.sh("rm -r log; mv during log")
		s.run("/new")
		s.want("first new zookeeper")
		s.wantWarnings("while logs were missing", 0)
	})
}

func TestResetLeavesNoMarkerBehind(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := newSite(t, true)
		s.run("/a", "/b", "/c")
		s.run()
		s.sh("rm -r data/version-2/* log/*")
		s.run("/new")
		s.run()
		s.wantSnapshots("snapshot.0 snapshot.3")
		s.wantWarnings(otherLogs, 0)
	})
}

func TestOtherLogsCountAfterADayOfWrites(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := newSite(t, true)
		s.run("/a")
		s.run()
		s.sh("rm -r log/version-2; mkdir log/version-2")
		s.run("/b")
		testutil.SkipTime(t, 25*time.Hour)
		s.run("/c")
		s.wantSnapshots("snapshot.0 snapshot.3")
		s.run()
		s.run()
		s.wantSnapshots("snapshot.0 snapshot.3 snapshot.9")
		s.wantWarnings(otherLogs, 2)
	})
}

func TestOrdinaryChangesLeaveTheLogsTrusted(t *testing.T) {
	for name, change := range map[string]func(*site){
		"a move with a wildcard": func(s *site) { s.sh("mv log old; mkdir -p log/version-2; mv old/version-2/* log/version-2") },
		"a crash between the two markers": func(s *site) {
			s.sh("cp data/version-2/.paddock.started marker")
			s.run()
			s.sh("mv marker data/version-2/.paddock.started")
		},
		"a repair": func(s *site) {
			s.c.must(s.Start())
			synctest.Wait()
			s.sh("rm -r log/version-2")
			s.Log.Await(s.c.t, "data files repaired")
			s.c.must(s.Stop())
		},
	} {
		runInBubble(t, name, func(t *testing.T) {
			s := newSite(t, true)
			s.run("/a")
			s.run("/b")
			change(s)
			s.run("/c")
			s.run()
			s.sh("rm log/version-2/log.*")
			s.want("a b c zookeeper")
			s.wantWarnings(otherLogs, 0)
		})
	}
}

// heldSnapshots is a file system on which a snapshot waits before its first byte.
type heldSnapshots struct {
	vfs.FS
	held    chan struct{}
	release func()
	reached atomic.Bool // a snapshot has begun
}

func holdSnapshots(t *testing.T, s *servertest.Server) *heldSnapshots {
	h := &heldSnapshots{FS: s.Disk(), held: make(chan struct{})}
	h.release = sync.OnceFunc(func() { close(h.held) })
	t.Cleanup(h.release)
	s.Hooks.FS = h
	return h
}

func (h *heldSnapshots) OpenFile(name string, flag int, perm os.FileMode) (vfs.File, error) {
	if strings.HasPrefix(filepath.Base(name), "tmp-snapshot.") {
		h.reached.Store(true)
		<-h.held
	}
	return h.FS.OpenFile(name, flag, perm)
}

func TestStartSnapshotDelaysNoServiceAndNoElection(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := threeWithData(t, "")
		c.stopAll()
		var disks []*heldSnapshots
		for _, s := range c.Servers {
			disks = append(disks, holdSnapshots(t, s))
		}
		c.Start()
		leader := c.Leader()
		c.create(c.connect(leader), "/during")
		disks[leader-1].release()
		c.Kill(leader)
		c.create(c.connect(c.Leader()), "/after")

		for _, disk := range disks {
			disk.release()
		}
		c.stopAll()
		for sid := 1; sid <= 3; sid++ {
			for _, log := range c.logs(sid) {
				c.must(os.Remove(log))
			}
			c.recovers(sid, "/before")
			if c.holds(sid, "/during") {
				t.Errorf("the snapshot of server %d shows a later write", sid)
			}
			c.Stop(sid)
		}
	})
}

// An exact snapshot would keep each overwritten value in memory.
func TestStartSnapshotBesideLargeWrites(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := newSite(t, false)
		s.run("/a")
		disk := holdSnapshots(t, s.Server)
		s.c.must(s.Launch())
		client := servertest.Connect(t, s.Addr())
		for range 20 {
			_, err := client.Set(t.Context(), "/a", make([]byte, 1_000_000), -1)
			s.c.must(err)
		}
		disk.release()
		s.Log.Await(t, "snapshot written")
		s.wantSnapshots("snapshot.0 snapshot.18")
	})
}

// A member that joins late would save what a quorum has written to stale logs.
func TestFirstStartOfAMemberSavesNoWriteOfANewEpoch(t *testing.T) {
	for _, newEpoch := range []bool{false, true} {
		runInBubble(t, fmt.Sprint("newEpoch=", newEpoch), func(t *testing.T) {
			c := newClusterWithFiles(t, "ppp", "")
			c.Server(1).Settings["dataLogDir"] = t.TempDir()
			c.Start(3, 2)
			c.create(c.connect(c.Leader()), "/a")
			c.Start(1)
			c.create(c.connect(1), "/b")
			c.Stop(1)
			if newEpoch {
				c.stopAll()
				c.Start(3, 2)
			}
			c.create(c.connect(c.Leader()), "/c")
			c.must(os.Remove(c.file(1, ".paddock.started")))
			before := c.snapshots(1)
			c.Start(1)
			c.has(1, "/c")
			c.Stop(1)
			if wrote := !slices.Equal(c.snapshots(1), before); wrote == newEpoch {
				t.Errorf("the snapshots were %q, and are %q", before, c.snapshots(1))
			}
		})
	}
}
