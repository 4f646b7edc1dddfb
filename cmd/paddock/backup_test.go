// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/creack/pty"

	"paddock/internal/data/datadir"
	"paddock/internal/data/storage"
	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
	"paddock/proto"
	"paddock/zk"
)

// dataWithZnodes returns a data directory whose snapshot has n znodes of 100 bytes, a thousand to a parent.
func dataWithZnodes(t testing.TB, n int) string {
	dir := t.TempDir()
	store, err := storage.Open(storage.Options{DataDir: dir, AutocreateDir: true})
	must(t, err)
	defer store.Close()
	w, err := store.CreateSnapshot(1)
	must(t, err)
	w.Sessions(0, func(func(int64, int32) bool) {})
	w.ACLs(0, func(func(int64, []proto.ACL) bool) {})
	const openACL = -1
	path, data, stat := []byte{}, make([]byte, 100), new(proto.StatPersisted)
	w.Node(path, nil, openACL, stat) // Finish reports an error
	for i := range n {
		if path = fmt.Appendf(path[:0], "/%d", i/1000); i%1000 != 0 {
			path = fmt.Appendf(path, "/%d", i%1000)
		}
		w.Node(path, data, openACL, stat)
	}
	_, _, err = w.Finish(1, nil)
	must(t, err)
	note := fmt.Appendf(nil, `{"dataDir":%q,"dataLogDir":%[1]q}`, dir) // shows that there are no logs elsewhere
	must(t, os.WriteFile(datadir.ServerNotePath(dir), note, 0o600))
	return dir
}

// showingProgress starts cmd with a terminal for its messages, and waits until that shows text.
func showingProgress(t *testing.T, cmd *exec.Cmd, text string) (*process.Process, *servertest.Log) {
	t.Helper()
	reader, tty, err := pty.Open()
	must(t, err)
	cmd.Stderr = tty
	p, err := process.Start(cmd)
	must(t, err)
	t.Cleanup(func() { p.Kill(); tty.Close(); reader.Close() })
	screen := new(servertest.Log)
	go io.Copy(screen, reader)
	servertest.Await(t, text, func() bool { return strings.Contains(screen.String(), text) })
	return p, screen
}

func TestBackupNamesANewDestinationOnlyOnATerminal(t *testing.T) {
	t.Parallel()
	const notice = "creating the backup directory "
	from := dataWithZnodes(t, 1)
	for name, flags := range map[string][]string{"single backup": nil, "chains": {"--keep-for", "7d"}} {
		t.Run(name, func(t *testing.T) {
			dir, err := filepath.EvalSymlinks(t.TempDir())
			must(t, err)
			command := func(to string) *exec.Cmd {
				cmd := paddock(append([]string{"backup", to, "--from", from}, flags...)...)
				cmd.Dir = dir
				return cmd
			}
			if out := outputOnTerminal(t, command("list")); !strings.Contains(out, notice+filepath.Join(dir, "list")) {
				t.Errorf("new directory: %q", out)
			}
			if out := outputOnTerminal(t, command("list")); strings.Contains(out, notice) {
				t.Errorf("existing directory: %q", out)
			}
			out, err := command("piped").CombinedOutput()
			if err != nil || strings.Contains(string(out), notice) {
				t.Errorf("without a terminal: %q, %v", out, err)
			}
		})
	}
}

func TestBackupToAnArchiveNameGetsAHint(t *testing.T) {
	t.Parallel()
	from := dataWithZnodes(t, 1)
	for name, want := range map[string]bool{"x.tar": true, "x.tar.gz": true, "x": false} {
		out := outputOnTerminal(t, paddock("backup", filepath.Join(t.TempDir(), name), "--from", from))
		if strings.Contains(out, "paddock backup - >") != want {
			t.Errorf("%s: %q", name, out)
		}
	}
}

// outputOnTerminal runs cmd, which must succeed, and returns what it printed on its terminal.
func outputOnTerminal(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	screen, err := pty.Start(cmd)
	must(t, err)
	defer screen.Close()
	out, _ := io.ReadAll(screen) // Linux reports the end as EIO
	err = cmd.Wait()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return string(out)
}

func TestBackupAndRestoreOnATerminal(t *testing.T) {
	t.Parallel()
	dir, to, temp := t.TempDir(), t.TempDir(), t.TempDir()
	cmd := paddock("backup", "--from", dataWithZnodes(t, 5000), dir)
	if p, screen := showingProgress(t, cmd, "copying [====================] 100%"); p.Wait(t) != 0 {
		t.Fatal(screen)
	}

	cmd = paddock(cmd.Args[2:]...)
	if p, screen := showingProgress(t, cmd, "checking logs"); p.Wait(t) != 0 || !strings.HasPrefix(screen.String(), "\rchecking the") {
		t.Fatalf("the second run shows %q", screen)
	}

	cmd = paddock("restore", "--from", "-", "--to", to)
	cmd.Env = append(os.Environ(), "TMPDIR="+temp)
	_, err := cmd.StdinPipe() // stays silent
	must(t, err)
	p, screen := showingProgress(t, cmd, "receiving")
	status := p.Stop(t, os.Interrupt)
	screen.Await(t, "interrupted: no data was changed")
	if left, _ := filepath.Glob(filepath.Join(temp, "*")); status != 1 || len(left) > 0 {
		t.Errorf("exit status %d, and it has left %v", status, left)
	}

	cmd = paddock("restore", "--from", dir, "--to", to)
	if p, screen := showingProgress(t, cmd, "writing [====================] 100%"); p.Wait(t) != 0 {
		t.Fatal(screen)
	}
}

// BenchmarkWritesDuringBackup reports the latencies of writes before, during and after a backup
// to the server's own disk. PADDOCK_BACKUP_ZNODES replaces the million znodes.
func BenchmarkWritesDuringBackup(b *testing.B) {
	n, _ := strconv.Atoi(os.Getenv("PADDOCK_BACKUP_ZNODES"))
	s := servertest.Start(b, servertest.Options{Command: paddock("server").Args, DataDir: dataWithZnodes(b, cmp.Or(n, 1_000_000))})
	c, err := zk.Connect(b.Context(), s.Addr())
	must(b, err)
	defer c.Close()
	report := func(when string, d []time.Duration) {
		slices.Sort(d)
		b.ReportMetric(ms(d[len(d)/2]), "ms-p50-"+when)
		b.ReportMetric(ms(d[len(d)*99/100]), "ms-p99-"+when)
	}
	idle := func() { time.Sleep(7 * time.Second) }
	before := writeTimesDuring(b, c, idle)
	var during []time.Duration
	for b.Loop() {
		during = append(during, writeTimesDuring(b, c, func() {
			if out, err := paddock("backup", "--from", s.DataDir, b.TempDir()).CombinedOutput(); err != nil {
				b.Errorf("%v: %s", err, out)
			}
		})...)
	}
	report("before", before)
	report("during", during)
	report("after", writeTimesDuring(b, c, idle))
}

// writeTimesDuring returns the latencies of 500 writes a second while f runs. No write waits for an earlier one.
func writeTimesDuring(t testing.TB, c *zk.Client, f func()) (times []time.Duration) {
	var wg sync.WaitGroup
	var mu sync.Mutex
	done, data := make(chan struct{}), make([]byte, 100)
	go func() { f(); close(done) }()
	for tick := time.Tick(2 * time.Millisecond); ; {
		select {
		case <-done:
			wg.Wait()
			return times
		case <-tick:
		}
		began := time.Now()
		wg.Go(func() {
			if _, err := c.Set(t.Context(), "/0", data, -1); err != nil {
				t.Error(err)
			}
			mu.Lock()
			defer mu.Unlock()
			times = append(times, time.Since(began))
		})
	}
}
