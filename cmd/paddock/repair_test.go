// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/past"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

func TestRepairLog(t *testing.T) {
	hole := func(b []byte) []byte { clear(b[512:1024]); return b }
	for _, c := range []struct {
		name                 string
		change               func([]byte) []byte
		flags, last, problem string
	}{
		{"torn", tear, "", "0x35", ""},
		{"checksum refused", wrongSum, "", "", "--checksums"},
		{"checksum", wrongSum, "checksums", "0x36", ""},
		{"truncate", wrongData, "truncate", "0x15", ""},
		{"hole refused", hole, "checksums", "", "--truncate"},
		{"no log", func(b []byte) []byte { return b[1:] }, "truncate", "", "magic number"},
	} {
		t.Run(c.name, func(t *testing.T) {
			log := copyOf(t, allTypes) + "log.1"
			editFile(t, log, c.change)
			if r := runTool(t, "log repair", c.flags, log).want("last", c.last, c.problem); r.err == nil {
				runTool(t, "log verify", "", r.output).want("last", c.last, "").want("torn", "", "")
				runTool(t, "log compare", "zxid=.."+c.last, r.output, allTypes).want("different", "0", "")
			}
		})
	}
}

func TestWrongContentIsFoundAfterRepair(t *testing.T) {
	dir := copyOf(t, allTypes)
	editFile(t, dir+"log.1", wrongData)
	runTool(t, "log chop", "at=0x15", dir+"log.1").want("transactions", "21", "")
	runTool(t, "snapshot chop", "at=0x15", dir).want("zxid", "0x15", "")
	must(t, os.Rename(runTool(t, "log repair", "checksums", dir+"log.1").want("zxid", "0x16", "").output, dir+"log.1"))
	runTool(t, "snapshot verify", "", dir).want("status", "ok damaged", "corrupt")
	runTool(t, "snapshot repair", "", dir).want("zxid", "", "digest")
	runTool(t, "log compare", "", dir, allTypes).want("zxid", "0x16 0x16", "differ")
	runTool(t, "snapshot compare", "", dir, allTypes).want("path", "/p1 /p1", "differ")
}

// Apache's server has logged the transaction after each of these snapshots in the log before.
func TestBackupOfOnlyTheNewestSnapshotAndLog(t *testing.T) {
	for _, c := range []struct{ name, snapshot, log, last, lost string }{
		{"the zxids show the gap", "snapshot.51", "log.53", "0x5d", "/r/n059"},
		{"only the digests show it", "snapshot.42", "log.44", "0x52", "/r/n047"},
	} {
		t.Run(c.name, func(t *testing.T) {
			whole, dir := copyOf(t, rolled), t.TempDir()+"/"
			must(t, os.Rename(whole+c.snapshot, dir+c.snapshot))
			must(t, os.Rename(whole+c.log, dir+c.log))
			restore := func(from, to string) error {
				_, err := backup.RestoreDir(t.Context(), &past.Files{DataDir: from}, past.Moment{}, to, "", backup.RestoreOptions{})
				return err
			}
			to := t.TempDir()
			if err := restore(dir, to); !strings.Contains(fmt.Sprint(err), "snapshot repair SOURCE --accept-loss") {
				t.Fatalf("the refusal names no way on: %v", err)
			}
			runTool(t, "snapshot repair", "", dir).want("zxid", "", dir[:len(dir)-1])
			repaired := runTool(t, "snapshot repair", "accept-loss", dir).want("zxid", c.last, "").output
			must(t, restore(repaired, to))
			intact := runTool(t, "snapshot chop", "at="+c.last, rolled).want("zxid", c.last, "").output
			runTool(t, "snapshot compare", "", to, intact).want("path", c.lost, "differ")
		})
	}
}

// Apache's server was still writing snapshot.42 when it applied the transaction 0x43.
func TestBackupWhoseLogsEndBeforeItsSnapshot(t *testing.T) {
	for _, files := range [][]string{{"snapshot.42"}, {"snapshot.42", "log.1"}} {
		whole, dir := copyOf(t, rolled), t.TempDir()+"/"
		for _, name := range files {
			must(t, os.Rename(whole+name, dir+name))
		}
		_, err := backup.RestoreDir(t.Context(), &past.Files{DataDir: dir}, past.Moment{}, t.TempDir(), "", backup.RestoreOptions{})
		if !strings.Contains(fmt.Sprint(err), "snapshot repair SOURCE --accept-loss") {
			t.Fatalf("the refusal of %v names no way on: %v", files, err)
		}
		repaired := runTool(t, "snapshot repair", "accept-loss", dir).want("zxid", "0x43", "").output
		_, err = backup.RestoreDir(t.Context(), &past.Files{DataDir: repaired}, past.Moment{}, t.TempDir(), "", backup.RestoreOptions{})
		must(t, err)
	}
}

func TestRefusalsOfChopAndRepair(t *testing.T) {
	dir := copyOf(t, rolled)
	runTool(t, "log chop", "at=0x5", dir+"log.f").want("last", "", "no such transaction")
	runTool(t, "log chop", "at=0x21", dir+"log.f").want("last", "", "no such transaction")
	runTool(t, "snapshot chop", "at=0x61", dir).want("zxid", "", "no such transaction")
	runTool(t, "snapshot chop", "", dir).want("zxid", "", "--at")
	runTool(t, "snapshot chop", "at=0x21", recorded+"fuzzy-end-state/data").want("zxid", "", "later transactions")
	runTool(t, "snapshot repair", "", dir+"snapshot.d").want("zxid", "", "snapshots and transaction logs")
	runTool(t, "snapshot repair", "", recorded+"snapshot-gz/data").want("zxid", "", "snapshots and transaction logs")
	runTool(t, "snapshot print", "at=1h", dir+"snapshot.d").want("path", "", "specify the directory")
	for command, flags := range map[string]string{"log chop": "at=0x2", "log repair": "", "snapshot chop": "at=0x2"} {
		runTool(t, command, flags, "--output", dir+"log.1", dir+"log.1").want("file", "", "exists already")
	}
}

func TestChopAtAMoment(t *testing.T) {
	for at, last := range map[string]string{"0x5^": "0x4", "2026-11-21T03:07:06Z": "0x2f", "now": "0x36"} {
		runTool(t, "log chop", "at="+at, allTypes+"/version-2/log.1").want("last", last, "")
		runTool(t, "snapshot chop", "at="+at, allTypes).want("zxid", last, "")
	}
}

// Three of the snapshots show a transaction after the one in their name.
func TestChopAroundSnapshots(t *testing.T) {
	t.Parallel()
	replayed := copyOf(t, rolled)
	snapshots := []int{0xd, 0x1f, 0x2f, 0x42, 0x51, 0x5c}
	for _, z := range snapshots {
		must(t, os.Remove(fmt.Sprintf("%ssnapshot.%x", replayed, z)))
	}
	for _, z := range snapshots {
		for _, at := range []string{fmt.Sprintf("%#x", z), fmt.Sprintf("%#x", z+1)} {
			r := runTool(t, "snapshot chop", "at="+at, rolled).want("zxid", at, "")
			runTool(t, "snapshot compare", "at="+at, r.output, replayed).want("different", "0", "")
		}
	}
}

func TestRepairSnapshot(t *testing.T) {
	dir := copyOf(t, rolled)
	editFile(t, dir+"snapshot.5c", halve)
	r := runTool(t, "snapshot repair", "", dir).want("zxid", "0x60", "")
	runTool(t, "snapshot compare", "", r.output, rolled).want("same", "66", "")
	must(t, os.Remove(dir+"log.53"))
	runTool(t, "snapshot repair", "", dir).want("zxid", "", "missing")
}

func TestReadingChangesNothing(t *testing.T) {
	dir := copyOf(t, rolled)
	editFile(t, dir+"log.5e", tear)
	must(t, os.WriteFile(dir+"tmp-snapshot.60", nil, 0o600))
	must(t, os.WriteFile(dir+"log.60", nil, 0o600))
	list := func() (text string) {
		entries, err := os.ReadDir(dir)
		must(t, err)
		for _, e := range entries {
			info, err := e.Info()
			must(t, err)
			text += fmt.Sprintln(e.Name(), info.Size(), info.ModTime())
		}
		return text
	}
	before := list()
	for _, command := range []string{"log print", "log verify", "snapshot verify", "snapshot repair"} {
		must(t, runTool(t, command, "", dir).err)
	}
	if after := list(); after != before {
		t.Errorf("before:\n%safter:\n%s", before, after)
	}
}

func connectTo(t *testing.T, s *servertest.Server) *zk.Client {
	c, err := zk.Connect(t.Context(), s.Addr())
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

// The commands see every acknowledged write while the server appends, begins logs and writes snapshots.
func TestFilesOfARunningServer(t *testing.T) {
	t.Parallel()
	logDir := t.TempDir()
	s := servertest.Start(t, servertest.Options{Settings: map[string]string{"snapCount": "60", "dataLogDir": logDir}})
	source, c := s.DataDir+","+logDir, connectTo(t, s)
	_, err := c.Create(t.Context(), "/a", nil, zk.OpenACL, 0)
	must(t, err)
	var st zk.Stat
	var chopped string
	for range 10 {
		st, err = c.Set(t.Context(), "/a", []byte("kept"), -1)
		must(t, err)
		done := make(chan error, 1)
		go func() {
			var err error
			for i := 0; i < 30 && err == nil; i++ {
				_, err = c.Set(t.Context(), "/a", make([]byte, 3000), -1)
			}
			done <- err
		}()
		z := st.Mzxid.String()
		must(t, runTool(t, "log verify", "", source).err)
		must(t, runTool(t, "snapshot verify", "", source).err)
		runTool(t, "log print", "since=1h zxid="+z, source).want("version", fmt.Sprint(st.Version), "")
		chopped = runTool(t, "snapshot chop", "at="+z, source).want("zxid", z, "").output
		must(t, <-done)
	}
	data, got, err := connectTo(t, servertest.Start(t, servertest.Options{DataDir: chopped})).Get(t.Context(), "/a")
	if err != nil || string(data) != "kept" || got != st {
		t.Errorf("a server on the chopped directory has %q, %+v, %v; want %+v", data, got, err, st)
	}
}
