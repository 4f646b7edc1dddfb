// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
	"paddock/internal/test/testport"
	"paddock/zk"
)

// pods runs paddock container as an orchestrator does: only the volumes outlive a restart.
type pods struct {
	t     *testing.T
	all   map[int]*pod
	size  int      // of ZOO_SERVERS, for the next start
	extra string   // of ZOO_CFG_EXTRA
	env   []string // further variables
	plain []int    // the servers that start with a fixed list
	stay  bool     // the containers are restarted, and keep their own files

	// hasty starts the servers with a syncLimit of a second. A server says why it waits after half of it, and
	// recovers after all of it. A stall of the machine may then cost the leader, which the test must tolerate.
	hasty bool
}

type pod struct {
	line, addr, admin, dir string
	process                *process.Process
}

func newPods(t *testing.T, size int) *pods {
	t.Parallel()
	p := &pods{t: t, all: map[int]*pod{}, size: size}
	for id := 1; id <= 7; id++ {
		addr := fmt.Sprint("127.0.0.1:", testport.Free(t))
		p.all[id] = &pod{addr: addr, admin: fmt.Sprint(testport.Free(t)), dir: t.TempDir(),
			line: fmt.Sprintf("server.%d=127.0.0.1:%d:%d;%s", id, testport.Free(t), testport.Free(t), addr)}
	}
	t.Cleanup(func() {
		for id := range p.all {
			if p.kill(id); t.Failed() {
				t.Logf("server %d:\n%s", id, p.log(id))
			}
		}
	})
	return p
}

func (p *pods) command(id int, args ...string) *exec.Cmd {
	var lines []string
	for i := 1; i <= p.size; i++ {
		lines = append(lines, p.all[i].line)
	}
	dir := p.all[id].dir
	conf := p.t.TempDir()
	if p.stay {
		conf = dir + "/conf"
	}
	syncLimit := 200 // ticks; with it and without quick failover, a stall of the machine costs no leader
	if p.hasty {
		syncLimit = 5
	}
	cmd := paddock(append([]string{"container"}, args...)...)
	cmd.Args = slices.Delete(cmd.Args, 1, 2) // a recovery runs the program again, and only the variable lasts
	cmd.Env = append(os.Environ(), mainVariable+"=1", fmt.Sprint("ZOO_MY_ID=", id), "ZOO_SERVERS="+strings.Join(lines, " "), "ZOO_CONF_DIR="+conf,
		"ZOO_DATA_DIR="+dir+"/data", "ZOO_DATA_LOG_DIR="+dir+"/data/log", "ZOO_LOG_DIR="+dir, "ZOO_TICK_TIME=200", "ZOO_INIT_LIMIT=200",
		fmt.Sprint("ZOO_SYNC_LIMIT=", syncLimit), "ZOO_CFG_EXTRA=quickFailover=false maxSessionTimeout=40000 forceSync=no preAllocSize=0 "+
			"admin.serverAddress=127.0.0.1 admin.serverPort="+p.all[id].admin+" "+p.extra+
			fmt.Sprint(" members.managed=", !slices.Contains(p.plain, id)))
	cmd.Env = append(cmd.Env, p.env...)
	return cmd
}

func (p *pods) start(ids ...int) {
	for _, id := range ids {
		var err error
		p.all[id].process, err = process.StartLogged(p.command(id), filepath.Join(p.all[id].dir, "log"))
		must(p.t, err)
	}
}

func (p *pods) kill(ids ...int) {
	for _, id := range ids {
		if running := p.all[id].process; running != nil {
			running.Kill()
			p.all[id].process = nil
		}
	}
}

// lose kills servers, and removes their volumes.
func (p *pods) lose(ids ...int) {
	p.kill(ids...)
	for _, id := range ids {
		must(p.t, os.RemoveAll(p.all[id].dir+"/data"))
		must(p.t, os.Remove(p.all[id].dir+"/log"))
	}
}

func (p *pods) roll(ids ...int) {
	for _, id := range ids {
		p.all[id].process.Stop(p.t, syscall.SIGTERM)
		p.start(id)
		p.serve(id)
	}
}

func (p *pods) log(id int) string {
	text, _ := os.ReadFile(filepath.Join(p.all[id].dir, "log"))
	return string(text)
}

func (p *pods) serve(ids ...int) {
	p.t.Helper()
	for _, id := range ids {
		must(p.t, p.all[id].process.AwaitServing(p.all[id].addr))
	}
}

// await is servertest.Await for a condition that is costly, and often takes a second to come true.
func (p *pods) await(what string, ok func() bool) {
	p.t.Helper()
	servertest.Await(p.t, what, func() bool {
		if ok() {
			return true
		}
		time.Sleep(20 * time.Millisecond)
		return false
	})
}

// waits checks that a server says why it does not serve. See hasty.
func (p *pods) waits(id int, why string) {
	p.t.Helper()
	p.await(why, func() bool { return strings.Contains(p.log(id), why) })
	if mode := process.Mode(p.all[id].addr); mode != "" {
		p.t.Fatalf("server %d serves as %s", id, mode)
	}
}

func (p *pods) client(id int) (context.Context, *zk.Client) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), servertest.Patience)
	p.t.Cleanup(cancel)
	c, err := zk.Connect(ctx, p.all[id].addr)
	must(p.t, err)
	return ctx, c
}

// found starts a new ensemble, and writes a znode.
func (p *pods) found(ids ...int) {
	p.t.Helper()
	p.start(ids...)
	p.serve(ids...)
	ctx, c := p.client(ids[0])
	defer c.Close()
	p.await("the first znode", func() bool { // a hasty server may lose its leader meanwhile
		_, err := c.Create(ctx, "/kept", nil, zk.OpenACL, 0)
		return err == nil || errors.Is(err, zk.ErrNodeExists)
	})
}

// have waits until each server has that many voters, also on its volume, and checks that it has the znode.
func (p *pods) have(voters int, ids ...int) {
	p.t.Helper()
	for _, id := range ids {
		p.await(fmt.Sprint(voters, " voters at server ", id), func() bool {
			ctx, c := p.client(id)
			defer c.Close()
			text, _, err := c.Get(ctx, "/zookeeper/config")
			_, there, lost := c.Exists(ctx, "/kept")
			if err == nil && lost == nil && !there {
				p.t.Fatalf("server %d serves without the data", id)
			}
			members, _ := quorum.Parse(string(text))
			var kept struct{ Committed string }
			note, _ := os.ReadFile(p.all[id].dir + "/data/version-2/.paddock.members")
			saved := json.Unmarshal(note, &kept) == nil && strings.HasSuffix(kept.Committed, fmt.Sprintf("version=%x", members.Version))
			return there && saved && members.Version != 0 && len(members.Voters()) == voters
		})
	}
}

func (p *pods) recover(id int, want string, args ...string) {
	p.t.Helper()
	out, err := p.command(id, append([]string{"recover", "--timeout=1m"}, args...)...).CombinedOutput()
	beginsWant := func(success string) bool { return strings.HasPrefix(want, success) }
	succeeds := slices.ContainsFunc([]string{"recovered", "would", "The recovery", "No recovery", "This"}, beginsWant)
	if !strings.Contains(string(out), want) || (err == nil) != succeeds {
		p.t.Fatalf("recover at server %d: %v: %s", id, err, out)
	}
}

func (p *pods) keepCommand(args ...string) *exec.Cmd {
	for id := 1; id <= p.size; id++ {
		args = append(args, "--admin=127.0.0.1:"+p.all[id].admin)
	}
	return paddock(append([]string{"admin", "keep-members"}, args...)...)
}

func (p *pods) keep(want string, args ...string) {
	p.t.Helper()
	out, err := p.keepCommand(args...).CombinedOutput()
	if err != nil || !strings.Contains(string(out), want) {
		p.t.Fatalf("keep-members %v: %v: %s", args, err, out)
	}
}

// cannotKeep checks that keep-members fails for a reason. The command tries until its timeout.
// So that begins short, and grows until the leader's answer comes in time.
func (p *pods) cannotKeep(why string, args ...string) {
	p.t.Helper()
	for timeout := 200 * time.Millisecond; ; timeout *= 2 {
		out, err := p.keepCommand(append(args, fmt.Sprint("--timeout=", timeout))...).CombinedOutput()
		if err != nil && strings.Contains(string(out), why) {
			return
		}
		if err == nil || timeout > patience/2 {
			p.t.Fatalf("keep-members %v: %v: %s", args, err, out)
		}
	}
}

func TestContainersGrowAndShrink(t *testing.T) {
	p := newPods(t, 2)
	p.extra = "admin.control.enabled=true"
	p.found(1, 2)
	p.have(2, 1, 2)

	// The new servers are a quorum of their list, and the old ones are silent.
	p.kill(1, 2)
	p.size = 5
	p.hasty = true
	p.start(3, 4, 5)
	p.waits(5, "the servers [1 2] may have data")
	p.hasty = false
	p.size = 2
	p.start(1, 2)
	p.have(2, 3, 4, 5)
	p.size = 5
	p.roll(2, 1)
	p.have(5, 1, 2, 3, 4, 5)

	p.size = 3
	p.roll(5, 4, 3, 2, 1)
	p.have(3, 1, 2, 3)
	p.kill(4, 5, 3)
	p.have(3, 1, 2)

	// The removed servers return with their old volumes.
	p.size = 5
	p.start(3, 4, 5)
	p.serve(3, 4, 5)
	p.roll(2, 1)
	p.have(5, 1, 4, 5)

	// An operator removes members that the list still names, also the leader.
	p.keep("would remove [1 2]; voters [3 4 5]", "3,4,5", "--dry-run")
	p.cannotKeep("too few of the servers [6 7]", "6,7")
	p.cannotKeep("includes a server ID that the leader does not know", "3,4,55")
	p.keep("removed [1 2]; voters [3 4 5]", "3,4,5")
	p.keep("removed []; voters [3 4 5]", "3,4,5")
	p.roll(1, 3, 4, 5)
	p.have(3, 1, 2, 3, 4, 5)
	p.keep("removed [3 4 5]; voters [1 2]", "1,2")
	p.kill(3, 4, 5)
	p.have(2, 1, 2)

	ctx, c := p.client(1)
	defer c.Close()
	if _, _, err := c.Reconfig(ctx, zk.Reconfiguration{Leaving: []string{"5"}, Version: -1}); err == nil || !strings.Contains(err.Error(), "disabled") {
		t.Errorf("a client's reconfig: %v", err)
	}
}

func TestKeepMembersWaits(t *testing.T) {
	p := newPods(t, 3)
	p.extra = "admin.control.enabled=true"
	p.found(1, 2, 3)
	p.have(3, 1, 2, 3)
	p.keep("removed [3]; voters [1 2]", "1,2", "--wait")
	p.kill(3)
	p.have(2, 1, 2)
	p.keep("in the leader's server list\nremoved []; voters [1 2]", "1,2,3")
	p.cannotKeep("servers [3] have not joined", "1,2,3", "--wait")
	p.start(3)
	p.have(2, 3)
	p.keep("removed []; voters [1 2],", "1,2,3", "--voters=1,2,3,4")
	p.keep("removed []; voters [1 2 3]", "1,2,3", "--wait")
	p.keep("removed [3]; voters [1 2],", "1,2,101", "--voters=1,2,3")
}

// No server listens. The chart's Job gets its flags from variables.
func TestKeepMembersWithoutLeader(t *testing.T) {
	t.Parallel()
	admin := fmt.Sprint("--admin=127.0.0.1:", testport.Free(t))
	for _, c := range []struct {
		env, flags string
		status     int
		text       string
	}{
		{"", "", 1, "127.0.0.1:"},
		{"", "--voters=1,2 --timeout=1h", 0, "no voter needs to be removed"},
		{"PADDOCK_KEEP_VOTERS=1,2,3", "", 0, "no voter needs to be removed"},
		{"PADDOCK_KEEP_VOTERS=1,2,3,4", "", 1, "127.0.0.1:"},
		{"PADDOCK_KEEP_VOTERS=1", "--voters=4", 1, "127.0.0.1:"},
		{"PADDOCK_KEEP_WAIT=true", "--voters=1", 1, "127.0.0.1:"},
		{"PADDOCK_KEEP_WAIT=soon", "", 2, "PADDOCK_KEEP_WAIT"},
		{"", "--voters=all", 2, "not a list of server IDs"},
	} {
		cmd := paddock(append([]string{"admin", "keep-members", "1,2,3", admin, "--timeout=1ms"}, strings.Fields(c.flags)...)...)
		cmd.Env = append(cmd.Environ(), strings.Fields(c.env)...)
		if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != c.status || !strings.Contains(string(out), c.text) {
			t.Errorf("%s %s: %v, want status %d with %q: %s", c.env, c.flags, cmd.ProcessState, c.status, c.text, out)
		}
	}
}

// Compose starts all containers again at once.
func TestSingleContainerGrows(t *testing.T) {
	p := newPods(t, 1)
	p.found(1)
	p.kill(1)
	p.size = 3
	p.start(1, 2, 3)
	p.have(3, 1, 2, 3)
	p.kill(1, 2, 3)
	p.size = 7
	p.start(1, 2, 3, 4, 5, 6, 7)
	p.have(7, 1, 7)
}

func TestContainersLoseVolumes(t *testing.T) {
	p := newPods(t, 3)
	p.found(1, 2, 3)
	p.have(3, 1, 2, 3)
	p.recover(1, "this server has a leader")
	p.hasty = true
	p.roll(1)

	p.lose(3)
	p.kill(2)
	p.start(3)
	p.waits(3, "the servers [2] may have data")
	p.start(2)
	p.have(3, 3)

	p.lose(2, 3)
	p.start(2, 3)
	p.waits(2, "only the servers [1] have data")
	p.recover(2, "this server has no data")
	p.recover(1, "would continue with the voters [1 2 3]", "--dry-run")
	p.waits(2, "only the servers [1] have data")
	p.recover(1, "recovered")
	p.have(3, 1, 2, 3)

	ctx, owner := p.client(1)
	_, err := owner.Create(ctx, "/lock", nil, zk.OpenACL, zk.Ephemeral)
	must(t, err)
	defer owner.Detach() // it would keep a restored session alive
	backup := p.backup(1)
	p.lose(1, 2, 3)
	p.extra = "members.found=false readonlymode.enabled=true"
	p.start(1, 2, 3)
	p.waits(2, "this is not the first installation")
	p.recover(2, "would continue", "--from", backup, "--dry-run")
	p.recover(2, "recovered", "--from", backup)
	p.hold("kept", 2)
	if strings.Contains(p.log(1), "serving read-only clients") {
		t.Error("a server without data has served read-only clients")
	}
	p.have(3, 1, 2, 3)

	// A list that is cut short changes no member by itself.
	p.kill(1, 2, 3)
	p.recover(1, "server is running on this volume", "--timeout=1ms")
	p.size = 1
	p.start(1)
	servertest.Await(t, "the client port", func() bool { return strings.Contains(process.Word(p.all[1].addr, "srvr"), "not currently serving") })
	p.recover(1, "omits the voters [2,3]")
	p.recover(1, "add --gone=2,3", "--gone=2", "--dry-run")
	p.recover(1, "recovered", "--gone=2,3")
	p.have(1, 1)

	// The others return after all, and are a quorum of their own members.
	p.size = 3
	p.start(2, 3)
	for _, id := range []int{2, 3} {
		servertest.Await(t, "a replaced server to stay out", func() bool {
			return strings.Contains(p.log(id), "a recovery has replaced this server's ensemble; this server has")
		})
	}
	p.have(1, 1)

	// The operator takes the recovery back, at first while its server still runs.
	p.waits(2, "paddock container recover --take-back")
	p.kill(2)
	p.hasty = false // server 2 listens for long enough, also on a busy machine
	p.start(2)
	p.recover(2, "cannot be combined with --gone or --from", "--take-back", "--gone=1")
	p.recover(2, "This was a dry run", "--take-back", "--dry-run")
	p.recover(2, "server 1 of the recovered ensemble is still running", "--take-back")
	p.lose(1)
	p.recover(3, "The recovery is taken back", "--take-back")
	p.recover(3, "No recovery has excluded this server", "--take-back")
	p.recover(2, "The recovery is taken back", "--take-back")
	p.start(1)
	p.have(3, 1, 2, 3)
}
