// SPDX-License-Identifier: Apache-2.0

package vmlab

import (
	"fmt"
	"testing"
)

const mainPID = "systemctl show --value --property=MainPID paddock"

// The scenarios build on each other.
func TestFreshInstall(t *testing.T) {
	g := newGuest(t)
	g.install()
	g.scenario("without a data disk", func(t *testing.T, g *guest) {
		g.run(`printf '%s\n' snapCount=100 unknownKey=1 >>/etc/zookeeper/zoo.cfg; systemctl enable --now paddock`)
		newLedger(t, g.servers[0]).write(10)
		g.await("journalctl -u paddock -o cat -p warning..warning | grep '^time=.*unknownKey'")
		g.await("journalctl -u paddock -o cat -p info..info | grep '^time=.*msg=serving'")
	})
	g.scenario("late disk", lateDisk)
	g.scenario("removal", func(t *testing.T, g *guest) {
		pid := g.run("systemctl start paddock; " + mainPID)
		g.run("dpkg --purge paddock; test ! -e /proc/" + pid + "; ls /var/lib/paddock/version-2/log.*")
		g.expect("find /etc -name '*paddock*'", "")
	})
}

// hideDisk stops the service, and changes the label by which systemd finds an ext4 disk.
func (g *guest) hideDisk(device string) {
	g.t.Helper()
	g.run(fmt.Sprintf("systemctl stop paddock; umount %[1]s; e2label %[1]s hidden; udevadm trigger --settle %[1]s", "/dev/"+device))
}

// revealDisk checks that the service's start is waiting for a hidden disk, and then restores the label.
func (g *guest) revealDisk(device string) {
	g.t.Helper()
	// Once its other dependencies are up, only this disk can hold the service back.
	g.run(fmt.Sprintf(`systemctl start network-online.target $(grep ^LABEL /etc/fstab | grep -v =%s | cut -d ' ' -f 2)`, device))
	g.run("systemctl list-jobs paddock.service | grep 'start *waiting'")
	g.run(fmt.Sprintf("e2label /dev/%[1]s %[1]s; udevadm trigger /dev/%[1]s", device))
}

func lateDisk(t *testing.T, g *guest) {
	g.run("systemctl stop paddock")
	g.addDisk("vdb", "ext4", "/var/lib/paddock")
	g.run("chown zookeeper /var/lib/paddock; systemctl start paddock")
	l := newLedger(t, g.servers[0])
	l.write(100)
	g.hideDisk("vdb")
	g.reboot()
	g.revealDisk("vdb")
	l.verify("a reboot with a late disk")

	pid := g.run(mainPID)
	g.run("mount -o remount,noatime /var/lib/paddock")
	l.write(300) // several snapshots
	g.expect(mainPID, pid)

	// systemd cannot wait for a disk that a script mounts, so the server must protect it.
	const checksums = "find /var/lib/paddock -type f -exec cksum {} + | sort"
	before := g.run("systemctl stop paddock; " + checksums)
	g.run(`umount /dev/vdb; sed -i /vdb/d /etc/fstab
		mkdir /run/systemd/system/paddock.service.d
		printf '[Service]\nRestart=no\n' >/run/systemd/system/paddock.service.d/once.conf
		systemctl daemon-reload; systemctl start paddock; mount /dev/vdb /var/lib/paddock`)
	stop := newLedger(t, g.servers[0]).startLoad()
	g.await("systemctl is-failed paddock")
	stop()
	g.await("journalctl -u paddock -o cat -p err | grep '^paddock: .*beneath the mount'")
	g.expect(checksums, before)
	g.run("systemctl start paddock")
	l.verify("a mount over the running server")
}

// One disk is mounted above dataDir, and the other below dataLogDir.
func TestUpgradeOfSwitchedHost(t *testing.T) {
	g := newGuest(t)
	g.addDisk("vdb", "ext4", "/srv/disk")
	g.addDisk("vdc", "ext4", "/srv/logs/version-2")
	g.run(`mkdir /etc/zookeeper /srv/disk/data; chown -R daemon /srv
		printf '%s\n' dataDir=/srv/disk/data dataLogDir=/srv/logs clientPort=2181 preAllocSize=256 >/etc/zookeeper/zoo.cfg
		printf '%s\n' [Service] User=daemon 'ExecStart=/bin/sleep infinity' >/etc/systemd/system/zookeeper.service
		printf '# checked %s\n' /srv/disk/data /srv/logs >/etc/default/paddock
		systemctl start zookeeper
		dpkg --install previous.deb`)
	g.run("/usr/share/paddock/switch-unit")
	l := newLedger(t, g.servers[0])
	l.write(100)

	pid := g.run(mainPID)
	g.run("dpkg --install paddock.deb")
	g.expect(mainPID, pid) // an upgrade of all hosts at once must not stop an ensemble
	for _, device := range []string{"vdb", "vdc"} {
		l.write(100)
		g.hideDisk(device)
		g.run("systemctl start --no-block paddock")
		g.revealDisk(device)
		l.verify("an upgrade and a late " + device)
	}
	g.expect("stat -c %U /proc/$("+mainPID+")", "daemon")
}
