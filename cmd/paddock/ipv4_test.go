// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"net"
	"strconv"
	"strings"
	"testing"

	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testport"
	"paddock/zk"
)

const preferIPv4 = "-Djava.net.preferIPv4Stack=true"

func needIPv6(t *testing.T) {
	ln, err := net.Listen("tcp", "[::1]:0")
	if err != nil {
		t.Skip("needs IPv6 on loopback")
	}
	ln.Close()
}

// awaitFamilies waits until a port accepts IPv4, and accepts or refuses IPv6 as wanted.
func awaitFamilies(t *testing.T, name string, port int, wantIPv6 bool) {
	t.Helper()
	accepts := func(host string) bool {
		c, err := net.Dial("tcp", net.JoinHostPort(host, strconv.Itoa(port)))
		if err == nil {
			c.Close()
		}
		return err == nil
	}
	servertest.Await(t, fmt.Sprintf("the %s port, with IPv6: %t", name, wantIPv6), func() bool {
		return accepts("127.0.0.1") && accepts("::1") == wantIPv6
	})
}

// startOnWildcards starts an ensemble of one server whose ports all listen on every interface.
// It returns the ports by name.
func startOnWildcards(t *testing.T, ownHost, jvmFlags string) (*servertest.Server, map[string]int) {
	ca := certtest.NewCA(t)
	settings := steady(ca.Keys("ssl.", ca.Issue("server")))
	settings["clientPortAddress"] = ""
	opt := servertest.Options{Command: paddock("server").Args, JVMFlags: jvmFlags, Settings: settings}
	e := servertest.NewEnsemble(t, "p", opt)
	ports := map[string]int{"client": e.Server(1).Port()}
	for _, name := range []string{"TLS", "quorum", "election", "admin", "metrics"} {
		ports[name] = testport.Free(t)
	}
	e.Members[0] = fmt.Sprintf("server.1=%s:%d:%d", ownHost, ports["quorum"], ports["election"])
	e.Extra = fmt.Sprintf(`standaloneEnabled=false
reconfigEnabled=true
skipACL=yes
quorumListenOnAllIPs=true
secureClientPort=%d
admin.enableServer=true
admin.serverAddress=0.0.0.0
admin.serverPort=%d
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
metricsProvider.httpPort=%d
`, ports["TLS"], ports["admin"], ports["metrics"])
	e.Start()
	e.Leader()
	return e.Server(1), ports
}

func TestPreferIPv4Stack(t *testing.T) {
	t.Parallel()
	needIPv6(t)
	for name, tc := range map[string]struct {
		ownHost, jvmFlags string
		wantIPv6          bool
	}{
		"with the flag":    {"127.0.0.1", preferIPv4, false},
		"without the flag": {"127.0.0.1", "", true},
		"own IPv6 address": {"[::1]", preferIPv4, true},
	} {
		t.Run(name, func(t *testing.T) {
			s, ports := startOnWildcards(t, tc.ownHost, tc.jvmFlags)
			for name, port := range ports {
				awaitFamilies(t, name, port, tc.wantIPv6)
			}
			s.Log.Await(t, "clients are served when")
			if logged := strings.Contains(s.Log.String(), "accept only IPv4"); logged == tc.wantIPv6 {
				t.Errorf("the log mentions the restriction: %t", logged)
			}
		})
	}
}

func TestPreferIPv4StackAfterAReconfig(t *testing.T) {
	t.Parallel()
	needIPv6(t)
	s, ports := startOnWildcards(t, "127.0.0.1", preferIPv4)
	reconfigure := func(ownHost, clientHost string) error {
		line := fmt.Sprintf("server.1=%s:%d:%d;%s:%d", ownHost, ports["quorum"], ports["election"], clientHost, s.Port())
		change := zk.Reconfiguration{Members: []string{line}, Version: -1}
		_, _, err := servertest.Connect(t, s.Addr()).Reconfig(t.Context(), change)
		return err
	}
	must(t, reconfigure("127.0.0.1", "[::]"))
	awaitFamilies(t, "client", s.Port(), true)
	must(t, s.Stop())
	must(t, s.Start())
	awaitFamilies(t, "client", s.Port(), true)

	must(t, reconfigure("127.0.0.1", "0.0.0.0"))
	awaitFamilies(t, "client", s.Port(), false)

	must(t, reconfigure("[::1]", "0.0.0.0"))
	awaitFamilies(t, "election", ports["election"], true)
	awaitFamilies(t, "quorum", ports["quorum"], true)
}
