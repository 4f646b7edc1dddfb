// SPDX-License-Identifier: Apache-2.0

package vmlab

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
	"paddock/zk"
)

// members are three copies of the package's unit.
const members = "paddock1 paddock2 paddock3"

func TestEnsemble(t *testing.T) {
	g := newGuest(t)
	g.install()
	g.addDisk("vdb", "ext4", "/ext4")
	g.addDisk("vdc", "xfs", "/xfs")
	g.run(`for id in 1 2 3; do
			sed "s/zoo.cfg/$id.cfg/; /^Description/a RequiresMountsFor=/ext4 /xfs" \
				/usr/lib/systemd/system/paddock.service >/etc/systemd/system/paddock$id.service
		done
		systemctl enable --no-reload ` + members)
	g.scenario("frozen leader", frozenLeader)
	g.scenario("clock steps", clockSteps)
	for _, fileSystem := range []string{"ext4", "xfs"} {
		g.scenario("power cut on "+fileSystem, func(t *testing.T, g *guest) {
			l := g.newEnsemble(fileSystem, "snapCount=200")
			g.cutPowerUnderLoad(l)
			l.write(50)
			l.verify("a power cut")
		})
	}
	// This control shows that the scenarios above would notice a missing fsync.
	g.scenario("power cut without fsync", func(t *testing.T, g *guest) {
		l := g.newEnsemble("ext4", "forceSync=no")
		g.cutPowerUnderLoad(l)
		lost := l.lost(g.servers[0])
		t.Logf("lost %d of %d writes", lost, len(l.acknowledged()))
		if lost == 0 {
			t.Error("unsynced writes have survived the power cut")
		}
	})
}

// newEnsemble restarts the members with empty directories and one more setting.
func (g *guest) newEnsemble(fileSystem, setting string) *ledger {
	g.t.Helper()
	g.run(fmt.Sprintf(`systemctl stop %[1]s
		for id in 1 2 3; do
			dir=/%[2]s/$id
			rm -rf $dir; install -d -o zookeeper $dir; echo $id >$dir/myid
			printf '%%s\n' dataDir=$dir clientPort=218$id admin.enableServer=false preAllocSize=256 \
				tickTime=2000 initLimit=30 syncLimit=10 %[3]s \
				server.1=127.0.0.1:2881:3881 server.2=127.0.0.1:2882:3882 server.3=127.0.0.1:2883:3883 >/etc/zookeeper/$id.cfg
		done
		sync; systemctl start %[1]s`, members, fileSystem, setting))
	return newLedger(g.t, g.servers...)
}

func (g *guest) cutPowerUnderLoad(l *ledger) {
	g.t.Helper()
	stop := l.startLoad()
	l.awaitWrites(500)
	g.cutPower()
	stop()
	g.boot()
}

func frozenLeader(t *testing.T, g *guest) {
	l := g.newEnsemble("ext4", "")
	stop := l.startLoad()
	l.awaitWrites(50)
	var id int
	await(t, func() error {
		id = 1 + slices.IndexFunc(g.servers, func(addr string) bool { return process.Mode(addr) == "leader" })
		if id == 0 {
			return errors.New("no leader")
		}
		return nil
	})
	g.run(fmt.Sprintf("systemctl freeze paddock%d", id))
	l.awaitWrites(50)
	g.run(fmt.Sprintf("systemctl thaw paddock%d", id))
	l.awaitWrites(50)
	stop()
	l.verify("a frozen leader")
}

func clockSteps(t *testing.T, g *guest) {
	const undo = "paddock undo --from /etc/zookeeper/1.cfg --server 127.0.0.1:2181 "
	const backup = "paddock backup --from /etc/zookeeper/1.cfg /root/backups --keep-for 7d"
	l := g.newEnsemble("ext4", "")
	l.write(100)
	c := servertest.Connect(t, g.servers[0], zk.WithSessionTimeout(sessionTimeout))
	_, err := c.Create(t.Context(), "/lock", nil, zk.OpenACL, zk.Ephemeral)
	must(t, err)
	g.run(backup)
	const now = "date -u +%FT%T.%3NZ"
	since := g.run("paddock cli create /misdated kept >/dev/null 2>&1; " + now)
	until := g.run(`{ paddock cli ls /misdated; date --set='+1 day'; paddock cli delete /misdated
		date --set='-1 day'; paddock cli create /after; } >/dev/null 2>&1; ` + now)
	g.run(undo + "/misdated --since " + since + " --until " + until)
	g.expect("paddock cli get /misdated", "kept")

	for _, step := range []string{"+365 days", "-365 days", "-8 hours", "+8 hours"} {
		stop := l.startLoad()
		l.awaitWrites(20)
		g.run("date --set='" + step + "'")
		l.awaitWrites(50)
		stop()
		l.verify("a clock step of " + step)
		g.run(backup)
	}
	g.run("paddock cli stat /lock") // no step has expired the session

	moment := g.run("paddock cli create /config kept >/dev/null 2>&1; " + backup + " >/dev/null 2>&1; " + now)
	g.run("paddock cli delete /config; " + undo + "/config --since " + moment)
	g.expect("paddock cli get /config", "kept")
	g.run("paddock restore --from /root/backups --to /root/restored --at " + moment)
	g.expect("paddock get /config --from /root/restored 2>/dev/null", "kept")
}
