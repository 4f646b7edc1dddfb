// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"errors"
	"io/fs"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"paddock/internal/sys/vfs"
)

var logsToMove = map[string]string{"log.1": "first", "log.f": "second", "log.10": "third"}

func diskBeforeMove(t *testing.T) *vfs.Mem {
	mem := diskWith(t, "/d/version-2/snapshot.0 /l/version-2/.paddock.x")
	for name, text := range logsToMove {
		must(t, vfs.WriteFileAtomic(mem, "/l/version-2/"+name, []byte(text)))
	}
	return mem
}

func moveOn(fsys vfs.FS) LogMove { return LogMove{FS: fsys, From: "/l", DataDir: "/d"} }

// startAndMove does what the start of a container does.
func startAndMove(fsys vfs.FS) error {
	m := moveOn(fsys)
	if _, err := m.Resume(); err != nil || len(InspectPlace(fsys, "/d").Logs) > 0 {
		return err
	}
	if err := m.Copy(); err != nil {
		return err
	}
	return m.Commit()
}

func logsIn(t *testing.T, fsys vfs.FS, dir string) map[string]string {
	logs := map[string]string{}
	for _, name := range InspectPlace(fsys, dir).Logs {
		text, err := vfs.ReadFile(fsys, Files(dir)+"/"+name)
		must(t, err)
		logs[name] = string(text)
	}
	return logs
}

var errKilled = errors.New("killed")

// mortal fails every change after the first few, like a process that was killed.
type mortal struct {
	vfs.FS
	left *int
}

func (m mortal) step(do func() error) error {
	if *m.left--; *m.left < 0 {
		return errKilled
	}
	return do()
}

func (m mortal) Rename(from, to string) error {
	return m.step(func() error { return m.FS.Rename(from, to) })
}
func (m mortal) Remove(name string) error { return m.step(func() error { return m.FS.Remove(name) }) }
func (m mortal) SyncDir(dir string) error { return m.step(func() error { return m.FS.SyncDir(dir) }) }

func (m mortal) OpenFile(name string, flag int, perm fs.FileMode) (f vfs.File, err error) {
	err = m.step(func() error {
		f, err = m.FS.OpenFile(name, flag, perm)
		return err
	})
	return mortalFile{f, m}, err
}

type mortalFile struct {
	vfs.File
	disk mortal
}

func (f mortalFile) Sync() error { return f.disk.step(f.File.Sync) }

func (f mortalFile) WriteAt(p []byte, off int64) (n int, err error) {
	err = f.disk.step(func() error {
		n, err = f.File.WriteAt(p, off)
		return err
	})
	return n, err
}

// afterEachKill calls check with the disks that a start leaves if it is killed, or loses power, at any step.
func afterEachKill(t *testing.T, before func() *vfs.Mem, seeds uint64, check func(disk func() *vfs.Mem)) {
	for steps, killed := 0, true; killed; steps++ {
		kill := func() *vfs.Mem {
			mem := before()
			err := startAndMove(mortal{mem, new(steps)})
			if killed = errors.Is(err, errKilled); !killed {
				must(t, err)
			}
			return mem
		}
		check(kill)
		for seed := range seeds {
			check(func() *vfs.Mem { return kill().CrashClone(rand.New(rand.NewPCG(seed, 0))) })
		}
	}
}

func TestLogMoveSurvivesAKillAtAnyStep(t *testing.T) {
	completes := func(disk func() *vfs.Mem) {
		mem := disk()
		must(t, startAndMove(mem))
		if moveOn(mem).Interrupted() {
			t.Fatal("temporary files are left")
		}
		mem = mem.CrashClone(nil)
		if !maps.Equal(logsIn(t, mem, "/d"), logsToMove) || len(logsIn(t, mem, "/l")) > 0 {
			t.Fatalf("/d has %q, and /l has %q", InspectPlace(mem, "/d").Logs, InspectPlace(mem, "/l").Logs)
		}
	}
	afterEachKill(t, func() *vfs.Mem { return diskBeforeMove(t) }, 4, completes)
	t.Run("twice", func(t *testing.T) {
		afterEachKill(t, func() *vfs.Mem { return diskBeforeMove(t) }, 0, func(disk func() *vfs.Mem) {
			afterEachKill(t, disk, 0, completes)
		})
	})
}

// With only some of the logs, a server could start without noticing the loss.
func TestInterruptedLogMoveKeepsAllLogsOrNone(t *testing.T) {
	afterEachKill(t, func() *vfs.Mem { return diskBeforeMove(t) }, 4, func(disk func() *vfs.Mem) {
		mem := disk()
		placed := logsIn(t, mem, "/d")
		if len(placed) == 0 && !maps.Equal(logsIn(t, mem, "/l"), logsToMove) {
			t.Fatal("the previous image would start without some logs")
		}
		if len(placed) > 0 && placed["log.10"] == "" {
			t.Fatal("the newest log was not the first to arrive")
		}
		moved, err := LogMove{FS: mem, From: "/another-volume", DataDir: "/d"}.Resume()
		must(t, err)
		if logs := logsIn(t, mem, "/d"); (moved || len(logs) > 0) && !maps.Equal(logs, logsToMove) {
			t.Fatalf("without the old volume, /d has %q", InspectPlace(mem, "/d").Logs)
		}
	})
}

func TestLogMoveKeepsLaterWrites(t *testing.T) {
	const later = "third, and a write after a rollback"
	for name, tc := range map[string]struct{ placed, wantIn string }{
		"before the first rename": {"", "/d"},
		"after it":                {"log.10", "/l"},
	} {
		mem := diskBeforeMove(t)
		must(t, moveOn(mem).Copy())
		if tc.placed != "" {
			must(t, mem.Rename("/d/version-2/"+movePrefix+tc.placed, "/d/version-2/"+tc.placed))
		}
		must(t, vfs.WriteFileAtomic(mem, "/l/version-2/log.10", []byte(later)))
		must(t, startAndMove(mem))
		if got := logsIn(t, mem, tc.wantIn)["log.10"]; got != later {
			t.Errorf("%s: the log in %s has %q", name, tc.wantIn, got)
		}
	}
}

func TestLogMoveKeepsHoles(t *testing.T) {
	hole := strings.Repeat("\x00", 140<<10)
	text := "start" + hole + "end" + hole
	mem := diskWith(t, "/l/version-2/log.1="+text)
	must(t, startAndMove(mem))
	if got := logsIn(t, mem, "/d")["log.1"]; got != text {
		t.Errorf("the copy of %d bytes differs, and has %d", len(text), len(got))
	}
}

func TestLogMoveNeedsRoom(t *testing.T) {
	disk := vfs.NewFaulty(diskBeforeMove(t))
	disk.SetRoom(moveReserve)
	if err := moveOn(disk).Copy(); err == nil || moveOn(disk).Interrupted() {
		t.Errorf("the copy has begun without room: %v", err)
	}
}
