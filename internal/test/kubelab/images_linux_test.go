// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"paddock/internal/sys/buildinfo"
)

const (
	imageName = "paddock" // release/rename.sh sets it
	thisImage = imageName + ":" + buildinfo.Version
	shellTag  = buildinfo.Version + "-shell"
	lastImage = "paddock:last" // of the last release
)

// images fill a container's root, and set its command.
var images = map[string]func(*container) error{
	thisImage:           paddock("paddock"),
	lastImage:           paddock("last"),
	"bitnami/zookeeper": bitnami,
}

func paddock(program string) func(*container) error {
	return func(c *container) error {
		c.argv = []string{"/usr/bin/paddock"}
		for _, arg := range c.Args {
			c.argv = append(c.argv, c.expand(arg))
		}
		if c.Args == nil {
			c.argv = append(c.argv, "container")
		}
		return c.mount(filepath.Join(programs, program), c.argv[0], true)
	}
}

// bitnami runs Apache's server with this machine's Java, and with the files that bitnami's scripts would write.
func bitnami(c *container) error {
	const data = "/bitnami/zookeeper/data"
	config := "tickTime=2000\ninitLimit=10\nsyncLimit=5\nclientPort=2181\nadmin.enableServer=false\npreAllocSize=1024\ndataDir=" + data + "\n"
	if servers := strings.Fields(c.env["ZOO_SERVERS"]); len(servers) > 1 {
		for _, s := range servers {
			address, id, _ := strings.Cut(s, "::")
			config += fmt.Sprintf("server.%s=%s;2181\n", id, address)
		}
	}
	// The lab's pods come and go faster than Java forgets a name.
	java := "java -Xmx128m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Dsun.net.inetaddr.ttl=0 -Dsun.net.inetaddr.negative.ttl=0"
	if c.env["ZOO_ENABLE_AUTH"] == "yes" {
		config += "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n"
		java += " -Djava.security.auth.login.config=/conf/jaas.conf -Dzookeeper.fips-mode=false"
	}
	ordinal, err := strconv.Atoi(c.pod.Metadata.Labels["apps.kubernetes.io/pod-index"])
	c.argv = []string{"sh", "-ec", fmt.Sprintf("mkdir -p %s; echo %d >%[1]s/myid; exec %[3]s -cp '/conf:/jars/*' org.apache.zookeeper.server.quorum.QuorumPeerMain /conf/zoo.cfg",
		data, ordinal+1, java)}
	err = errors.Join(err, c.write("/conf/zoo.cfg", config), c.mount(programs+"/apache", "/jars", true),
		c.write("/conf/jaas.conf", fmt.Sprintf("Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_%s=%q; };",
			c.env["ZOO_SERVER_USERS"], c.env["ZOO_SERVER_PASSWORDS"])),
		c.write("/conf/logback.xml", `<configuration><appender name="out" class="ch.qos.logback.core.ConsoleAppender">
			<encoder><pattern>%d %p %m%n%ex{1}</pattern></encoder></appender><root level="WARN"><appender-ref ref="out"/></root></configuration>`))
	return errors.Join(err, c.borrow("/usr", "/lib", "/lib64", "/etc/java*", "/etc/alternatives", "/dev/random"))
}

// borrow mounts those of this machine's files that match, read-only.
func (c *container) borrow(patterns ...string) (err error) {
	for _, pattern := range patterns {
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			err = errors.Join(err, c.mount(file, file, true))
		}
	}
	return err
}
