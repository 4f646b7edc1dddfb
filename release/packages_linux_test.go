// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"
)

const unitFile = "/usr/lib/systemd/system/paddock.service"

// freshDebian returns a copy of a minimal Debian.
func freshDebian(t *testing.T) root {
	r := root{dir: t.TempDir() + "/root", env: []string{"PATH=/usr/sbin:/usr/bin"}}
	run(t, "cp", "-a", os.Getenv("PADDOCK_DEBIAN"), r.dir)
	write(t, r.dir+"/etc/hosts", localhost)
	must(t, os.RemoveAll(r.dir+"/etc/resolv.conf")) // debootstrap copies this machine's
	run(t, "mount", "-t", "proc", "proc", r.dir+"/proc")
	t.Cleanup(func() { run(t, "umount", r.dir+"/proc") })
	return r
}

func (r root) shell(t *testing.T, script string) string {
	t.Helper()
	return succeed(t, r.command("/bin/bash", "-ec", script))
}

func (r root) install(t *testing.T, format string) {
	if format == "rpm" { // rpm does not know the packages that dpkg has installed
		run(t, "rpm", "--root", r.dir, "--upgrade", "--replacepkgs", "--nodeps", built(t, native, "rpm"))
		return
	}
	run(t, "cp", built(t, native, "deb"), r.dir+"/tmp/paddock.deb")
	r.shell(t, "dpkg --install /tmp/paddock.deb")
}

func (r root) remove(t *testing.T, format string) {
	if format == "rpm" {
		run(t, "rpm", "--root", r.dir, "--erase", "paddock")
		return
	}
	r.shell(t, "dpkg --purge paddock")
}

// startUnit runs the unit's command with its user and environment, and waits for READY=1, as systemd does.
func (r root) startUnit(t *testing.T) (stop func() string) {
	const socket = "@paddock-notify"
	var command string
	var fromFiles []string // they win over Environment=
	admin := root{dir: r.dir, env: r.env}
	for line := range strings.Lines(r.shell(t, "shopt -s nullglob; cat "+unitFile+" /etc/systemd/system/paddock.service.d/*.conf")) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), "="); key {
		case "User":
			_, err := fmt.Sscan(admin.shell(t, "id -u "+value+"; id -g "+value), &r.uid, &r.gid)
			must(t, err)
		case "Environment":
			r.env = append(r.env, strings.Trim(value, `"`))
		case "EnvironmentFile":
			text, _ := os.ReadFile(r.dir + strings.TrimPrefix(value, "-"))
			if fromFiles = append(fromFiles, strings.Fields(string(text))...); value == "" {
				fromFiles = nil
			}
		case "ExecStart":
			command = value
		}
	}
	r.env = append(append(r.env, fromFiles...), "NOTIFY_SOCKET="+socket)
	notify, err := net.ListenPacket("unixgram", socket)
	must(t, err)
	defer notify.Close()
	stop = start(t, r.command("/bin/sh", "-c", "exec "+command))
	must(t, notify.SetDeadline(time.Now().Add(patience)))
	for message := make([]byte, 4096); !strings.Contains(string(message), "READY=1"); {
		_, _, err := notify.ReadFrom(message)
		must(t, err)
	}
	return stop
}

func TestInstallUpgradeRemove(t *testing.T) {
	for format, zsh := range map[string]string{"deb": "vendor-completions", "rpm": "site-functions"} {
		t.Run(format, func(t *testing.T) {
			r := freshDebian(t)
			r.install(t, format)
			contains(t, read(t, r.dir+unitFile), "\nType=notify\n", "\nRestart=always\n")
			if faults := r.shell(t, "systemd-analyze verify --man=no "+unitFile); faults != "" {
				t.Error(faults)
			}
			contains(t, r.shell(t, ". /usr/share/bash-completion/completions/paddock; complete -p paddock"), "__start_paddock")
			r.shell(t, "cd /usr/share; ls man/man1/paddock.1.gz fish/vendor_completions.d/paddock.fish zsh/"+zsh+"/_paddock")
			r.shell(t, "systemctl enable paddock")
			stop := r.startUnit(t)
			r.paddock(t, "cli", "create", "/kept", "through an upgrade")
			contains(t, r.shell(t, "/usr/share/paddock/bin/zkServer.sh status"), "Mode: standalone")
			contains(t, r.shell(t, "stat -c %U /var/lib/paddock/version-2"), "zookeeper")

			r.shell(t, "sed -i s/2181/2182/ /etc/zookeeper/zoo.cfg")
			r.install(t, format)
			r.shell(t, "systemctl is-enabled paddock")
			stop()
			stop = r.startUnit(t)
			contains(t, r.paddock(t, "cli", "-server", "127.0.0.1:2182", "get", "/kept"), "through an upgrade")
			stop()

			r.remove(t, format)
			r.shell(t, "ls /etc/zookeeper/zoo.cfg /var/lib/paddock/version-2/log.1")
			if left := r.shell(t, "find /usr /etc -name '*paddock*'"); left != "" {
				t.Errorf("the removal left:\n%s", left)
			}
		})
	}
}

func TestTakeOver(t *testing.T) {
	const cfg = "dataDir=/var/lib/zookeeper\nclientPort=2183\n"
	for name, dir := range map[string]string{"plain": "/etc/zookeeper", "Debian": "/etc/zookeeper/conf"} {
		t.Run(name, func(t *testing.T) {
			r := freshDebian(t)
			r.shell(t, "useradd --uid 4321 zookeeper; install -d -m 700 -o zookeeper /var/lib/zookeeper")
			write(t, r.dir+dir+"/zoo.cfg", cfg)
			write(t, r.dir+dir+"/environment", "SERVER_JVMFLAGS=-Dzookeeper.4lw.commands.whitelist=conf\n")
			r.install(t, "deb")
			stop := r.startUnit(t)
			contains(t, r.shell(t, "exec 3<>/dev/tcp/127.0.0.1/2183; printf conf >&3; cat <&3"), "dataDir=/var/lib/zookeeper")
			contains(t, r.shell(t, "/usr/share/paddock/bin/zkServer.sh status"), "Mode: standalone")
			stop()
			r.remove(t, "deb")
			if got := read(t, r.dir+dir+"/zoo.cfg"); got != cfg {
				t.Errorf("zoo.cfg has changed to %q", got)
			}
		})
	}
}

// An upgrade on all machines at once must not stop an ensemble. A recorder takes the place of systemctl.
// The stage vm checks the deb under a real systemd.
func TestOnlyRemovalStopsServer(t *testing.T) {
	r := freshDebian(t)
	r.shell(t, `mkdir -p /run/systemd/system; printf '#!/bin/sh\necho "$*" >>/calls\n' >/usr/bin/systemctl`)
	r.install(t, "rpm")
	r.install(t, "rpm")
	r.remove(t, "rpm")
	if got := read(t, r.dir+"/calls"); got != "daemon-reload\ndaemon-reload\nstop paddock.service\ndisable paddock.service\n" {
		t.Errorf("the rpm called systemctl with:\n%s", got)
	}
}
