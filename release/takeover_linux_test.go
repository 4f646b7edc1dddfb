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

const (
	wrapperUnit = "[Service]\nExecStart=/opt/zk/start.sh\n"
	guardFile   = "/etc/systemd/system/paddock.service.d/run-switch-unit-first.conf"
)

// recordSystemctl stands in for a systemd in which every unit is active.
func (r root) recordSystemctl(t *testing.T) {
	r.shell(t, `mkdir -p /run/systemd/system; printf '#!/bin/sh\necho "$*" >>/calls\n' >/usr/bin/systemctl; : >/calls`)
}

// refusal returns the words of a switch-unit that must fail before it stops anything.
func (r root) refusal(t *testing.T, args string) string {
	t.Helper()
	return r.shell(t, "if "+switchUnit+" "+args+" || grep -E '^(stop|disable)' /calls; then exit 1; fi")
}

func TestLeftoverConfigurationIsNotChosen(t *testing.T) {
	const debian, data = "/etc/zookeeper/conf/zoo.cfg", "/opt/zk/data/version-2"
	for _, tc := range []struct {
		name, leftover, sign string
		files                map[string]string
	}{
		{"wrapper", debian, data, map[string]string{oldUnit: wrapperUnit, data + "/snapshot.0": ""}},
		{"default file", "/etc/zookeeper/zoo.cfg", data, map[string]string{oldUnit: wrapperUnit, data + "/snapshot.0": ""}},
		{"named in the wrapper", debian, "/srv/my.cfg", map[string]string{oldUnit: wrapperUnit,
			"/opt/zk/start.sh": "zkServer.sh start /srv/my.cfg\n", "/srv/my.cfg": "dataDir=/srv/d\n"}},
		{"two units", debian, "/srv/my.cfg", map[string]string{"/etc/init.d/zookeeper": "",
			"/etc/systemd/system/zk.service": "[Service]\nExecStart=/opt/zk/bin/zkServer.sh start /srv/my.cfg\n"}},
		{"no unit", debian, data, map[string]string{"/etc/zookeeper/conf/environment": "ZOOCFG=" + debian, data + "/snapshot.0": ""}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := freshDebian(t)
			r.recordSystemctl(t)
			write(t, r.dir+tc.leftover, "dataDir=/var/lib/zookeeper\n")
			write(t, r.dir+"/var/lib/zookeeper/version-2/snapshot.0", "") // Debian's server starts at its installation
			for name, text := range tc.files {
				write(t, r.dir+name, text)
			}
			r.install(t, "deb")
			r.shell(t, "chown -R zookeeper /var/lib/zookeeper")
			contains(t, r.shell(t, "/var/lib/dpkg/info/paddock.postinst configure"), "  "+tc.sign, "PADDOCK_CONFIG")
			r.install(t, "deb") // nor does an upgrade choose
			r.shell(t, "test ! -e /etc/default/paddock")
			unit := ""
			if tc.name != "no unit" {
				unit = "zookeeper"
				r.shell(t, "test -e "+guardFile)
			}
			contains(t, r.refusal(t, unit), "PADDOCK_CONFIG")
			r.shell(t, "echo PADDOCK_CONFIG="+tc.leftover+" >/etc/default/paddock; "+switchUnit+" "+unit)
		})
	}
}

func TestNoEmptyTreeInPlaceOfRunningServer(t *testing.T) {
	r := freshDebian(t)
	r.recordSystemctl(t)
	write(t, r.dir+oldUnit, wrapperUnit)
	write(t, r.dir+"/etc/zookeeper/conf/zoo.cfg", "dataDir=/srv/earlier\r\n dataDir : /tmp/d \r\n")
	r.install(t, "deb")
	r.shell(t, "test -e "+guardFile)
	contains(t, r.refusal(t, ""), "has no snapshot")

	// Without systemd, the process shows.
	must(t, os.Remove(r.dir+"/run/systemd/system"))
	server := r.command("/bin/sleep", "600")
	server.Args[0] = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
	start(t, server)
	contains(t, r.refusal(t, ""), "has no snapshot")
	write(t, r.dir+"/tmp/d/version-2/snapshot.0", "")
	r.shell(t, "chown -R zookeeper /tmp/d; "+switchUnit)
}

// oldServer starts a process with the command line of Apache's server.
func (r root) oldServer(t *testing.T, dir string, args ...string) (stop func() string) {
	server := r.command(append([]string{"/bin/sh", "-c", "trap 'exit 0' TERM; read line", "-Dlog4j.configuration=file:log4j.properties",
		"org.apache.zookeeper.server.quorum.QuorumPeerMain"}, args...)...)
	server.Dir = dir
	_, err := server.StdinPipe()
	must(t, err)
	return start(t, server)
}

// idleUnits makes the recording systemctl say that no unit is active.
const idleUnits = `echo '[ "$1" != is-active ]' >>/usr/bin/systemctl`

// The leftover server ran once, so it has a snapshot. The real one has no unit.
func TestIdleServerIsNotChosen(t *testing.T) {
	const debian, real = "/etc/zookeeper/conf/zoo.cfg", "/srv/site/my.conf"
	setUp := func(t *testing.T, leftover string, unit bool) root {
		r := freshDebian(t)
		r.recordSystemctl(t)
		write(t, r.dir+leftover, "dataDir=/var/lib/zookeeper\n")
		write(t, r.dir+real, "dataDir=/srv/d\n")
		if unit {
			write(t, r.dir+oldUnit, "[Service]\nExecStart=/usr/share/zookeeper/bin/zkServer.sh start "+leftover)
		}
		r.shell(t, `useradd --system zookeeper; ln -s site /srv/link
			for d in /var/lib/zookeeper /srv/d; do mkdir -p $d/version-2; touch $d/version-2/snapshot.0; chown -R zookeeper $d; done`)
		return r
	}
	for _, tc := range []struct {
		name, leftover string
		unit           bool
	}{{"Debian's unit", debian, true}, {"another unit", "/srv/idle.cfg", true}, {"no unit", "/etc/zookeeper/zoo.cfg", false}} {
		t.Run(tc.name, func(t *testing.T) {
			r := setUp(t, tc.leftover, tc.unit)
			r.shell(t, idleUnits)
			stop := r.oldServer(t, "/srv", "link/my.conf")
			r.install(t, "deb")
			r.shell(t, "test ! -e /etc/default/paddock; test -e "+guardFile)
			contains(t, r.refusal(t, ""), "PADDOCK_CONFIG")
			r.shell(t, "echo PADDOCK_CONFIG=/srv/link/my.conf >/etc/default/paddock")
			contains(t, r.refusal(t, ""), "no unit would stop it")
			stop()
			r.shell(t, switchUnit)
		})
	}
	t.Run("started later", func(t *testing.T) {
		r := setUp(t, debian, true)
		r.install(t, "deb")
		r.oldServer(t, "/", real)
		contains(t, r.refusal(t, ""), "runs from:\n  "+real+"\n", "# checked PATH")
		r.shell(t, "echo '# checked "+real+"' >>/etc/default/paddock; "+switchUnit)
	})
	t.Run("stopped", func(t *testing.T) {
		r := setUp(t, debian, true)
		write(t, r.dir+"/opt/zk/conf/zoo.cfg", "dataDir=/srv/d\n")
		r.install(t, "deb")
		r.shell(t, "test ! -e /etc/default/paddock; test -e "+guardFile)
		contains(t, r.refusal(t, ""), "PADDOCK_CONFIG")
	})
	t.Run("stopped before an upgrade", func(t *testing.T) {
		r := setUp(t, debian, true)
		stop := r.oldServer(t, "/", real)
		r.install(t, "deb")
		stop()
		r.install(t, "deb")
		r.shell(t, "test ! -e /etc/default/paddock")
		contains(t, r.refusal(t, ""), "PADDOCK_CONFIG")
	})
	t.Run("stopped, without a unit", func(t *testing.T) {
		r := setUp(t, "/etc/zookeeper/zoo.cfg", false)
		write(t, r.dir+"/opt/zk/conf/zoo.cfg", "dataDir=/srv/d\n")
		r.install(t, "deb")
		r.shell(t, "test -e "+guardFile)
		contains(t, r.refusal(t, ""), "  /srv/d/version-2\n", "PADDOCK_CONFIG")
		r.shell(t, "echo PADDOCK_CONFIG=/opt/zk/conf/zoo.cfg >/etc/default/paddock; "+switchUnit)
	})
	t.Run("beside a Kafka that never ran one", func(t *testing.T) {
		r := setUp(t, debian, true)
		write(t, r.dir+"/opt/kafka/config/zookeeper.properties", "dataDir=/tmp/zookeeper\n")
		r.oldServer(t, "/", debian)
		r.install(t, "deb")
		r.shell(t, "test ! -e "+guardFile+"; "+switchUnit)
	})
}

// No unit starts the real server, so only its process shows its options.
func TestOptionsOfAProcessAreNotLost(t *testing.T) {
	const option, real = "-Dzookeeper.sessionRequireClientSASLAuth", "/srv/site/my.cfg"
	for _, tc := range []struct {
		name, variable string
		unit, stopped  bool
	}{
		{"beside an idle unit", "", true, false}, {"stopped after the installation", "", true, true}, {"no unit", "", false, true},
		{"in a variable of Java", "JAVA_TOOL_OPTIONS", false, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := freshDebian(t)
			r.recordSystemctl(t)
			if tc.unit {
				write(t, r.dir+"/etc/init.d/zookeeper", "")
			}
			write(t, r.dir+real, "dataDir=/srv/d\n")
			write(t, r.dir+"/srv/site/java.env", "JVMFLAGS=-Dzookeeper.ssl.clientAuth=need\n")
			write(t, r.dir+"/srv/d/version-2/snapshot.0", "")
			r.shell(t, "useradd --system zookeeper; chown -R zookeeper /srv/d")
			variable, argument := "UNREAD=-Dzookeeper.skipACL=yes", option+"=true"
			if tc.variable != "" {
				variable, argument = tc.variable+"=-Xmx1g "+argument, "java"
			}
			server := r.command("/usr/bin/env", variable, "/bin/sh", "-c", "trap 'exit 0' TERM; while :; do sleep 0.1; done", argument,
				"-Dzookeeper.ssl.clientAuth=need", "-Dzookeeper.log.dir=.", "org.apache.zookeeper.server.quorum.QuorumPeerMain", real)
			stop := start(t, server)
			r.install(t, "deb")
			if tc.stopped {
				stop()
			}
			write(t, r.dir+"/etc/default/paddock", "PADDOCK_CONFIG="+real+" \r\n")
			contains(t, r.refusal(t, ""), "old start:\n  "+option+" of a server's process\nAdd them")
			r.shell(t, "test -e "+guardFile+"; echo JDK_JAVA_OPTIONS="+option+"=true >>/etc/default/paddock; "+switchUnit)
		})
	}
}

// Apache's server does not lock its data, so paddock must not start beside it.
func TestServerThatNoUnitStopsIsRefused(t *testing.T) {
	const cfg = "/etc/zookeeper/zoo.cfg"
	for name, unit := range map[string]bool{"no unit": false, "idle unit": true} {
		t.Run(name, func(t *testing.T) {
			r := freshDebian(t)
			r.recordSystemctl(t)
			r.shell(t, idleUnits)
			if unit {
				write(t, r.dir+"/etc/init.d/zookeeper", "")
			}
			write(t, r.dir+cfg, "dataDir=/srv/d\n")
			write(t, r.dir+"/srv/d/version-2/snapshot.0", "")
			r.shell(t, "useradd --system zookeeper; chown -R zookeeper /srv/d")
			stop := r.oldServer(t, "/", cfg)
			r.install(t, "deb")
			contains(t, r.refusal(t, ""), "runs from "+cfg+", and no unit would stop it")
			stop()
			r.shell(t, switchUnit)
		})
	}
}

// The old server is stopped, and its data is not where paddock would look.
func TestNoAdviceLeadsToAnEmptyTree(t *testing.T) {
	const accept = "echo '# checked /srv/new \r' >>/etc/default/paddock; install -d -o zookeeper /srv/new"
	const mount = "mkdir -p /srv/new; cp -a /opt/zk/data/. /srv/new"
	const absolute = "sed -i s,=data,=/opt/zk/data, /opt/zk/conf/zoo.cfg"
	for _, tc := range []struct{ name, config, before, words, remedy string }{
		{"relative", "dataDir=data", "install -d -o zookeeper /data", "Make it absolute", absolute},
		{"relative log", "dataDir=/opt/zk/data\ndataLogDir=data", ":", "Make it absolute", absolute},
		{"wrong working directory", "dataDir=data", "echo WorkingDirectory=/srv >>" + oldUnit, "data in:\n  /opt/zk/data/version-2",
			"sed -i s,=/srv,=/opt/zk, /etc/systemd/system/paddock.service.d/10-zookeeper.conf"},
		{"no disk", "dataDir=/srv/new", ":", "disk mounted", mount},
		{"no disk for the log", "dataDir=/opt/zk/data\ndataLogDir=/srv/new", "install -d -o zookeeper /srv/new", "disk mounted", mount},
		{"mount point without a unit", "dataDir=/srv/new", "rm -r /opt/zk/data " + oldUnit + "; mkdir /srv/new", "disk mounted", accept},
		{"new server", "dataDir=/srv/new", "rm -r /opt/zk/data", `"# checked /srv/new"`, accept},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := freshDebian(t)
			write(t, r.dir+oldUnit, wrapperUnit)
			write(t, r.dir+"/opt/zk/start.sh", "cd /opt/zk; bin/zkServer.sh start-foreground\n")
			write(t, r.dir+"/opt/zk/conf/zoo.cfg", tc.config+"\n")
			write(t, r.dir+"/etc/default/paddock", "PADDOCK_CONFIG=/opt/zk/conf/zoo.cfg\n")
			r.recordSystemctl(t)
			r.shell(t, `rmdir /run/systemd/system; useradd --system zookeeper; cd /opt/zk
				mkdir -p data/version-2; touch data/version-2/{snapshot.0,log.1}; chown -R zookeeper data; `+tc.before)
			r.install(t, "deb")
			said := r.refusal(t, "")
			contains(t, said, tc.words)
			if strings.Contains(said, "Fix this") {
				t.Errorf("the advice leads to an empty tree:\n%s", said)
			}
			r.shell(t, tc.remedy+"; "+switchUnit)
		})
	}
}

func TestFilesOfRootAreRefusedBeforeTheStop(t *testing.T) {
	for _, format := range []string{"deb", "rpm"} {
		t.Run(format, func(t *testing.T) {
			r := freshDebian(t)
			r.recordSystemctl(t)
			write(t, r.dir+oldUnit, "[Service]\nSupplementaryGroups=daemon\nExecStart=/opt/zk/bin/zkServer.sh start-foreground\n")
			write(t, r.dir+"/opt/zk/conf/zoo.cfg", "dataDir=/srv/d\ndataLogDir=/srv/l\nssl.keyStore.location=/srv/key\n")
			write(t, r.dir+"/opt/zk/conf/java.env", "JVMFLAGS=-Djava.security.auth.login.config=/srv/jaas\n")
			r.shell(t, "cd /srv; mkdir -p {d,l}/version-2; touch d/version-2/snapshot.0 l/version-2/log.1 d/myid key jaas")
			r.install(t, format)
			r.shell(t, "test -e "+guardFile+"; chown -R zookeeper /srv/[dl]")
			for spoil, remedy := range map[string]string{
				"chown root /srv/d":                   `chown -h zookeeper "/srv/d"`,
				"chown root /srv/d/version-2":         `chown -hR zookeeper "/srv/d/version-2"`,
				"chown root /srv/l/version-2/log.1":   `chown -hR zookeeper "/srv/l/version-2"`,
				"install -m 600 /srv/key /srv/d/myid": `chown -h zookeeper "/srv/d/myid"`,
			} {
				r.shell(t, spoil)
				contains(t, r.refusal(t, ""), remedy)
				r.shell(t, remedy)
			}
			for _, tc := range []struct{ spoil, advice, undo string }{
				{"chmod 600 /srv/key", `setfacl -P -m u:zookeeper:r "/srv/key"`, "chmod 644 /srv/key"},
				{"chmod 600 /srv/jaas", `setfacl -P -m u:zookeeper:r "/srv/jaas"`, "chmod 644 /srv/jaas"},
				{"chmod 600 /opt/zk/conf/zoo.cfg", `u:zookeeper:r "/opt/zk/conf/zoo.cfg"`, "chmod 644 /opt/zk/conf/zoo.cfg"},
				{"chmod 700 /opt/zk", `# zookeeper cannot enter "/opt/zk" (owner root, mode 700)`, "chmod 755 /opt/zk"},
				{"mkdir /srv/d/mysql; chown root /srv/d", `# zookeeper cannot write "/srv/d" (owner root`, "chown zookeeper /srv/d"},
				{"cd /srv; mv l/version-2 v; chown root v; ln -s /srv/v l/version-2",
					`# zookeeper cannot write "/srv/l/version-2" (owner root`, "chown zookeeper /srv/v"},
			} {
				r.shell(t, tc.spoil)
				contains(t, r.refusal(t, ""), tc.advice)
				r.shell(t, tc.undo)
			}
			r.shell(t, "chown root:daemon /srv/key; chmod 640 /srv/key; "+switchUnit+"; grep '^stop.* zookeeper.service' /calls")
		})
	}
}

// The two packages have the files of Debian's, and the purge deletes the data as that one's does.
func TestAptKeepsWhatPaddockUses(t *testing.T) {
	r := freshDebian(t)
	for _, name := range []string{"zookeeper", "zookeeperd"} {
		write(t, r.dir+"/tmp/"+name+"/DEBIAN/control", "Package: "+name+"\nVersion: 1\nArchitecture: all\nMaintainer: m\nDescription: d\n")
	}
	write(t, r.dir+"/tmp/zookeeper/DEBIAN/postrm", "#!/bin/sh\n[ $1 != purge ] || rm -rf /var/lib/zookeeper\n")
	write(t, r.dir+"/tmp/zookeeper/etc/zookeeper/conf_example/zoo.cfg", "dataDir=/var/lib/zookeeper\n")
	write(t, r.dir+"/tmp/zookeeper/etc/zookeeper/conf_example/myid", "1\n")
	write(t, r.dir+"/tmp/zookeeperd/DEBIAN/conffiles", "/etc/default/zookeeper\n")
	write(t, r.dir+"/tmp/zookeeperd/etc/default/zookeeper", "JAVA_OPTS=-Dzookeeper.sessionRequireClientSASLAuth=true\n")
	r.shell(t, `cd /tmp; chmod +x zookeeper/DEBIAN/postrm; useradd --system zookeeper
		for p in zookeeper zookeeperd; do dpkg-deb --build $p; dpkg --install $p.deb; done
		ln -s conf_example /etc/zookeeper/conf
		install -d -o zookeeper /var/lib/zookeeper; ln -s /etc/zookeeper/conf/myid /var/lib/zookeeper`)
	r.install(t, "deb")
	contains(t, r.shell(t, switchUnit), "dpkg itself", "  /var/lib/zookeeper\n", "  /etc/default/zookeeper\n", "the user zookeeper")
	refused := func(args string) string { return r.shell(t, "! apt-get --yes "+args) }
	contains(t, refused("remove zookeeper"), "  /etc/zookeeper/conf/zoo.cfg\n", "  /var/lib/zookeeper/myid\n")
	contains(t, refused("purge zookeeper"), "  /var/lib/zookeeper\n")
	r.shell(t, `cd /tmp; cp -r zookeeperd unused; sed -i s/zookeeperd/unused/ unused/DEBIAN/control; rm -r unused/etc unused/DEBIAN/conffiles
		dpkg-deb --build unused; dpkg --install unused.deb; apt-mark auto unused zookeeper zookeeperd
		apt-get --yes autoremove; test -e /etc/zookeeper/conf/zoo.cfg`)
	r.shell(t, "! dpkg --status unused")
	r.shell(t, "apt-get --yes remove paddock zookeeper; dpkg --install /tmp/zookeeper.deb /tmp/paddock.deb; "+switchUnit)
	r.shell(t, "dpkg --remove zookeeperd")
	contains(t, refused("purge zookeeperd"), "  /etc/default/zookeeper\n")
	r.shell(t, "apt-get --yes install --reinstall /tmp/zookeeper.deb")

	r.shell(t, switchUnit+" --back; apt-get --yes purge zookeeperd; "+switchUnit)
	r.shell(t, "cp -a /var/lib/zookeeper/. /var/lib/paddock; echo dataDir=/var/lib/paddock >/etc/zookeeper/zoo.cfg; rm /etc/default/paddock")
	contains(t, refused("purge zookeeper"), "  /var/lib/paddock/myid\n")
	r.shell(t, "rm /var/lib/paddock/myid; echo 1 >/var/lib/paddock/myid; apt-get --yes purge zookeeper")
	r.shell(t, "apt-get --yes remove paddock; apt-get --yes install /tmp/zookeeper.deb")
}

// The stage vm shows that systemd waits. This test covers the paths.
func TestDataMountsAreRequired(t *testing.T) {
	r := freshDebian(t)
	const dropIns = "/etc/systemd/system/paddock.service.d/"
	check := func() {
		t.Helper()
		contains(t, r.shell(t, "SYSTEMD_LOG_LEVEL=debug systemd-analyze verify --man=no paddock.service 2>/dev/null"),
			"RequiresMountsFor: /srv/link/version-2 ", "RequiresMountsFor: /srv/disk/version-2 ",
			"RequiresMountsFor: /srv/100% logs/version-2 ", "User: daemon")
	}
	write(t, r.dir+oldUnit, "[Service]\nUser=daemon\nExecStart=/bin/true\n")
	r.install(t, "deb")
	write(t, r.dir+"/srv/disk/version-2/snapshot.0", "")
	write(t, r.dir+"/srv/100% logs/version-2/log.1", "")
	write(t, r.dir+"/srv/zoo.cfg", "dataDir=/srv/link\ndataLogDir=/srv/100% logs\n")
	write(t, r.dir+"/etc/default/paddock", "PADDOCK_CONFIG=/srv/zoo.cfg\n")
	r.shell(t, "ln -s disk /srv/link; chown -R daemon /srv; "+switchUnit)
	check()

	must(t, os.Remove(r.dir+dropIns+"20-data-mounts.conf")) // 0.2.0 wrote none
	r.install(t, "deb")
	check()
}
