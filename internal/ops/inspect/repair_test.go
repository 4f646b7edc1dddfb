// SPDX-License-Identifier: Apache-2.0

package inspect

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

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
			edit(t, log, c.change)
			if r := run(t, (*Tool).RepairLog, c.flags, log).want("last", c.last, c.problem); r.err == nil {
				run(t, (*Tool).VerifyLogs, "", r.output).want("last", c.last, "").want("torn", "", "")
				run(t, (*Tool).CompareLogs, "zxid=.."+c.last, r.output, allTypes).want("different", "0", "")
			}
		})
	}
}

func TestWrongContentIsFoundAfterRepair(t *testing.T) {
	dir := copyOf(t, allTypes)
	edit(t, dir+"log.1", wrongData)
	run(t, (*Tool).ChopLog, "at=0x15", dir+"log.1").want("transactions", "21", "")
	run(t, (*Tool).ChopSnapshot, "at=0x15", dir).want("zxid", "0x15", "")
	must(t, os.Rename(run(t, (*Tool).RepairLog, "checksums", dir+"log.1").want("zxid", "0x16", "").output, dir+"log.1"))
	run(t, (*Tool).VerifySnapshots, "", dir).want("status", "ok damaged", "damaged")
	run(t, (*Tool).RepairSnapshot, "", dir).want("zxid", "", "digest")
	run(t, (*Tool).CompareLogs, "", dir, allTypes).want("zxid", "0x16 0x16", "differ")
	run(t, (*Tool).CompareSnapshots, "", dir, allTypes).want("path", "/p1 /p1", "differ")
}

func TestRefusals(t *testing.T) {
	dir := copyOf(t, rolled)
	run(t, (*Tool).ChopLog, "at=0x5", dir+"log.f").want("last", "", "no such transaction")
	run(t, (*Tool).ChopLog, "at=0x21", dir+"log.f").want("last", "", "no such transaction")
	run(t, (*Tool).ChopSnapshot, "at=0x61", dir).want("zxid", "", "no such transaction")
	run(t, (*Tool).ChopSnapshot, "", dir).want("zxid", "", "--at")
	run(t, (*Tool).ChopSnapshot, "at=0x21", testdata+"fuzzy-end-state/data").want("zxid", "", "later transactions")
	run(t, (*Tool).RepairSnapshot, "", dir+"snapshot.d").want("zxid", "", "snapshots and logs")
	run(t, (*Tool).RepairSnapshot, "", testdata+"snapshot-gz/data").want("zxid", "", "snapshots and logs")
	for _, command := range []Command{(*Tool).ChopLog, (*Tool).RepairLog, (*Tool).ChopSnapshot} {
		err := Run(command, Options{At: Zxid{2, true}, Output: dir + "log.1"}, []string{dir + "log.1"}, io.Discard, io.Discard)
		if !strings.Contains(fmt.Sprint(err), "exists already") {
			t.Errorf("writing over the input: %v", err)
		}
	}
}

// Three of the snapshots show a transaction after the one in their name.
func TestChopAroundSnapshots(t *testing.T) {
	replayed := copyOf(t, rolled)
	snapshots := []int{0xd, 0x1f, 0x2f, 0x42, 0x51, 0x5c}
	for _, z := range snapshots {
		must(t, os.Remove(fmt.Sprintf("%ssnapshot.%x", replayed, z)))
	}
	for _, z := range snapshots {
		for _, at := range []string{fmt.Sprintf("%#x", z), fmt.Sprintf("%#x", z+1)} {
			r := run(t, (*Tool).ChopSnapshot, "at="+at, rolled).want("zxid", at, "")
			run(t, (*Tool).CompareSnapshots, "at="+at, r.output, replayed).want("different", "0", "")
		}
	}
}

func TestRepairSnapshot(t *testing.T) {
	dir := copyOf(t, rolled)
	edit(t, dir+"snapshot.5c", halve)
	r := run(t, (*Tool).RepairSnapshot, "", dir).want("zxid", "0x60", "")
	run(t, (*Tool).CompareSnapshots, "", r.output, rolled).want("same", "66", "")
	must(t, os.Remove(dir+"log.53"))
	run(t, (*Tool).RepairSnapshot, "", dir).want("zxid", "", "missing")
}

func TestReadingChangesNothing(t *testing.T) {
	dir := copyOf(t, rolled)
	edit(t, dir+"log.5e", tear)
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
	for _, command := range []Command{(*Tool).PrintLog, (*Tool).VerifyLogs, (*Tool).VerifySnapshots, (*Tool).RepairSnapshot} {
		must(t, run(t, command, "", dir).err)
	}
	if after := list(); after != before {
		t.Errorf("before:\n%safter:\n%s", before, after)
	}
}

func connect(t *testing.T, s *servertest.Server) *zk.Client {
	c, err := zk.Connect(t.Context(), s.Addr())
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

// The commands see every acknowledged write while the server appends, begins logs and writes snapshots.
func TestRunningServer(t *testing.T) {
	logDir := t.TempDir()
	s := servertest.Start(t, servertest.Options{Settings: map[string]string{"snapCount": "60", "dataLogDir": logDir}})
	source, c := s.DataDir+","+logDir, connect(t, s)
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
		must(t, run(t, (*Tool).VerifyLogs, "", source).err)
		must(t, run(t, (*Tool).VerifySnapshots, "", source).err)
		run(t, (*Tool).PrintLog, "since=1h zxid="+z, source).want("version", fmt.Sprint(st.Version), "")
		chopped = run(t, (*Tool).ChopSnapshot, "at="+z, source).want("zxid", z, "").output
		must(t, <-done)
	}
	data, got, err := connect(t, servertest.Start(t, servertest.Options{DataDir: chopped})).Get(t.Context(), "/a")
	if err != nil || string(data) != "kept" || got != st {
		t.Errorf("a server on the chopped directory has %q, %+v, %v; want %+v", data, got, err, st)
	}
}
