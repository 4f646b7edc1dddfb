// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestPreferIPv4 runs an ensemble whose hostnames resolve to IPv6 first. The flag closes the IPv6 ports,
// so peers and tools must fall back to IPv4.
func TestPreferIPv4(t *testing.T) {
	if sutIsApache() {
		t.Skip("this uses paddock's commands")
	}
	c := newCluster(t, "PPP", "quorumListenOnAllIPs=true\n")
	if _, err := os.Stat("/proc/net/if_inet6"); err != nil || !c.lab.real {
		t.Skip("needs network namespaces with IPv6")
	}
	c.useDualStackNames()
	c.flags += " -Djava.net.preferIPv4Stack=true"
	c.startAll()
	cr := newCrew(c, len(c.servers))
	cr.start()
	for _, s := range c.leaderLast() {
		cr.promote(s)
	}
	cr.verify()
	cr.close()

	leader := c.awaitLeader()
	for _, port := range []int{clientPort, quorumPort, electionPort} {
		conn, err := net.Dial("tcp", net.JoinHostPort(c.lab.addr6(leader.id), fmt.Sprint(port)))
		if err == nil {
			conn.Close()
			t.Errorf("port %d accepts IPv6", port)
		}
	}
	peer := fmt.Sprintf("zk2:%d", clientPort)
	for _, args := range [][]string{
		{"server", "status", filepath.Join(c.at(1).dir, "zoo.cfg")}, // dials localhost
		{"status", "--wait=1m", peer},
		{"cli", "-server", peer, "ls", "/"},
	} {
		command := append(c.lab.within(1, current.command(t)[:1]), args...)
		if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
			t.Errorf("paddock %v: %v\n%s", args, err, out)
		}
	}
}

// addr6 is the IPv6 counterpart of addr. Resolvers prefer this range to IPv4, unlike unique local addresses.
func (l *lab) addr6(n int) string { return fmt.Sprintf("2001:db8:%d::%d", l.k, n) }

// useDualStackNames gives each server an IPv6 address, and a name zkN for both of its addresses.
// The server lines then use those names, and the client ports listen on every interface.
func (c *cluster) useDualStackNames() {
	t, l := c.t, c.lab
	l.ip("addr", "add", l.addr6(254)+"/64", "dev", l.bridge(), "nodad")
	hosts := "::1 localhost\n127.0.0.1 localhost\n"
	var replacements []string
	for _, s := range c.servers {
		l.ip("-n", l.space(s.id), "addr", "add", l.addr6(s.id)+"/64", "dev", "eth0", "nodad")
		hosts += fmt.Sprintf("%s zk%d\n%s zk%[2]d\n", l.addr6(s.id), s.id, l.addr(s.id))
		line := fmt.Sprintf("zk%d:%d:%d;%d", s.id, quorumPort, electionPort, clientPort)
		replacements = append(replacements, s.line(), line)
	}
	for _, s := range c.servers {
		file := filepath.Join(s.dir, "zoo.cfg")
		text, err := os.ReadFile(file)
		must(t, err)
		must(t, os.WriteFile(file, []byte(strings.NewReplacer(replacements...).Replace(string(text))), 0o600))
	}

	// The run script has given this process its own mount namespace.
	file := filepath.Join(c.dir, "hosts")
	must(t, os.WriteFile(file, []byte(hosts), 0o644))
	must(t, exec.Command("mount", "--bind", file, "/etc/hosts").Run())
	t.Cleanup(func() { must(t, exec.Command("umount", "/etc/hosts").Run()) })
}
