// SPDX-License-Identifier: Apache-2.0

package diskmatrix

import (
	"os"
	"testing"
	"time"

	"paddock/internal/server"
	"paddock/internal/test/servertest"
)

// The intervals at which a server checks its files.
const (
	sampleInterval     = 50 * time.Millisecond
	productionInterval = 5 * time.Second
)

func TestMain(m *testing.M) { servertest.MainWith(m, server.Options{FileCheck: sampleInterval}) }

// An outcome is the state after the final restart. Larger is worse.
type outcome int

const (
	intact  outcome = iota // every server has every acknowledged write
	down                   // a server does not serve
	newLost                // writes from after the accident are missing
	oldLost                // writes from before it are missing
)

func (o outcome) String() string { return [...]string{"intact", "down", "new lost", "old lost"}[o] }

// An accident is a set of shell scripts. Each runs in the parent of a server's directories, data and log.
type accident struct {
	setup   string // an earlier, correct move to another disk
	boot    string // runs while the server is down; running then ends the accident
	prepare string // runs before the accident, while clients write
	running string // the accident itself
	revert  string // runs after the repair
	last    string // runs immediately before the final, clean stop
	stopped string // runs during the final restart

	moves string // the setting that is changed to the directory "new" after running

	logDir   bool // dataLogDir is separate
	restarts int  // additional ones before the accident; each adds a log
	together bool // no write is awaited between two members
	harmless bool // no repair is needed
	renamed  bool // the server must report that it leaves a renamed version-2 alone
	refuses  bool // the server does not start after boot
}

const (
	symlink   = "mv data first; ln -s first data"
	mount     = "mount --bind disk data"
	mountLog  = "mount --bind disk log"
	blankDisk = "mkdir disk; " + mount
	realDisk  = "copy data disk; rm -r data/version-2; " + mount
)

var accidents = map[string]accident{
	"newest log deleted":    {running: "rm $(ls -t data/version-2/log.* | head -1)"},
	"all logs deleted":      {running: "rm data/version-2/log.*"},
	"all snapshots deleted": {running: "rm data/version-2/snapshot.*"},
	"all files deleted":     {running: "rm -f data/version-2/*"},
	"version-2 deleted":     {running: "delete data/version-2"},
	"job keeps three logs":  {harmless: true, restarts: 3, running: "ls -t data/version-2/log.* | tail -n +4 | xargs rm"},
	"log directory emptied": {logDir: true, running: "delete log/version-2"},

	"symlink switched to a copy": {setup: symlink, running: "copy first second; ln -sfn second data"},
	"symlinks switched at once":  {setup: symlink, prepare: "copy first second", together: true, running: "ln -sfn second data"},
	"version-2 deleted at once":  {together: true, running: "delete data/version-2"},
	"copy mounted":               {running: "copy data disk; " + mount},
	"log copy mounted":           {logDir: true, running: "copy log disk; " + mountLog},
	"moved and linked":           {harmless: true, running: "mv data moved; sleep 0.2; ln -s moved data"},
	"moved to another disk":      {running: "mkdir disk; mount -t tmpfs tmpfs disk; copy data disk/data; delete data; ln -s disk/data data"},

	"blank disk mounted":               {running: blankDisk},
	"blank disk, soon unmounted":       {running: blankDisk, revert: "umount -l data"},
	"blank disk, unmounted at restart": {running: blankDisk, stopped: "umount -l data"},
	"real disk detached":               {setup: realDisk, running: "umount -l data", stopped: mount},

	"late disk":                    {setup: realDisk, boot: "umount -l data", running: mount},
	"late disk over old files":     {setup: "copy data disk; " + mount, boot: "umount -l data", running: mount},
	"late log disk":                {logDir: true, refuses: true, setup: "mv log disk; mkdir log; " + mountLog, boot: "umount -l log", running: mountLog},
	"late log disk over old files": {logDir: true, setup: "copy log disk; " + mountLog, boot: "umount -l log", running: mountLog},
}

const linkMoved = "ln -s ../moved data/version-2"

// planned has deliberate changes, which look like accidents to the server.
var planned = map[string]accident{
	"planned: version-2 renamed, zoo.cfg edited": {renamed: true, moves: "dataDir", running: "mkdir new; mv data/* new"},
	"planned: dataDir renamed, zoo.cfg edited":   {harmless: true, moves: "dataDir", running: "mv data new"},
	"planned: files renamed, zoo.cfg edited": {
		moves: "dataDir", running: "mkdir -p new/version-2; mv data/version-2/* new/version-2; cp data/myid new",
	},
	"planned: log directory renamed, zoo.cfg edited": {
		renamed: true, logDir: true, moves: "dataLogDir", running: "mkdir new; mv log/version-2 new",
	},
	"planned: version-2 renamed, linked later": {renamed: true, running: "mv data/version-2 moved", revert: linkMoved},
	"planned: version-2 renamed, linked at the restart": {
		renamed: true, running: "mv data/version-2 moved", stopped: linkMoved,
	},
	"planned: version-2 copied and linked": {
		running: "copy data/version-2 copy; mv data/version-2 old; ln -s ../copy data/version-2",
	},
	"planned: snapshots deleted, then stopped": {harmless: true, last: "rm data/version-2/snapshot.*"},
	"planned: old files deleted, then stopped": {
		harmless: true, restarts: 1, last: "cd data/version-2; rm snapshot.*; ls -t log.* | tail -n +2 | xargs rm",
	},
}

// The servers that an accident hits.
const (
	standalone = "standalone"
	allMembers = "all members"
	oneMember  = "one member" // of three
)

// The ways to restart after an accident.
const (
	restart = "restart"
	kill    = "kill"
	rolling = "rolling restart"
)

var endings = map[string][]string{
	standalone: {restart, kill},
	allMembers: {restart, kill, rolling},
	oneMember:  {kill},
}

type row struct{ accident, scope, ending string }

// accepted has the costs of docs/internals/decisions/0027-a-server-repairs-its-files.md. Every other row is intact.
var accepted = map[row]outcome{
	{"late log disk over old files", allMembers, restart}: oldLost,
	{"late log disk over old files", allMembers, kill}:    oldLost,
	{"late log disk over old files", allMembers, rolling}: oldLost,
}

func (r row) run(t *testing.T, command []string, interval time.Duration) {
	t.Run(r.accident+"/"+r.scope+"/"+r.ending, func(t *testing.T) {
		t.Parallel()
		got := newTrial(t, r, command, interval).play()
		t.Log("outcome:", got)
		if got > accepted[r] {
			t.Errorf("got %v, want %v", got, accepted[r])
		}
	})
}

func TestSample(t *testing.T) {
	for _, r := range []row{
		{"newest log deleted", standalone, kill},
		{"version-2 deleted at once", allMembers, kill},
		{"symlinks switched at once", allMembers, restart},
		{"log directory emptied", oneMember, kill},
		{"planned: log directory renamed, zoo.cfg edited", allMembers, kill},
		{"planned: files renamed, zoo.cfg edited", allMembers, kill},
	} {
		r.run(t, servertest.Self(), sampleInterval)
	}
}

func TestMatrix(t *testing.T) {
	binary := os.Getenv("PADDOCK_MATRIX")
	if binary == "" {
		t.Skip("needs PADDOCK_MATRIX and a mount namespace: run .ci/run check")
	}
	for name := range accidents {
		for scope := range endings {
			for _, ending := range endings[scope] {
				row{name, scope, ending}.run(t, []string{binary, "server"}, productionInterval)
			}
		}
	}
	for name, change := range planned {
		for _, scope := range []string{standalone, allMembers} {
			for _, ending := range endings[scope] {
				if change.last == "" || ending != kill {
					row{name, scope, ending}.run(t, []string{binary, "server"}, productionInterval)
				}
			}
		}
	}
}
