// SPDX-License-Identifier: Apache-2.0

package inspect

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Directories of Apache's server.
const (
	testdata = "../../data/storage/testdata/"
	allTypes = testdata + "alltypes-standalone/data"
	rolled   = testdata + "rolled-standalone/data"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// options parses words such as "path=/a".
func options(flags string) (o Options, err error) {
	setters := map[string]func(string) error{
		"path": o.SetPath, "session": o.SetSession, "zxid": o.SetZxids, "since": o.SetSince, "until": o.SetUntil, "at": o.At.Set,
	}
	switches := map[string]*bool{"data": &o.Data, "overlap": &o.Overlap, "checksums": &o.Checksums, "truncate": &o.Truncate}
	for word := range strings.FieldsSeq(flags) {
		if name, value, ok := strings.Cut(word, "="); !ok {
			*switches[name] = true
		} else if err := setters[name](value); err != nil {
			return o, err
		}
	}
	return o, nil
}

type result struct {
	t      *testing.T
	stdout string
	output string // the path that was offered as Options.Output
	err    error
}

func run(t *testing.T, command Command, flags string, args ...string) result {
	t.Helper()
	o, err := options(flags)
	must(t, err)
	o.JSON, o.Output = true, filepath.Join(t.TempDir(), "out")
	var stdout, stderr strings.Builder
	err = Run(command, o, args, &stdout, &stderr)
	if left, _ := os.ReadDir(filepath.Dir(o.Output)); err != nil && len(left) > 0 {
		t.Errorf("a failed command has left %v", left)
	}
	return result{t, stdout.String(), o.Output, err}
}

// column returns the values of a key in all records.
func (r result) column(key string) (values []string) {
	for line := range strings.Lines(r.stdout) {
		var record map[string]any
		must(r.t, json.Unmarshal([]byte(line), &record))
		if v, ok := record[key]; ok {
			values = append(values, fmt.Sprint(v))
		}
	}
	return values
}

// want checks a column, and that the error contains problem. An empty problem means success.
func (r result) want(key, values, problem string) result {
	r.t.Helper()
	got := strings.Join(r.column(key), " ")
	if got != values || (r.err == nil) != (problem == "") || !strings.Contains(fmt.Sprint(r.err), problem) {
		r.t.Errorf("%s: got %q and %v, want %q and %q\n%s", key, got, r.err, values, problem, r.stdout)
	}
	return r
}

// copyOf returns a copy of a data directory's files, with a slash at the end.
func copyOf(t *testing.T, data string) string {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(data+"/version-2")))
	return dir + "/"
}

// edit changes a file without its padding, or removes it if change is nil.
func edit(t *testing.T, path string, change func([]byte) []byte) {
	if change == nil {
		must(t, os.Remove(path))
		return
	}
	b, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, change(bytes.TrimRight(b, "\x00")), 0o600))
}

func tear(b []byte) []byte     { return b[:len(b)-9] }
func halve(b []byte) []byte    { return b[:len(b)/2] }
func wrongSum(b []byte) []byte { b[16]++; return b }

func wrongData(b []byte) []byte { return bytes.Replace(b, []byte("unicode"), []byte("Unicode"), 1) }

func TestPrint(t *testing.T) {
	log, snapshot := (*Tool).PrintLog, (*Tool).PrintSnapshot
	for _, c := range []struct {
		command          Command
		flags, key, want string
	}{
		{log, "path=/cont2/", "type", "createContainer create delete deleteContainer"},
		{log, "path=/cont", "path", "/cont"},
		{log, "path=/b-eph1", "type", "create closeSession"},
		{log, "path=/m1", "multi", "0 1"},
		{log, "path=/m2", "failed", "true"},
		{log, "session=0x1000020a45e0002", "zxid", "0x2c 0x2d"},
		{log, "since=2026-11-21T03:07:04.953Z until=2026-11-21T04:07:04.961+01:00", "zxid", "0x29 0x2a 0x2b"},
		{log, "zxid=..0x2", "zxid", "0x1 0x2"},
		{log, "zxid=0x35..", "zxid", "0x35 0x36"},
		{log, "zxid=0x1d..0x1e", "code", "-110 -101"},
		{log, "zxid=0x2..0x4 data", "data", "aGVsbG8=  <nil>"},
		{log, "zxid=0x2", "data", ""},
		{log, "zxid=0x18", "acl", "[digest:bob:fyVmFCwVbTJYrznoSu1koqYEYF0=:cdrwa world:anyone:ra]"},
		{snapshot, "path=/p1", "path", "/p1 /p1/keepnull /p1/q1"},
		{snapshot, "path=/nothing", "path", ""},
		{snapshot, "path=/cont", "container", "true"},
		{snapshot, "session=0x1000020a45e0004", "type", "znode session"},
		{snapshot, "zxid=0x17..0x19", "path", "/acl /acl2"},
		{snapshot, "since=2026-11-21T03:07:10.316Z", "path", "/p1/q1"},
		{snapshot, "until=2000-01-01", "path", "/ /zookeeper /zookeeper/config /zookeeper/quota"},
		{snapshot, "at=0x2 path=/p1 data", "data", "aGVsbG8="},
	} {
		t.Run(c.flags, func(t *testing.T) { run(t, c.command, c.flags, allTypes).want(c.key, c.want, "") })
	}
	run(t, log, "zxid=0x30..0x31", rolled).want("zxid", "0x30 0x31", "")
}

func TestBadFlags(t *testing.T) {
	for flag := range strings.FieldsSeq("path=a zxid=53 zxid= zxid=0x5..0x4 zxid=0x1..x session=me since=noon until=-1h at=0x-1") {
		if _, err := options(flag); err == nil {
			t.Errorf("%s is accepted", flag)
		}
	}
}

func TestPrintUpToDamage(t *testing.T) {
	log, snapshot := copyOf(t, allTypes)+"log.1", copyOf(t, testdata+"snapshot-plain/data")+"snapshot.36"
	run(t, (*Tool).PrintSnapshot, "", log).want("path", "", "magic number")
	edit(t, log, wrongData)
	run(t, (*Tool).PrintLog, "zxid=0x14..", log).want("zxid", "0x14 0x15", "damaged at offset")
	edit(t, snapshot, halve)
	run(t, (*Tool).PrintSnapshot, "path=/p1/q1", snapshot).want("path", "/p1/q1", "ends early")
}

func TestVerifyApachesFiles(t *testing.T) {
	for name := range strings.FieldsSeq("alltypes-ensemble fuzzy-mixed fuzzy-end-state legacy-nodigest trunc-after ensemble-5/server1") {
		must(t, run(t, (*Tool).VerifyLogs, "", testdata+name+"/data").err)
		must(t, run(t, (*Tool).VerifySnapshots, "", testdata+name+"/data").err)
	}
	run(t, (*Tool).VerifyLogs, "", t.TempDir()).want("status", "", "has no logs")
	run(t, (*Tool).VerifySnapshots, "", t.TempDir()).want("status", "", "has no snapshots")
}

func TestVerify(t *testing.T) {
	for _, c := range []struct {
		name, file      string
		change          func([]byte) []byte
		logs, snapshots int    // damaged lines
		text            string // in either output
	}{
		{"torn tail", "log.5e", tear, 0, 0, `"torn"`},
		{"repeated entries", "log.5e", func(b []byte) []byte { return append(b, b[16:]...) }, 0, 0, `"transactions":6,`},
		{"old checksum", "log.f", wrongSum, 1, 0, "checksum"},
		{"new checksum", "log.5e", wrongSum, 1, 1, "checksum"},
		{"covered gap", "log.21", nil, 0, 0, `"gap":"0x31 follows 0x20"`},
		{"gap", "log.53", halve, 1, 0, "those between are missing"},
		{"no header", "log.21", func([]byte) []byte { return nil }, 1, 0, "header of the log is missing"},
		{"short snapshot", "snapshot.5c", halve, 0, 1, "ends early"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := copyOf(t, rolled)
			edit(t, dir+c.file, c.change)
			logs, snapshots := run(t, (*Tool).VerifyLogs, "", dir), run(t, (*Tool).VerifySnapshots, "", dir)
			for r, want := range map[result]int{logs: c.logs, snapshots: c.snapshots} {
				if len(r.column("error")) != want || (r.err == ErrDamaged) != (want > 0) {
					t.Errorf("got %v, want %d damaged in\n%s", r.err, want, r.stdout)
				}
			}
			if all := logs.stdout + snapshots.stdout; !strings.Contains(all, c.text) {
				t.Errorf("no %s in\n%s", c.text, all)
			}
		})
	}
}

func TestCompare(t *testing.T) {
	logs, snapshots := (*Tool).CompareLogs, (*Tool).CompareSnapshots
	before, after := testdata+"trunc-before/data", testdata+"trunc-after/data"
	run(t, logs, "", before, after).want("path", "/lost1 /lost2", "differ").want("side", "left left", "differ")
	run(t, logs, "path=/lost2", after, before).want("side", "right", "differ")
	run(t, logs, "overlap", before, after).want("same", "15", "")
	run(t, logs, "overlap", before, rolled).want("same", "", "in common")
	run(t, logs, "", before, "nothing").want("same", "", "nothing")
	run(t, snapshots, "", before, after).want("path", "/ / /lost1 /lost2", "differ")
	run(t, snapshots, "at=0x10000000f", before, after).want("different", "0", "")

	old, joined := testdata+"ensemble-5/server1/data", testdata+"ensemble-5/server5/data"
	run(t, logs, "overlap", old, joined).want("same", "6", "")
	run(t, snapshots, "", old, joined).want("same", "13", "")
	run(t, snapshots, "session=0x1000020a45e0004", allTypes, old).want("type", "znode session summary", "differ")
	for _, method := range []string{"gz", "snappy"} {
		run(t, snapshots, "", allTypes, testdata+"snapshot-"+method+"/data/version-2/snapshot.36."+method).want("same", "30", "")
	}
}

func TestAnotherKindOfFile(t *testing.T) {
	dir := copyOf(t, rolled)
	for file, commands := range map[string][]Command{
		"snapshot.d": {(*Tool).PrintLog, (*Tool).VerifyLogs, (*Tool).ChopLog, (*Tool).RepairLog},
		"log.1":      {(*Tool).PrintSnapshot, (*Tool).VerifySnapshots, (*Tool).ChopSnapshot},
	} {
		for i, command := range commands {
			var out strings.Builder
			err := Run(command, Options{At: Zxid{2, true}, Output: dir + "new"}, []string{dir + file}, &out, &out)
			said := fmt.Sprint(&out, err)
			if err == nil || !strings.Contains(said, "another kind of file") || strings.Contains(said, "empty the directory") {
				t.Errorf("%s, command %d: %s", file, i, said)
			}
		}
	}
}
