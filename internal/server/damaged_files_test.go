// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/testutil"
)

// A fileKind selects one file of the damaged server: the match of pattern at index, which counts from the end if negative.
type fileKind struct {
	name, pattern string
	index         int
	membersOnly   bool
}

// The server has run four times, and has taken a snapshot during the second run.
var fileKinds = []fileKind{
	{"old snapshot", "DATA/version-2/snapshot.*", 0, false},
	{"newest snapshot", "DATA/version-2/snapshot.*", -1, false},
	{"old log", "LOGS/version-2/log.*", 0, false},
	{"first needed log", "LOGS/version-2/log.*", 1, false},
	{"middle log", "LOGS/version-2/log.*", 2, false},
	{"newest log", "LOGS/version-2/log.*", 3, false},
	{"lock", "LOGS/paddock.lock", 0, false},
	{"server note", "DATA/.paddock.server", 0, false},
	{"restore note", "DATA/version-2/.paddock.restores", 0, false},
	{"record of acl.subtrees", "DATA/version-2/.paddock.subtrees", 0, false},
	{"note of replaced data", "DATA/.paddock.kept/*/note.json", 0, false},
	{"acceptedEpoch", "DATA/version-2/acceptedEpoch", 0, true},
	{"currentEpoch", "DATA/version-2/currentEpoch", 0, true},
	{"lineage", "DATA/version-2/.paddock.lineage", 0, true},
	{"digest note", "DATA/version-2/.paddock.digest", 0, true},
	{"myid", "DATA/myid", 0, true},
	{"dynamic configuration", "CONFIG.dynamic.*", -1, true},
	{"managed members", "DATA/version-2/.paddock.members", 0, true},
}

// occasionalFiles are those that only a crash, a restore or a resync leaves in dataDir.
var occasionalFiles = map[string]string{
	".paddock.server":                                `{"dataDir":"/data","addr":":2181"}`,
	"version-2/.paddock.restores":                    "0x0 0x1\n",
	"version-2/.paddock.digest":                      `{"epoch":1,"zxid":1,"brought_along":true}`,
	".paddock.kept/20000101T000000.000Z.1/note.json": `{"time":"2000-01-01T00:00:00Z","zxid":1,"committed":true}`,
}

// The roles of the damaged server. A would-be leader has the highest ID, and at first only one peer.
const (
	standalone          = "standalone"
	follower            = "follower"
	leaderOfCurrentPeer = "would-be leader"
	leaderOfLaggingPeer = "would-be leader of a lagging peer"
)

type damageCase struct {
	role         string
	kind         fileKind
	damage       string
	separateLogs bool
}

// isListedLoss reports whether docs/recovery/operator-errors.md allows losing the writes of the last run.
func (d damageCase) isListedLoss() bool {
	return d.kind.name == "newest log" && d.damage != "corrupt" && (d.role == standalone || d.role == leaderOfLaggingPeer)
}

// Each case must end with correct data, a refusal that names the file, or a documented loss.
func TestDamagedFiles(t *testing.T) {
	var cases []damageCase
	for _, role := range []string{standalone, follower, leaderOfCurrentPeer, leaderOfLaggingPeer} {
		for _, kind := range fileKinds {
			if kind.membersOnly && role == standalone {
				continue
			}
			for _, damage := range []string{"delete", "empty", "halve", "corrupt"} {
				cases = append(cases, damageCase{role, kind, damage, false}, damageCase{role, kind, damage, true})
			}
		}
	}
	for i := 0; i < len(cases); i += testutil.Sample(19, 1) {
		d := cases[i]
		runInBubble(t, fmt.Sprintf("%s/%s/%s/dataLogDir=%t", d.role, d.kind.name, d.damage, d.separateLogs), d.run)
	}
}

func (d damageCase) run(t *testing.T) {
	c := d.prepare(t)
	victim := c.Servers[len(c.Servers)-1]
	names := d.apply(c)
	if d.role == follower {
		c.Start(1, 2)
		c.Leader()
	}
	if err := victim.Start(); err != nil {
		if !slices.ContainsFunc(names, func(name string) bool { return strings.Contains(err.Error(), string(filepath.Separator)+name) }) {
			t.Errorf("the refusal names none of %q: %v", names, err)
		}
	}

	want := []string{"/1", "/2", "/2-after-snapshot", "/3", "/4"}
	if d.isListedLoss() {
		want = want[:len(want)-1]
	}
	if d.role == leaderOfCurrentPeer || d.role == leaderOfLaggingPeer {
		c.Start(1)
		time.Sleep(15 * time.Second) // longer than syncLimit, for which a member waits for a better leader
		for _, s := range c.Servers {
			if s.Running() && s.Mode() != "" {
				c.has(s.ID, want...)
			}
		}
		c.Start(2)
	}
	for _, s := range c.Servers {
		if s.Running() {
			c.await(fmt.Sprintf("server %d to serve", s.ID), func() bool { return s.Mode() != "" })
			// The later servers must also see this write, or there is a split brain.
			path := fmt.Sprint("/from-", s.ID)
			c.create(c.connect(s.ID), path)
			want = append(want, path)
			c.has(s.ID, want...)
		}
	}
}

// prepare returns stopped servers, of which the last has every kind of file.
func (d damageCase) prepare(t *testing.T) *cluster {
	const settings = "forceSync=no\nautopurge.purgeInterval=0\n"
	var c *cluster
	switch {
	case d.role == standalone:
		c = newClusterOnDisk(t, "p", settings)
		c.Members = nil
	case d.kind.name == "managed members":
		c = newClusterOnDisk(t, "ppp", settings+"members.managed=true")
	default:
		c = newClusterOnDisk(t, "ppp", settings+"reconfigEnabled=true")
	}
	victim := c.Servers[len(c.Servers)-1]
	if d.separateLogs {
		victim.Settings["dataLogDir"] = t.TempDir()
	}
	for run := 1; run <= 4; run++ {
		if d.role == leaderOfLaggingPeer && run > 1 {
			c.Start(2, 3)
		} else {
			c.Start()
		}
		if d.role != standalone {
			c.Leader()
		}
		client := c.connect(victim.ID)
		c.create(client, fmt.Sprint("/", run))
		if run == 2 {
			c.must(victim.Local().Snapshot())
			c.create(client, "/2-after-snapshot")
		}
		client.Close()
		time.Sleep(100 * time.Millisecond)
		c.stopAll()
	}
	for name, text := range occasionalFiles {
		path := filepath.Join(victim.DataDir, name)
		c.must(os.MkdirAll(filepath.Dir(path), 0o755))
		c.must(os.WriteFile(path, []byte(text), 0o644))
	}
	return c
}

// apply damages the file, and returns the names by which a refusal may identify it.
func (d damageCase) apply(c *cluster) (names []string) {
	cfg := c.load(len(c.Servers))
	pattern := strings.NewReplacer("DATA", cfg.DataDir, "LOGS", cfg.DataLogDir, "CONFIG", cfg.ConfigFile).Replace(d.kind.pattern)
	paths, _ := filepath.Glob(pattern)
	if len(paths) == 0 {
		c.t.Fatal("no file matches", pattern)
	}
	i := (len(paths) + d.kind.index) % len(paths)
	data, err := os.ReadFile(paths[i])
	c.must(err)
	switch d.damage {
	case "empty":
		data = nil
	case "halve":
		data = data[:len(data)/2]
	case "corrupt":
		data = slices.Concat(data[:len(data)/2], []byte{0xff}, data[min(len(data)/2+1, len(data)):])
	}
	if d.damage == "delete" {
		c.must(os.Remove(paths[i]))
	} else {
		c.must(os.WriteFile(paths[i], data, 0o644))
	}
	names = append(names, filepath.Base(paths[i]))
	if strings.HasSuffix(d.kind.name, " log") && d.damage == "delete" && i+1 < len(paths) {
		names = append(names, filepath.Base(paths[i+1])) // the server knows only where the gap ends
	}
	return names
}
