// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"syscall"
	"testing"

	"paddock/internal/test/certtest"
)

func TestPlaintextPortEqualsTheTLSPort(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		ca := certtest.NewCA(t)
		common := "dataDir=@/data\ntickTime=2000\ninitLimit=5\nsyncLimit=5\nsecureClientPort=2181\n"
		for key, value := range ca.Keys("ssl.", ca.Issue("server")) {
			common += key + "=" + value + "\n"
		}
		h.write("@/data/myid", "3")
		const members = "server.1=127.0.0.1:2881:3881\nserver.3=127.0.0.1:2883:3883;"
		for lines, want := range map[string]string{
			members + "2181":           "the plaintext port 2181 in server.3 equals secureClientPort",
			members + "127.0.0.1:2181": "the plaintext port 2181 in server.3 equals secureClientPort",
			"clientPort=2181":          "clientPort and secureClientPort are both 2181",
		} {
			h.write("@/zoo.cfg", common+lines)
			h.want("server @/zoo.cfg", 1, want)
			h.want("doctor @/zoo.cfg", 1, want)
		}
		h.serve("@/zoo.cfg", common+"secureClientPortAddress=127.0.0.2 clientPortAddress=127.0.0.1 clientPort=2181")
		out, _ := h.command("doctor @/zoo.cfg").CombinedOutput()
		if strings.Contains(string(out), "are both") {
			t.Errorf("with two addresses:\n%s", out)
		}
	})
}

func TestReconfigToTheTLSPortIsRefused(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		const line = "server.1=127.0.0.1:2881:3881"
		ca := certtest.NewCA(t)
		keys := line + " dataDir=@/data tickTime=2000 initLimit=5 syncLimit=5 secureClientPort=2181" +
			" ssl.clientAuth=none standaloneEnabled=false reconfigEnabled=true skipACL=yes"
		for key, value := range ca.Keys("ssl.", ca.Issue("server")) {
			keys += " " + key + "=" + value
		}
		h.write("@/data/myid", "1")
		server, log := h.serve("@/zoo.cfg", keys)
		h.setenv("PADDOCK_TLS_TRUSTSTORE=" + ca.TrustStore(certtest.PEM))
		h.want("cli reconfig -add "+line+";2181", 1)
		log.Await(t, "port 2181 has TLS: end the line of server 1 with ;;2181")
		h.want("cli reconfig -add "+line+";;2181", 0)
		server.Stop(t, syscall.SIGTERM)
		h.start("server @/zoo.cfg")
		h.want("status --wait 1m", 0)
	})
}
