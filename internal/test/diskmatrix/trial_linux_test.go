// SPDX-License-Identifier: Apache-2.0

package diskmatrix

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
	"paddock/zk"
)

// A trial plays one row. Like a service manager, it restarts servers that exit.
type trial struct {
	accident
	t        *testing.T
	ending   string
	interval time.Duration // between a server's checks of its files
	servers  []*servertest.Server
	victims  []*servertest.Server

	mu    sync.Mutex
	acked []string // names of children of the root
}

func newTrial(t *testing.T, r row, command []string, interval time.Duration) *trial {
	tr := &trial{t: t, ending: r.ending, interval: interval}
	tr.accident = cmp.Or(accidents[r.accident], planned[r.accident])
	top := t.TempDir()
	opt := servertest.Options{Command: command, Settings: map[string]string{"preAllocSize": "64"}}
	if r.scope == standalone {
		tr.servers = []*servertest.Server{servertest.New(t, opt)}
	} else {
		tr.servers = servertest.NewEnsemble(t, "ppp", opt).Servers
	}
	tr.victims = tr.servers
	if r.scope == oneMember {
		tr.victims = tr.servers[2:] // the likeliest leader
	}
	for _, s := range tr.servers {
		home := filepath.Join(top, fmt.Sprint(s.ID))
		s.DataDir = filepath.Join(home, "data")
		s.LosesFiles = slices.Contains(tr.victims, s)
		if tr.logDir {
			s.Settings["dataLogDir"] = filepath.Join(home, "log")
		}
		tr.shell(top, fmt.Sprintf("mkdir -p %d/data; echo %[1]d >%[1]d/data/myid", s.ID))
		t.Cleanup(func() {
			for _, name := range []string{"data", "log", "disk"} {
				syscall.Unmount(filepath.Join(home, name), syscall.MNT_DETACH) // most are not mount points
			}
		})
	}
	return tr
}

func (tr *trial) play() outcome {
	tr.write()
	tr.stop(syscall.SIGTERM, tr.servers...)
	tr.run(tr.setup, tr.victims...)
	for range tr.restarts {
		tr.write()
		tr.stop(syscall.SIGTERM, tr.servers...)
	}
	tr.write()
	before := tr.takeAcked()
	if tr.boot != "" {
		tr.bootWithoutDisk()
	}
	stopWriters := tr.startWriters()
	defer stopWriters()
	if tr.boot != "" {
		tr.mountLate()
	} else {
		tr.run(tr.prepare, tr.victims...)
		tr.write()
		tr.hit(tr.running)
	}
	if tr.revert != "" {
		tr.renamed = false // version-2 is back, so the repair must now succeed
		tr.hit(tr.revert)
	}
	tr.write()
	stopWriters()
	tr.restart()
	return tr.verify(before, tr.takeAcked())
}

// hit runs an accident on each victim, and waits for the repairs.
func (tr *trial) hit(script string) {
	repairs := func(s *servertest.Server) int { return len(s.Log.Lines("data files repaired")) }
	earlier := map[int]int{}
	for _, s := range tr.victims {
		earlier[s.ID] = repairs(s)
		tr.run(script, s)
		if tr.moves != "" {
			tr.editConfig(s)
		}
		if !tr.together {
			tr.write()
		}
	}
	time.Sleep(tr.interval) // a check must follow the end of the script
	for _, s := range tr.victims {
		tr.await("a repair", func() bool {
			switch {
			case tr.renamed:
				return len(s.Log.Lines("version-2 was renamed")) > 0
			case tr.harmless && tr.moves != "": // the old path stays missing
				return len(s.Log.Lines("cannot repair")) > 0
			}
			done := repairs(s)
			return (tr.harmless || done > earlier[s.ID]) && done == len(s.Log.Lines(process.RepairWarning))
		})
	}
}

// editConfig makes the next start of a server use the directory "new".
func (tr *trial) editConfig(s *servertest.Server) {
	dir := filepath.Join(filepath.Dir(s.DataDir), "new")
	if tr.moves == "dataDir" {
		s.DataDir = dir
	} else {
		s.Settings[tr.moves] = dir
	}
	if err := os.Remove(s.ConfigFile()); err != nil { // a member would keep its file
		tr.t.Fatal(err)
	}
}

func (tr *trial) bootWithoutDisk() {
	tr.stop(syscall.SIGKILL, tr.victims...)
	tr.run(tr.boot, tr.victims...)
	tr.run("find . -name 'snapshot.*' -exec touch -d '3 days ago' {} +", tr.victims...)
	time.Sleep(1100 * time.Millisecond) // the server compares the times of directories in whole seconds
	if !tr.refuses {
		tr.write()
	} else if tr.supervise(3*time.Second, tr.serving) {
		tr.t.Error("the servers started without their logs")
	}
}

// mountLate mounts the real disks in turn, and waits until the servers have restarted on them.
func (tr *trial) mountLate() {
	for _, s := range tr.victims {
		stale := s.Process()
		tr.run(tr.running, s)
		if !tr.refuses {
			tr.await("a server to notice its disk", stale.Exited)
			tr.supervise(3*time.Second, tr.serving) // it may join the members that still have stale files
		}
	}
	tr.write()
	tr.takeAcked() // writes to the wrong disk do not count
}

func (tr *trial) restart() {
	if tr.ending != rolling {
		tr.run(tr.last, tr.victims...)
		tr.stop(map[string]syscall.Signal{restart: syscall.SIGTERM, kill: syscall.SIGKILL}[tr.ending], tr.servers...)
		tr.run(tr.stopped, tr.victims...)
		return
	}
	leader := max(0, slices.IndexFunc(tr.servers, func(s *servertest.Server) bool { return s.Mode() == "leader" }))
	for _, s := range slices.Concat(tr.servers[leader:], tr.servers[:leader]) {
		tr.run(tr.last, s)
		tr.stop(syscall.SIGTERM, s)
		tr.run(tr.stopped, s)
		tr.supervise(servertest.Patience, tr.serving)
	}
}

func (tr *trial) verify(before, after []string) (worst outcome) {
	for _, s := range tr.servers {
		var children []string
		list := func(ctx context.Context, c *zk.Client) (err error) {
			children, err = c.Children(ctx, "/")
			return err
		}
		missing := func(name string) bool { return !slices.Contains(children, name) }
		switch {
		case !tr.supervise(servertest.Patience, func() bool { return withSession(tr.t.Context(), s, list) == nil }):
			worst = max(worst, down)
		case slices.ContainsFunc(before, missing):
			worst = max(worst, oldLost)
		case slices.ContainsFunc(after, missing):
			worst = max(worst, newLost)
		}
	}
	return worst
}

// supervise keeps the servers running until done reports true, and reports whether it did in time.
func (tr *trial) supervise(timeout time.Duration, done func() bool) bool {
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		for _, s := range tr.servers {
			if s.Running() && !s.Process().Exited() {
				continue
			}
			s.Kill()
			if err := s.Launch(); err != nil {
				tr.t.Fatal(err)
			}
		}
		if done() {
			return true
		}
	}
	return false
}

func (tr *trial) await(what string, done func() bool) {
	tr.t.Helper()
	if !tr.supervise(servertest.Patience, done) {
		tr.t.Fatal("timed out waiting for ", what)
	}
}

func (tr *trial) serving() bool {
	return !slices.ContainsFunc(tr.servers, func(s *servertest.Server) bool { return s.Mode() == "" })
}

func (tr *trial) stop(signal syscall.Signal, servers ...*servertest.Server) {
	for _, s := range servers {
		s.Process().Signal(signal)
	}
	for _, s := range servers {
		s.Process().Wait(tr.t)
	}
}

func (tr *trial) run(script string, servers ...*servertest.Server) {
	for _, s := range servers {
		tr.shell(filepath.Dir(s.DataDir), script)
	}
}

// prelude defines forms of cp -a and rm -r that succeed although the server creates and renames files meanwhile.
const prelude = `
copy() { cp -a "$1" "$2" || { rm -r "$2"; cp -a "$1" "$2"; }; }
delete() { mv "$1" deleted; rm -r deleted; }
`

func (tr *trial) shell(dir, script string) {
	cmd := exec.Command("sh", "-ec", prelude+script)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		tr.t.Fatalf("%s: %v\n%s", script, err, out)
	}
}
