// SPDX-License-Identifier: Apache-2.0

package vmlab

import "testing"

func TestMemoryMax(t *testing.T) {
	const cgroup = "/sys/fs/cgroup/system.slice/paddock.service/"
	g := newGuest(t)
	g.install()
	g.run(`printf '%s\n' maxClientCnxns=0 maxSessionTimeout=600000 >>/etc/zookeeper/zoo.cfg
		systemctl set-property paddock MemoryMax=128M`)
	for _, kind := range []string{"znodes", "watches", "connections", "readers"} {
		g.scenario(kind, func(t *testing.T, g *guest) {
			g.run("systemctl stop paddock; find /var/lib/paddock -mindepth 1 -delete; systemctl start paddock")
			g.expect("cat "+cgroup+"memory.max", "134217728")
			pid := g.run(mainPID)
			l := newLedger(t, g.servers[0])
			l.write(100)
			t.Log(g.run("ulimit -n 65536; ./leak " + kind))
			l.verify("the leak")
			g.expect(mainPID, pid) // systemd would have restarted a killed server
			g.expect("dmesg --read-clear | sed -n /oom-kill/p", "")
		})
	}
}
