// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"strings"
	"testing"
)

const (
	oldUnit    = "/etc/systemd/system/zookeeper.service"
	switchUnit = "/usr/share/paddock/switch-unit"
)

// The old start names the configuration, and has the only option that allows the word conf.
func TestOldStartIsObeyed(t *testing.T) {
	const option = "-Dzookeeper.4lw.commands.whitelist=conf"
	const script = "[Service]\nExecStart=/opt/zk/bin/zkServer.sh start-foreground\n"
	for _, tc := range []struct {
		name, format, config string
		files                map[string]string
	}{
		{"Debian's defaults", "deb", "/srv/my.cfg", map[string]string{"/etc/init.d/zookeeper": "",
			"/etc/default/zookeeper": "ZOOCFG=/srv/my.cfg\nexport JAVA_OPTS=\"$JAVA_OPTS " + option + "\"\n"}},
		{"sysconfig", "rpm", "/opt/zk/conf/zoo.cfg", map[string]string{oldUnit: script, "/etc/sysconfig/zookeeper": "JVMFLAGS=" + option}},
		{"drop-in, beside what Debian's package has left", "deb", "/opt/zk/conf/zoo.cfg", map[string]string{
			oldUnit: script, oldUnit + ".d/a.conf": "[Service]\nEnvironment=JVMFLAGS=" + option,
			"/etc/zookeeper/conf/zoo.cfg": "", "/etc/zookeeper/conf/environment": "ZOOCFG=/etc/zookeeper/conf/zoo.cfg\nJVMFLAGS=\n"}},
		{"java.env elsewhere", "deb", "/srv/my.cfg", map[string]string{"/opt/zk/conf/java.env": "JVMFLAGS=" + option,
			oldUnit: "[Service]\nExecStart=/opt/zk/bin/zkServer.sh start /srv/my.cfg"}},
		{"Kafka's script", "deb", "/etc/kafka/zookeeper.properties", map[string]string{
			"/usr/lib/systemd/system/confluent-zookeeper.service": "[Service]\nUser=daemon\nEnvironment=\"KAFKA_OPTS=-Xmx1g " + option +
				"\"\nExecStart=/usr/bin/zookeeper-server-start /etc/kafka/zookeeper.properties"}},
		{"command line", "deb", "/srv/my.cfg", map[string]string{"/etc/systemd/system/zk.service": "[Service]\nEnvironment=MY_OPTS=" + option +
			"\nExecStart=/usr/bin/java -Dzookeeper.maxCnxns=9 $MY_OPTS \\\n  org.apache.zookeeper.server.quorum.QuorumPeerMain /srv/my.cfg"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := freshDebian(t)
			write(t, r.dir+tc.config, "dataDir=/tmp/old\nclientPort=2183\n")
			for name, text := range tc.files {
				write(t, r.dir+name, text)
			}
			r.install(t, tc.format)
			r.shell(t, "test ! -e /etc/zookeeper/zoo.cfg; systemd-analyze verify --man=no "+unitFile)
			stop := r.startUnit(t)
			contains(t, r.shell(t, "exec 3<>/dev/tcp/127.0.0.1/2183; printf conf >&3; cat <&3"), "dataDir=/tmp/old")
			stop()
		})
	}
}

func TestNoNewConfigurationBesideAnOlderServer(t *testing.T) {
	r := freshDebian(t)
	r.install(t, "deb")
	for _, trace := range []string{oldUnit, "/etc/init.d/zookeeper", "/etc/zookeeper/other.cfg", "/opt/apache-zookeeper-3.9.5/conf/zoo.cfg",
		"/opt/kafka/config/zookeeper.properties", "/var/lib/zookeeper/version-2", "/data/zookeeper/data/version-2"} {
		must(t, os.RemoveAll(r.dir+"/etc/zookeeper/zoo.cfg"))
		write(t, r.dir+trace, "")
		said := r.shell(t, "/var/lib/dpkg/info/paddock.postinst configure; test ! -e /etc/zookeeper/zoo.cfg; ! "+switchUnit)
		contains(t, said, "has written no zoo.cfg", "switch-unit: there is no /etc/zookeeper/zoo.cfg")
		must(t, os.Remove(r.dir+trace))
	}
}

// Only a shell could tell what a script passes to the server.
func TestOptionsInScriptsAreNotLost(t *testing.T) {
	r := freshDebian(t)
	write(t, r.dir+"/etc/zookeeper/zoo.cfg", "dataDir=/var/lib/paddock\n")
	write(t, r.dir+"/etc/systemd/system/coordinator.service", "[Service]\nExecStart=/bin/sh /srv/start\n")
	write(t, r.dir+"/etc/systemd/system/check.service", "[Service]\nExecStart=/srv/check\n")
	write(t, r.dir+"/srv/check", "/opt/zk/bin/zkServer.sh status\n")
	write(t, r.dir+"/srv/start", ". \"$(dirname $0)/site.sh\"\n# -Dzookeeper.skipACL=yes\n"+
		"JVMFLAGS=\"$SITE -Dzookeeper.sessionRequireClientSASLAuth=true\" exec /opt/zk/bin/zkServer.sh start-foreground >>/srv/zk.out\n")
	write(t, r.dir+"/srv/site.sh", "SITE=-Djava.security.auth.login.config=/srv/jaas\n")
	write(t, r.dir+"/srv/zk.out", "-Dzookeeper.superUser=earlier\n")
	write(t, r.dir+"/opt/zk/bin/zkServer.sh", "java -Dzookeeper.log.dir=x -Dcom.sun.management.jmxremote.ssl=false\n"+
		"  echo -Dzookeeper.client.secure=true\n")
	r.install(t, "deb")
	contains(t, r.shell(t, "if systemctl enable paddock || "+switchUnit+"; then exit 1; fi"),
		"-Dzookeeper.sessionRequireClientSASLAuth in /srv/start", "-Djava.security.auth.login.config in /srv/site.sh")
	r.shell(t, "echo JDK_JAVA_OPTIONS=-Dzookeeper.sessionRequireClientSASLAuth=true >>/etc/default/paddock; ! "+switchUnit)
	r.shell(t, "echo '# not java.security.auth.login.config' >>/etc/default/paddock; "+switchUnit+"; systemctl is-enabled paddock")
}

// With several units the package copies nothing.
func TestOptionsOfOneOfTwoUnitsAreNotLost(t *testing.T) {
	const unit = "[Service]\nEnvironment=JVMFLAGS=-Dzookeeper.ssl.clientAuth=need\nExecStart=/opt/zk/bin/zkServer.sh start\n"
	r := freshDebian(t)
	write(t, r.dir+"/etc/zookeeper/zoo.cfg", "dataDir=/var/lib/paddock\n")
	write(t, r.dir+oldUnit, unit)
	write(t, r.dir+"/etc/systemd/system/other.service", unit)
	r.install(t, "deb")
	contains(t, r.shell(t, "! "+switchUnit+" other"), "-Dzookeeper.ssl.clientAuth in other.service")
}

// systemd says which jobs a start of Kafka has, without running them.
func TestRequiredNameMeansPaddock(t *testing.T) {
	const old = "[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n"
	r := freshDebian(t)
	write(t, r.dir+"/etc/zookeeper/zoo.cfg", "dataDir=/var/lib/paddock\n")
	write(t, r.dir+oldUnit, old)
	write(t, r.dir+oldUnit+".d/a.conf", "[Service]\nExecStart=\nExecStart=/bin/older\n")
	write(t, r.dir+"/etc/systemd/system/kafka.service", "[Unit]\nRequires=zookeeper.service\n[Service]\nExecStart=/bin/true\n")
	r.shell(t, "systemctl enable zookeeper")
	r.install(t, "deb")
	jobs := func() string {
		return r.shell(t, "SYSTEMD_LOG_LEVEL=debug systemd-analyze verify --man=no kafka.service 2>&1 | grep 'Installed new job'") +
			r.shell(t, "systemd-analyze verify --man=no zookeeper.service 2>&1 || true")
	}
	const refuses = "grep -rq RefuseManualStart=yes /etc/systemd/system/paddock.service.d"
	contains(t, r.shell(t, refuses+"; if systemctl enable paddock || systemctl is-enabled paddock; then exit 1; fi"), switchUnit)
	for range 2 {
		r.shell(t, switchUnit+"; systemctl is-enabled paddock; ! "+refuses)
		r.install(t, "deb")
		if got := jobs(); !strings.Contains(got, "job paddock.service/start") || strings.Contains(got, "older") {
			t.Errorf("after the switch:\n%s", got)
		}
	}
	r.remove(t, "deb")
	contains(t, jobs(), "job zookeeper.service/start", "/bin/older")
	contains(t, read(t, r.dir+oldUnit), old)
}
