// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"paddock/internal/consensus/quorum"
	"paddock/internal/data/datadir"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

func (p *pods) backup(id int) string {
	p.t.Helper()
	dir := p.t.TempDir()
	if out, err := paddock("backup", "--from", p.all[id].dir+"/data,"+p.all[id].dir+"/data/log", "--uncommitted", dir).CombinedOutput(); err != nil {
		p.t.Fatalf("%v: %s", err, out)
	}
	return dir
}

func TestSingleContainerWaitsForItsBackup(t *testing.T) {
	p := newPods(t, 1)
	p.found(1)
	backup := p.backup(1)
	p.extra = "members.found=false"
	p.roll(1)
	p.have(1, 1)
	p.lose(1)
	p.hasty = true
	p.start(1)
	p.waits(1, "this is not the first installation")
	p.recover(1, "recovered", "--from", backup)
	p.have(1, 1)
}

func TestOnlyAnObserverHasData(t *testing.T) {
	p := newPods(t, 3)
	voter := p.all[3].line
	p.all[3].line = strings.Replace(voter, ";", ":observer;", 1)
	p.found(1, 2, 3)
	p.have(2, 3)
	p.kill(3)
	p.lose(1, 2)
	p.hasty = true
	p.start(1, 2)
	p.waits(1, "the servers [3] may have data")
	p.start(3)
	p.waits(1, "only the servers [3] have data, and they are not voters")
	p.recover(3, "this server is not a voter")
	p.kill(1, 2, 3)
	p.all[3].line = voter
	p.start(1, 2, 3)
	p.waits(3, "differs from the configuration")
	p.recover(3, "recovered")
	p.have(3, 1, 2, 3)
}

// A server with a fixed list would count the removed members in its quorums.
func TestMembersStayBesideAFixedList(t *testing.T) {
	p := newPods(t, 3)
	p.extra = "admin.control.enabled=true"
	p.found(1, 2, 3)
	p.have(3, 1, 2, 3)
	p.plain = []int{1}
	p.roll(1)
	p.cannotKeep("server 1 has static membership", "3")
	if _, err := os.Stat(p.all[1].dir + "/data/version-2/.paddock.members"); err == nil {
		t.Error("a server with a fixed list keeps members that it does not update")
	}
	p.plain = nil
	p.roll(1)
	p.keep("removed [1 2]; voters [3]", "3")
}

// The disks of all containers have not come back after a reboot.
func TestContainersRememberTheirEnsemble(t *testing.T) {
	p := newPods(t, 2)
	p.stay, p.hasty = true, true // the first zoo.cfg stays too
	p.found(1, 2)
	for id := 1; id <= 2; id++ {
		servertest.Await(t, "the record", func() bool { _, err := os.Stat(p.all[id].dir + "/conf/.paddock.founded"); return err == nil })
	}
	p.lose(1, 2)
	p.start(1, 2)
	p.waits(1, "this is not the first installation")
	p.waits(2, "this is not the first installation")
}

// Removed servers that take their list for the members could be a quorum of it.
func TestNoFixedListAfterKeepMembers(t *testing.T) {
	p := newPods(t, 3)
	p.extra = "admin.control.enabled=true"
	myid := func(id int, want string) {
		t.Helper()
		servertest.Await(t, "myid to be "+want, func() bool { text, _ := os.ReadFile(p.all[id].dir + "/data/myid"); return string(text) == want+"\n" })
	}
	p.found(1, 2, 3)
	p.have(3, 1, 2, 3)
	p.keep("removed [2 3]; voters [1]", "1")
	myid(3, "3 needs members.managed: the members are [1] []")
	p.kill(3)
	p.plain = []int{3}
	if out, err := p.command(3).CombinedOutput(); err == nil || !strings.Contains(string(out), "risks a split brain") {
		t.Errorf("a start with a fixed list: %v: %s", err, out)
	}
	p.plain = nil
	p.kill(2)
	p.start(3)
	p.serve(3)

	// The lists and the members agree again.
	p.size = 1
	p.roll(1)
	myid(1, "1")
}

// keep-members names the present members while the ensemble waits for new ones.
func TestKeepMembersEndsAGrowth(t *testing.T) {
	p := newPods(t, 1)
	p.extra = "admin.control.enabled=true standaloneEnabled=false"
	p.found(1)
	p.have(1, 1)
	p.size = 2
	p.roll(1)
	if strings.Contains(p.log(1), "leadership transfer failed") {
		t.Error("the only voter warns that it has no successor")
	}
	p.keep("removed []; voters [1]", "1")
	servertest.Await(t, "the end of the wish", func() bool {
		text, _ := os.ReadFile(p.all[1].dir + "/data/version-2/.paddock.members")
		return strings.Contains(string(text), `"reached":"[1 2] []"`)
	})
	p.start(2)
	p.have(1, 2, 1)
}

// A myid that is mounted by itself cannot keep an older server from taking its list for the members.
func TestMembersStayWithoutADowngradeGuard(t *testing.T) {
	p := newPods(t, 3)
	p.extra = "admin.control.enabled=true"
	p.found(1, 2, 3)
	p.have(3, 1, 2, 3)
	blocker := p.all[2].dir + "/data/myid.tmp"
	must(t, os.Mkdir(blocker, 0o700))
	p.roll(2)
	p.cannotKeep("server 2 cannot write the downgrade guard", "1,2")

	p.kill(2)
	for _, c := range []struct {
		size  int
		extra string
	}{{5, ""}, {3, "reconfigEnabled=true"}} {
		p.size, p.extra = c.size, c.extra
		if out, err := p.command(2).CombinedOutput(); err == nil || !strings.Contains(string(out), "instead of mounting it") {
			t.Errorf("a start with %v: %v: %s", c, err, out)
		}
	}
	p.extra = "admin.control.enabled=true"
	must(t, os.Remove(blocker))
	must(t, os.Truncate(p.all[2].dir+"/data/myid", 0)) // the mount point stays
	p.start(2)
	p.serve(2)
	p.keep("removed [3]; voters [1 2]", "1,2")
}

func TestClientsChangeTheMembersWithoutADowngradeGuard(t *testing.T) {
	p := newPods(t, 3)
	p.extra = "reconfigEnabled=true skipACL=yes"
	block := func(ids ...int) {
		for _, id := range ids {
			must(t, os.MkdirAll(p.all[id].dir+"/data/myid.tmp", 0o700))
			must(t, os.WriteFile(p.all[id].dir+"/data/myid", fmt.Append(nil, id), 0o600))
		}
	}
	block(1, 2, 3)
	p.found(1, 2, 3)
	ctx, c := p.client(1)
	defer c.Close()
	servertest.Await(t, "two voters", func() bool {
		_, _, _ = c.Reconfig(ctx, zk.Reconfiguration{Leaving: []string{"3"}, Version: -1}) // the reply may be lost
		text, _, err := c.Get(ctx, "/zookeeper/config")
		return err == nil && !strings.Contains(string(text), "server.3")
	})

	// They are not managed, and still begin only once.
	p.lose(1, 2)
	p.extra += " members.found=false"
	block(1, 2)
	p.start(1, 2)
	p.waits(1, "does not vote until it has synced from a leader")
	p.waits(2, "does not vote until it has synced from a leader")
}

func TestMountedConfigurationIsManaged(t *testing.T) {
	p := newPods(t, 2)
	p.stay = true
	for id := 1; id <= 2; id++ {
		dir := p.all[id].dir
		must(t, os.Mkdir(dir+"/conf", 0o700))
		must(t, os.WriteFile(dir+"/conf/zoo.cfg", fmt.Appendf(nil, "dataDir=%s/data\ntickTime=200\ninitLimit=200\nsyncLimit=200\n"+
			"quickFailover=false\nmaxSessionTimeout=40000\nadmin.enableServer=false\n%s\n%s\n", dir, p.all[1].line, p.all[2].line), 0o600))
	}
	p.found(1, 2)
	p.have(2, 1, 2)
}

// A growth is taken back while its reconfig is on the leader's disk alone. The election then needs the new server.
func TestProposedVoterStartsAfterItsListHasLostIt(t *testing.T) {
	p := newPods(t, 2)
	p.extra = "admin.control.enabled=true"
	p.found(1, 2)
	p.have(2, 1, 2)
	p.keep("removed [2]; voters [1]", "1")
	p.have(1, 1, 2)
	p.kill(1, 2)

	dataDir := p.all[1].dir + "/data"
	note := datadir.InspectMembers(vfs.OS, dataDir).Note
	committed, err := quorum.Parse(note.Committed)
	must(t, err)
	note.Seen = fmt.Sprintf("%s\n%s\nversion=%x", p.all[1].line, p.all[2].line, committed.Version+1)
	note.Reached = ""
	must(t, datadir.WriteMembers(vfs.OS, dataDir, note, committed.Roles()))

	p.size = 1
	p.start(1, 2)
	p.serve(1, 2)
	p.have(1, 1)
	if !strings.Contains(p.log(2), "is using its line from an earlier membership") {
		t.Error("server 2 does not say that its list lacks it")
	}
}
