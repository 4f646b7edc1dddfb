// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/cli/output"
)

// Directories of Apache's server.
const (
	recorded = "../../internal/data/storage/testdata/"
	allTypes = recorded + "alltypes-standalone/data"
	rolled   = recorded + "rolled-standalone/data"
)

type toolResult struct {
	t      *testing.T
	stdout string
	output string // the path that was offered as --output
	err    error
}

// runTool runs a command of log or snapshot in this process. flags has words such as "path=/a".
func runTool(t *testing.T, command, flags string, args ...string) toolResult {
	t.Helper()
	line, out := strings.Fields(command+" --json"), filepath.Join(t.TempDir(), "out")
	if line[1] == "chop" || line[1] == "repair" {
		line = append(line, "--output", out)
	}
	for flag := range strings.FieldsSeq(flags) {
		line = append(line, "--"+flag)
	}
	var stdout strings.Builder
	cmd := root()
	cmd.SetOut(&stdout)
	cmd.SetArgs(append(line, args...))
	err := cmd.ExecuteContext(t.Context())
	if left, _ := os.ReadDir(filepath.Dir(out)); err != nil && len(left) > 0 {
		t.Errorf("a failed command has left %v", left)
	}
	return toolResult{t, stdout.String(), out, err}
}

// column returns the values of a key in all records.
func (r toolResult) column(key string) (values []string) {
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
func (r toolResult) want(key, values, problem string) toolResult {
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

// editFile changes a file without its padding, or removes it if change is nil.
func editFile(t *testing.T, path string, change func([]byte) []byte) {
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

func TestPrintLogsAndSnapshots(t *testing.T) {
	log, snapshot := "log print", "snapshot print"
	for _, c := range []struct {
		command, flags, key, want string
	}{
		{log, "path=/cont2/", "type", "createContainer create delete deleteContainer"},
		{log, "path=/cont", "path", "/cont"},
		{log, "path=/b-eph1", "type", "create closeSession"},
		{log, "path=/m1", "multi", "0 1"},
		{log, "path=/m2", "failed", "true"},
		{log, "session=0x1000020a45e0002", "zxid", "0x2c 0x2d"},
		{log, "since=2026-11-21T03:07:04.953Z until=2026-11-21T04:07:04.961+01:00", "zxid", "0x29 0x2a 0x2b"},
		{log, "since=0x35", "zxid", "0x35 0x36"},
		{log, "since=0x2 until=0x4^", "zxid", "0x2 0x3"},
		{log, "since=0x3 zxid=0x1..0x4 until=now", "zxid", "0x3 0x4"},
		{log, "since=now", "zxid", ""},
		{log, "zxid=0x2 until=0", "zxid", "0x2"},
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
		{snapshot, "since=0x17 until=0x19", "path", "/acl /acl2"},
		{snapshot, "at=0x3^ path=/p1 data", "data", "aGVsbG8="},
		{snapshot, "at=2026-11-21T03:07:06Z path=/e-eph", "path", "/e-eph"},
		{snapshot, "at=1s path=/e-eph", "path", ""},
		{snapshot, "at=now path=/cont", "path", "/cont"},
		{snapshot, "at=0x2 path=/p1 data", "data", "aGVsbG8="},
	} {
		t.Run(c.flags, func(t *testing.T) { runTool(t, c.command, c.flags, allTypes).want(c.key, c.want, "") })
	}
	runTool(t, log, "zxid=0x30..0x31", rolled).want("zxid", "0x30 0x31", "")
}

func TestBadFilters(t *testing.T) {
	for flag := range strings.FieldsSeq("path=a zxid=53 zxid= zxid=0x5..0x4 zxid=0x1..x session=me since=noon until=-1h at=0x-1") {
		if err := runTool(t, "snapshot print", flag, allTypes).err; !strings.Contains(fmt.Sprint(err), "invalid argument") {
			t.Errorf("%s is accepted", flag)
		}
	}
}

// Every command takes every form of a source.
func TestFormsOfASource(t *testing.T) {
	dir, logs := copyOf(t, allTypes), t.TempDir()
	must(t, os.Rename(dir+"log.1", filepath.Join(logs, "log.1")))
	sources := []string{dir + "," + logs, filepath.Join(t.TempDir(), "zoo.cfg"), filepath.Join(t.TempDir(), "server.conf")}
	for _, cfg := range sources[1:] {
		must(t, os.WriteFile(cfg, []byte("dataDir="+filepath.ToSlash(dir)+"\ndataLogDir="+filepath.ToSlash(logs)+"\nclientPort=2181\n"), 0o600))
	}
	for _, source := range sources {
		runTool(t, "log verify", "", source).want("last", "0x36", "")
		runTool(t, "log print", "zxid=0x2", "--from", source).want("path", "/p1", "")
		runTool(t, "log compare", "", "--from", source, allTypes).want("same", "54", "")
		runTool(t, "log chop", "at=0x2", source).want("last", "", "name one of its logs")
		runTool(t, "snapshot repair", "", "--from", source).want("zxid", "0x36", "")
		wantPast(t, source, "get /p1 --at 0x2", 0, "hello")
	}
	runTool(t, "snapshot print", "", "--from", dir, dir).want("path", "", "usage")

	must(t, os.WriteFile(sources[1], []byte("tickTime=often\n"), 0o600))
	runTool(t, "log verify", "", sources[1]).want("status", "", "valid zoo.cfg")
	must(t, os.WriteFile(dir+"broken", []byte("what is left of a log\n"), 0o600))
	runTool(t, "log verify", "", dir+"broken").want("status", "damaged", "corrupt")
}

func TestPrintUpToDamage(t *testing.T) {
	log, snapshot := copyOf(t, allTypes)+"log.1", copyOf(t, recorded+"snapshot-plain/data")+"snapshot.36"
	runTool(t, "snapshot print", "", log).want("path", "", "is a transaction log")
	editFile(t, log, wrongData)
	runTool(t, "log print", "zxid=0x14..", log).want("zxid", "0x14 0x15", "corrupt at offset")
	editFile(t, snapshot, halve)
	runTool(t, "snapshot print", "path=/p1/q1", snapshot).want("path", "/p1/q1", "ends early")
}

func TestVerifyApachesFiles(t *testing.T) {
	for name := range strings.FieldsSeq("alltypes-ensemble fuzzy-mixed fuzzy-end-state legacy-nodigest trunc-after ensemble-5/server1") {
		must(t, runTool(t, "log verify", "", recorded+name+"/data").err)
		must(t, runTool(t, "snapshot verify", "", recorded+name+"/data").err)
	}
	runTool(t, "log verify", "", t.TempDir()).want("status", "", "has no logs")
	runTool(t, "snapshot verify", "", t.TempDir()).want("status", "", "has no snapshots")
}

func TestVerifyFindsDamage(t *testing.T) {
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
			editFile(t, dir+c.file, c.change)
			logs, snapshots := runTool(t, "log verify", "", dir), runTool(t, "snapshot verify", "", dir)
			for r, want := range map[toolResult]int{logs: c.logs, snapshots: c.snapshots} {
				if len(r.column("error")) != want || errors.Is(r.err, output.ErrDamaged) != (want > 0) {
					t.Errorf("got %v, want %d damaged in\n%s", r.err, want, r.stdout)
				}
			}
			if all := logs.stdout + snapshots.stdout; !strings.Contains(all, c.text) {
				t.Errorf("no %s in\n%s", c.text, all)
			}
		})
	}
}

func TestCompareSources(t *testing.T) {
	logs, snapshots := "log compare", "snapshot compare"
	before, after := recorded+"trunc-before/data", recorded+"trunc-after/data"
	runTool(t, logs, "", before, after).want("path", "/lost1 /lost2", "differ").want("side", "left left", "differ")
	runTool(t, logs, "path=/lost2", after, before).want("side", "right", "differ")
	runTool(t, logs, "overlap", before, after).want("same", "15", "")
	runTool(t, logs, "overlap", before, rolled).want("same", "", "in common")
	runTool(t, logs, "", before, "nothing").want("same", "", "nothing")
	runTool(t, snapshots, "", before, after).want("path", "/ / /lost1 /lost2", "differ")
	runTool(t, snapshots, "at=0x10000000f", before, after).want("different", "0", "")

	old, joined := recorded+"ensemble-5/server1/data", recorded+"ensemble-5/server5/data"
	runTool(t, logs, "overlap", old, joined).want("same", "6", "")
	runTool(t, snapshots, "", old, joined).want("same", "13", "")
	runTool(t, snapshots, "session=0x1000020a45e0004", allTypes, old).want("type", "znode session summary", "differ")
	for _, method := range []string{"gz", "snappy"} {
		runTool(t, snapshots, "", allTypes, recorded+"snapshot-"+method+"/data/version-2/snapshot.36."+method).want("same", "30", "")
	}
}

func TestAnotherKindOfFile(t *testing.T) {
	dir := copyOf(t, rolled)
	must(t, os.WriteFile(dir+"notes", []byte("neither a log nor a snapshot"), 0o600))
	want := map[string]string{
		"snapshot.d": "snapshot.d is a snapshot, not a transaction log: use paddock snapshot print",
		"log.1":      "log.1 is a transaction log, not a snapshot: use paddock log print",
		"notes":      "it may be another kind of file",
	}
	for file, commands := range map[string][]string{
		"notes":      {"log print", "snapshot print"},
		"snapshot.d": {"log print", "log verify", "log chop", "log repair"},
		"log.1":      {"snapshot print", "snapshot verify", "snapshot chop"},
	} {
		for _, command := range commands {
			flags := ""
			if strings.HasSuffix(command, "chop") {
				flags = "at=0x2"
			}
			r := runTool(t, command, flags, dir+file)
			said := fmt.Sprint(r.stdout, r.err)
			if r.err == nil || !strings.Contains(said, want[file]) || strings.Contains(said, "be wiped") {
				t.Errorf("%s %s: %s", command, file, said)
			}
		}
	}
}

func TestInspectHelpHasOnlyWhatApplies(t *testing.T) {
	for _, tt := range []struct{ command, want, unwanted string }{
		{"log chop", "single transaction log", "data directory"},
		{"log chop", "POINT is", "status is 1"},
		{"log verify", "1 if the files are corrupt", "POINT"},
		{"log print", "POINT is", "status is 1"},
		{"snapshot compare", "1 if the sources differ", "corrupt"},
		{"snapshot repair", "A SOURCE is", "POINT"},
	} {
		cmd, _, err := root().Find(strings.Fields(tt.command))
		must(t, err)
		if !strings.Contains(cmd.Long, tt.want) || strings.Contains(cmd.Long, tt.unwanted) {
			t.Errorf("%s: want %q and no %q in:\n%s", tt.command, tt.want, tt.unwanted, cmd.Long)
		}
	}
}
