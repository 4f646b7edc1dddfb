// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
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

	"paddock/internal/data/storage"
	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
	"paddock/proto"
	"paddock/zk"
)

// dataWithZnodes returns a data directory whose snapshot has n znodes of 100 bytes, a thousand to a parent.
func dataWithZnodes(t *testing.T, n int) string {
	dir := t.TempDir()
	store, err := storage.Open(storage.Options{DataDir: dir, AutocreateDir: true})
	must(t, err)
	defer store.Close()
	w, err := store.CreateSnapshot(1)
	must(t, err)
	w.Sessions(0, func(func(int64, int32)) {})
	w.ACLs(0, func(func(int64, []proto.ACL)) {})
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

// A backup to the server's own disk may raise the p99 of writes by half.
func TestBackupWithoutAStall(t *testing.T) {
	n, _ := strconv.Atoi(os.Getenv("PADDOCK_BACKUP_ZNODES"))
	if n == 0 {
		t.Skip("a measurement: set PADDOCK_BACKUP_ZNODES=10000000")
	}
	s := servertest.Start(t, servertest.Options{Command: paddock("server").Args, DataDir: dataWithZnodes(t, n)})
	c, err := zk.Connect(t.Context(), s.Addr())
	must(t, err)
	defer c.Close()
	idle := func() { time.Sleep(7 * time.Second) }
	before := writeTimesDuring(t, c, idle)
	with := writeTimesDuring(t, c, func() {
		began := time.Now()
		out, err := paddock("backup", "--from", s.DataDir, t.TempDir()).CombinedOutput()
		if t.Logf("in %v: %s", time.Since(began), out); err != nil {
			t.Error(err)
		}
	})
	after := writeTimesDuring(t, c, idle)
	p99 := func(name string, d []time.Duration) float64 {
		slices.Sort(d)
		t.Logf("%s a backup: %d writes, p50 %v, p99 %v, longest %v", name, len(d), d[len(d)/2], d[len(d)*99/100], d[len(d)-1])
		return d[len(d)*99/100].Seconds()
	}
	ratio := p99("with", with) / min(p99("before", before), p99("after", after)) // noise must not pass the test
	if t.Logf("the ratio of p99 is %.2f", ratio); ratio > 1.5 {
		t.Error("want at most 1.5")
	}
}

// writeTimesDuring returns the latencies of 500 writes a second while f runs. No write waits for an earlier one.
func writeTimesDuring(t *testing.T, c *zk.Client, f func()) (times []time.Duration) {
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
