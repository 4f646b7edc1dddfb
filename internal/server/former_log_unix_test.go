// SPDX-License-Identifier: Apache-2.0

//go:build unix

package server_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
)

// This file tests the second copy of the writes that follow a repair.

const (
	moveFiles   = "mkdir -p old/version-2; mv data/version-2/* old/version-2"
	useOldFiles = "rm -r data; mv old data"
	formerEnded = "gets no more writes"
)

// firstLogDisk watches log.1, which becomes the former log.
type firstLogDisk struct {
	vfs.FS
	open, unsynced atomic.Bool
	full           atomic.Bool
	hang           atomic.Int64 // of each sync, as a time.Duration
}

func (d *firstLogDisk) OpenFile(name string, flag int, perm os.FileMode) (vfs.File, error) {
	h, err := d.FS.OpenFile(name, flag, perm)
	if err != nil || flag&os.O_CREATE == 0 || filepath.Base(name) != "log.1" {
		return h, err
	}
	d.open.Store(true)
	return firstLog{h, d}, nil
}

type firstLog struct {
	vfs.File
	disk *firstLogDisk
}

func (f firstLog) WriteAt(b []byte, at int64) (int, error) {
	f.disk.unsynced.Store(true)
	if f.disk.full.Load() {
		n, _ := f.File.WriteAt(b[:len(b)/2], at)
		return n, syscall.ENOSPC
	}
	return f.File.WriteAt(b, at)
}

func (f firstLog) Datasync() error {
	time.Sleep(time.Duration(f.disk.hang.Load()))
	f.disk.unsynced.Store(false)
	return nil
}

func (f firstLog) Close() error {
	f.disk.open.Store(false)
	return f.File.Close()
}

// withFormerLog returns a running server whose files were moved to old after /before. Both directories have /during.
func withFormerLog(t *testing.T, settings ...string) (*site, *firstLogDisk) {
	s, disk := newSite(t, false), &firstLogDisk{FS: unflushed{vfs.OS}}
	s.Hooks.FS = disk
	for _, line := range settings {
		key, value, _ := strings.Cut(line, "=")
		s.Settings[key] = value
	}
	s.c.must(s.Start())
	s.write("/before")
	s.sh(moveFiles)
	s.Log.Await(t, "data files repaired")
	s.write("/during")
	if disk.unsynced.Load() {
		t.Error("a write was acknowledged before the former log was synced")
	}
	return s, disk
}

func TestEitherDirectoryHasTheWritesAfterARepair(t *testing.T) {
	for name, script := range map[string]string{
		"the new one":              "",
		"the old one":              useOldFiles,
		"both together":            "mv old/version-2/* data/version-2",
		"both, replayed from zero": "rm data/version-2/snapshot.*; mv old/version-2/* data/version-2",
	} {
		runInBubble(t, name, func(t *testing.T) {
			s, disk := withFormerLog(t)
			s.Kill()
			if disk.open.Load() {
				t.Error("the former log is still open")
			}
			s.sh(script)
			s.want("before during zookeeper")
			s.wantWarnings(formerEnded, 0)
		})
	}
}

func TestFormerLogEnds(t *testing.T) {
	for name, tc := range map[string]struct {
		end      func(*site, *firstLogDisk)
		warnings int
		idle     bool
	}{
		"when it is deleted":     {end: func(s *site, _ *firstLogDisk) { s.sh("rm -r old") }},
		"also on an idle server": {end: func(s *site, _ *firstLogDisk) { s.sh("rm -r old") }, idle: true},
		"when it is moved back":  {end: func(s *site, _ *firstLogDisk) { s.sh("mv old/version-2/* data/version-2") }},
		"when it is overwritten": {end: func(s *site, _ *firstLogDisk) { s.sh(": >old/version-2/log.1") }, warnings: 1},
		"when its disk is full":  {end: func(_ *site, d *firstLogDisk) { d.full.Store(true) }, warnings: 1},
		"at the next rollover": {warnings: 1, end: func(s *site, _ *firstLogDisk) {
			for i := range 20 {
				s.write(fmt.Sprint("/during/", i))
			}
		}},
	} {
		runInBubble(t, name, func(t *testing.T) {
			s, disk := withFormerLog(t, "snapCount=40")
			tc.end(s, disk)
			want, wait := "before during zookeeper", time.Minute
			if !tc.idle {
				s.write("/after")
				want, wait = "after "+want, time.Millisecond
			}
			time.Sleep(wait)
			if disk.open.Load() {
				t.Error("the former log is still open")
			}
			s.wantWarnings(formerEnded, tc.warnings)
			s.want(want)
		})
	}
}

// Apache's server would replay an overlap twice.
func TestLogThatWasMovedBackLosesItsOverlap(t *testing.T) {
	for _, paths := range [][]string{nil, {"/after"}} {
		runInBubble(t, fmt.Sprint(paths), func(t *testing.T) {
			s, _ := withFormerLog(t)
			s.sh("grep -q /during old/version-2/log.1; mv old/version-2/* data/version-2")
			s.write(paths...)
			s.c.must(s.Stop())
			s.sh("cd data/version-2; grep -q /before log.1; test $(grep -l /during log.*) = log.4")
		})
	}
}

func TestHangOfTheFormerLogsDiskIsReported(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s, disk := withFormerLog(t)
		client := servertest.Connect(t, s.Addr())
		disk.hang.Store(int64(3 * time.Second))
		s.c.create(client, "/slow")
		disk.hang.Store(0)
		s.Log.Await(t, "the disk hangs")
	})
}

// The old directory lacks the new epoch's files.
func TestQuorumRestartsFromItsFormerLogsAfterAnElection(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := threeWithData(t, "")
		for _, s := range c.Servers {
			shell(t, s, "mkdir $d.old; mv $d/version-2/* $d.old")
		}
		c.awaitRepair(1, 2, 3)
		c.create(c.connect(c.Leader()), "/during")
		c.agree()
		c.Stop(c.Leader())
		c.create(c.connect(c.Leader()), "/after")
		c.stopAll()
		for _, s := range c.Servers {
			shell(t, s, "rm -r $d/version-2; mv $d.old $d/version-2")
		}
		c.Start()
		c.Leader()
		for sid := 1; sid <= 3; sid++ {
			c.has(sid, "/before", "/during", "/after")
		}
	})
}
