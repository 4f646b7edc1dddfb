// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"paddock/internal/ops/history/store"
	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
	"paddock/internal/test/storetest"
	"paddock/zk"
)

// A schedule is a running paddock backup.
type schedule struct {
	*process.Process
	t      *testing.T
	output *servertest.Log
}

func startSchedule(t *testing.T, from, to string, flags ...string) schedule {
	cmd, output := paddock(append([]string{"backup", "--from", from, to}, flags...)...), new(servertest.Log)
	cmd.Stdout, cmd.Stderr = output, output
	p, err := process.Start(cmd)
	must(t, err)
	t.Cleanup(func() {
		if p.Kill(); t.Failed() {
			t.Log(output)
		}
	})
	return schedule{p, t, output}
}

func (s schedule) metric(name string) float64 {
	_, url, _ := strings.Cut(s.output.Await(s.t, "exporting metrics"), "url=")
	answer, err := http.Get(strings.TrimSpace(url))
	must(s.t, err)
	defer answer.Body.Close()
	text, _ := io.ReadAll(answer.Body)
	_, rest, _ := strings.Cut(string(text), "\npaddock_backup_"+name+" ")
	var value float64
	_, err = fmt.Sscan(rest, &value)
	must(s.t, err)
	return value
}

func (s schedule) stop() {
	if status := s.Stop(s.t, syscall.SIGTERM); status != 0 {
		s.t.Errorf("exit status %d", status)
	}
}

func TestScheduleInADirectory(t *testing.T) {
	t.Parallel()
	to := filepath.Join(t.TempDir(), "backups")
	from := testSchedule(t, to)
	wantPast(t, from, "backup "+to+" --json", 0, "*also holds*", "  series=*", `{"backup":"incremental",*"chain":"`+to+`/0000*`)
}

func TestS3Schedule(t *testing.T) { testSchedule(t, storetest.Real(t, nil)) }

func testSchedule(t *testing.T, to string) (from string) {
	server := startServer(t, paddock("server"))
	deleteConfig(t, server)
	from = filepath.Join(t.TempDir(), "data")
	flags := []string{"--every", "1s", "--keep-for", "1s", "--metrics", "127.0.0.1:0"}
	s := startSchedule(t, from, to, flags...)
	s.output.Await(t, "last_success_age=unknown")
	if last, failures := s.metric("last_success_timestamp_seconds"), s.metric("failures_total"); last != 0 || failures == 0 {
		t.Errorf("without a source, the last success is %v after %v failures", last, failures)
	}
	must(t, os.Symlink(server.DataDir, from))
	s.output.Await(t, "removed="+to+"/000001-")
	if age := s.metric("last_success_age_seconds"); age < 0 || age > patience.Seconds() {
		t.Errorf("the age is %v", age)
	}
	if interval := s.metric("interval_seconds"); interval != 1 {
		t.Errorf("the interval is %v", interval)
	}
	s.stop()
	wantPast(t, to, "get /config/db --at 0x3", 0, "two")
	empty := startServer(t, paddock("server"))
	wantPast(t, empty.DataDir, "backup "+to, 1, "*does not match this backup*")

	must(t, os.Remove(from))
	s = startSchedule(t, from, to, flags...)
	if line := s.output.Await(t, "last_success_age="); strings.Contains(line, "unknown") {
		t.Errorf("after a restart: %s", line)
	}
	must(t, os.Symlink(empty.DataDir, from))
	s.output.Await(t, "the server was restored or wiped")
	s.output.Await(t, "backup=full first=0x0 last=0x0")
	s.stop()
	return from
}

func TestVerifyChecksEveryChain(t *testing.T) {
	t.Parallel()
	to := t.TempDir()
	wantPast(t, dataWithZnodes(t, 10), "backup --keep-for 1h "+to, 0, "backup=full *")
	snapshots, _ := filepath.Glob(filepath.Join(to, "*", "snapshot.1"))
	editFile(t, snapshots[0], halve)
	wantPast(t, dataWithZnodes(t, 20), "backup --keep-for 1h "+to, 0, "*new chain with a full backup: *cut short*", "backup=full *")
	wantPast(t, "nowhere", "backup --dry-run --keep-for 1h "+to, 0, "target=* keep_since=* chains_given_up=0")
	wantPast(t, to, "backup verify", 1, "chain=*/000001-*", "chain=*/000002-*", "first=0x1 *", "status=ok *znodes=2*", "paddock: */000001-*cut short*")
}

// A restore refuses such a chain.
func TestVerifyMissesTheManifestOfAChain(t *testing.T) {
	t.Parallel()
	to := t.TempDir()
	wantPast(t, dataWithZnodes(t, 10), "backup --keep-for 1h "+to, 0, "backup=full *")
	manifests, _ := filepath.Glob(filepath.Join(to, "*", "backup.json"))
	must(t, os.Remove(manifests[0]))
	wantPast(t, to, "backup verify", 1, "chain=*", "*no logs*", "first=*", "status=*", "paddock: */backup.json is missing")
}

func TestWrongCommandLinesOfSchedules(t *testing.T) {
	storetest.Mock(t, http.NotFound)
	to := t.TempDir()
	for flags, want := range map[string]string{
		"--every 0 " + to:                 "want at least 1s",
		"--keep-for 1w " + to:             "such as 90m or 7d",
		"--every 1d --keep-for 23h " + to: "shorter than --every",
		"--every 2h --keep-for 1h " + to:  "shorter than --every",
		"--metrics 127.0.0.1:0 " + to:     "needs --every",
		"--dry-run " + to:                 "needs --keep-for",
		"--every 1h -":                    "need a directory",
	} {
		wantPast(t, to, "backup "+flags, 2, "*"+want+"*")
	}
	wantPast(t, dataWithZnodes(t, 1), "backup --every 1h s3:/bucket", 1, "*is s3://BUCKET/PREFIX*")
	wantPast(t, dataWithZnodes(t, 1), "restore --to s3://bucket", 2, "*--to must be *not a URL*")
}

func TestS3IsASourceOfEveryCommand(t *testing.T) {
	parent, temp := storetest.Real(t, nil), t.TempDir()
	url := parent + "/zk"
	s := startServer(t, paddock("server"))
	wantPast(t, url, "get /", 2, "paddock: "+url+" has no finished backup*")
	wantPast(t, s.DataDir, "backup "+url, 0, "backup=full *last=0x0 *chain="+url+"/000001-*")
	deleteConfig(t, s)
	wantPast(t, s.DataDir, "backup "+url, 0, "backup=incremental *last=0x6 *chain="+url+"/000001-*")
	wantPast(t, parent, "get /", 2, "paddock: "+parent+" has no finished backup*")
	archive, err := paddock("backup", "--from", s.DataDir, "-").Output()
	must(t, err)
	bucket, err := store.Open(t.Context(), url)
	must(t, err)
	_, err = bucket.Put(t.Context(), "monday.tar", archive, store.Any)
	must(t, err)

	t.Setenv("TMPDIR", temp)
	for command, want := range map[string]string{
		"backup verify":               "status=ok last=0x6",
		"backup " + t.TempDir():       "backup=full first=0x0 last=0x6",
		"restore --to " + t.TempDir(): "restored=0x6",
		"get /config/db --at 0x3":     "two",
		"history /config":             "op=delete path=/config/db",
		"diff 0x2 0x3":                "path=/config/db",
		"snapshot verify":             "status=ok",
		"log print":                   "zxid=0x6",
		"snapshot print --at 0x3":     "path=/config/db",
		"undo /config --since 0x5 -n --auth digest:a:b --server " + s.Addr(): "2 created",
		"restore --path /config --at 0x2 -n --server " + s.Addr():            "2 created",
	} {
		for _, from := range []string{url, url + "/monday.tar"} {
			out, err := paddock(append(strings.Fields(command), "--from", from)...).CombinedOutput()
			if !bytes.Contains(out, []byte(want)) || (err != nil) != strings.HasPrefix(command, "diff") {
				t.Errorf("%s --from %s prints\n%s", command, from, out)
			}
			if !strings.HasPrefix(command, "get") {
				break
			}
		}
	}
	c := startConsole(t, "--listen", "127.0.0.1:0", "--server", s.Addr(), "--from", url)
	if changes := c.want(200, "GET api/v1/history?path=/", c.bearer()); !strings.Contains(changes, "/config") {
		t.Errorf("the console shows %s", changes)
	}
	if left, _ := filepath.Glob(filepath.Join(temp, "paddock*")); len(left) > 0 {
		t.Errorf("the commands have left %v", left)
	}
}

func TestS3FailuresLoseNothing(t *testing.T) {
	var hold atomic.Bool
	held := make(chan struct{})
	url := storetest.Real(t, func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		if r.Method != http.MethodPut || !strings.HasSuffix(r.URL.Path, "-00001") || !hold.Swap(false) {
			store.ServeHTTP(w, r)
			return
		}
		io.Copy(io.Discard, r.Body)
		held <- struct{}{}
		<-r.Context().Done()
	})
	s := startServer(t, paddock("server"))
	deleteConfig(t, s)
	wantPast(t, s.DataDir, "backup "+url, 0, "backup=full *")
	c, err := zk.Connect(t.Context(), s.Addr())
	must(t, err)
	defer c.Detach()
	for range 10 { // two pieces
		_, err := c.Set(t.Context(), "/", make([]byte, 1e6), -1)
		must(t, err)
	}

	for _, signal := range []os.Signal{os.Interrupt, os.Kill} {
		hold.Store(true)
		run := startSchedule(t, s.DataDir, url)
		select {
		case <-held:
		case <-time.After(patience):
			t.Fatal("no second piece")
		}
		if status := run.Stop(t, signal); signal == os.Interrupt && (status != 1 || !strings.Contains(run.output.String(), "interrupted")) {
			t.Errorf("exit status %d", status)
		}
		wantPast(t, url, "backup verify", 0, "chain=*", "first=0x0 last=0x6 *", "status=ok *")
	}
	t.Setenv("AWS_SECRET_ACCESS_KEY", "wrong")
	wantPast(t, s.DataDir, "backup "+url, 1, "paddock: listing "+url+": * returned SignatureDoesNotMatch: *AWS_SECRET_ACCESS_KEY*")
	wantPast(t, url, "get /", 2, "paddock: listing "+url+": * returned SignatureDoesNotMatch: *")
	t.Setenv("AWS_SECRET_ACCESS_KEY", storetest.Secret)
	wantPast(t, s.DataDir, "backup "+url, 0, "backup=incremental first=0x6 last=0x11 *")
	wantPast(t, url, "backup verify", 0, "chain=*", "first=0x0 last=0x11 *", "status=ok *")
}

func TestS3SchedulesShareAPrefix(t *testing.T) {
	url := storetest.Real(t, nil)
	s := startServer(t, paddock("server"))
	c, err := zk.Connect(t.Context(), s.Addr())
	must(t, err)
	defer c.Detach()
	flags := []string{"--every", "1s", "--keep-for", "3s"}
	both := []schedule{startSchedule(t, s.DataDir, url, flags...), startSchedule(t, s.DataDir, url, flags...)}
	var stat zk.Stat
	servertest.Await(t, "a removal", func() bool {
		stat, err = c.Set(t.Context(), "/", []byte("x"), -1)
		must(t, err)
		return len(both[0].output.Lines("removed="))+len(both[1].output.Lines("removed=")) > 2
	})
	for _, run := range both {
		run.output.Await(t, "last="+stat.Mzxid.String()+" ")
	}
	for _, run := range both {
		if run.stop(); len(run.output.Lines("level=")) > 0 {
			t.Error("a run has complained")
		}
	}
	if out, err := paddock("backup", "verify", url).CombinedOutput(); err != nil || !bytes.Contains(out, []byte("status=ok last="+stat.Mzxid.String())) {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestS3LeastPolicyOfTheManual(t *testing.T) {
	var encrypted atomic.Int32
	elsewhere := storetest.Real(t, func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		if r.Header.Get("X-Amz-Server-Side-Encryption") != "" {
			encrypted.Add(1)
		}
		store.ServeHTTP(w, r)
	})
	url := storetest.Bucket + "/zk/" + filepath.Base(elsewhere)
	t.Setenv("AWS_ACCESS_KEY_ID", storetest.LeastKey)
	t.Setenv("AWS_S3_SSE", "AES256")
	s := startServer(t, paddock("server"))
	wantPast(t, s.DataDir, "backup "+elsewhere, 1, "paddock: listing * returned AccessDenied*")
	wantPast(t, s.DataDir, "backup "+url, 0, "backup=full *")
	deleteConfig(t, s)
	for range 2 {
		wantPast(t, s.DataDir, "backup "+url, 0, "backup=incremental *last=0x6 *")
	}
	wantPast(t, url, "backup verify", 0, "chain=*", "first=0x0 last=0x6 *", "status=ok *")
	wantPast(t, url, "restore --to "+t.TempDir(), 0, "restored=0x6 *")
	bucket, err := store.Open(t.Context(), url)
	must(t, err)
	if err := bucket.Delete(t.Context(), "x"); !errors.Is(err, store.ErrRefused) || encrypted.Load() == 0 {
		t.Errorf("the key may delete (%v), or no upload has asked for encryption", err)
	}
}

// Only the rule against overwriting is played: the real store has none.
func TestS3ThatForbidsOverwriting(t *testing.T) {
	url := storetest.Real(t, func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		if r.Method == http.MethodDelete || (r.Method == http.MethodPut && r.Header.Get("If-None-Match") == "") {
			storetest.Refuse(w, http.StatusForbidden, "AccessDenied")
			return
		}
		store.ServeHTTP(w, r)
	})
	s := startServer(t, paddock("server"))
	wantPast(t, s.DataDir, "backup "+url, 0, "backup=full *")
	deleteConfig(t, s)
	for range 2 {
		wantPast(t, s.DataDir, "backup "+url, 0, "backup=incremental *last=0x6 *")
	}
	wantPast(t, url, "backup verify", 0, "chain=*", "first=0x0 last=0x6 *", "status=ok *")
}
