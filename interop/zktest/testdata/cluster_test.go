// SPDX-License-Identifier: Apache-2.0

// This file replaces the two functions with which go-zookeeper's tests start Java.

package zk

import (
	"fmt"
	"io"
	"net/netip"
	"strings"
	"testing"

	"paddock/zktest"
)

type member interface {
	Start() error
	Stop() error
}

type inProcess struct{ s *zktest.Server }

func (p inProcess) Start() error { p.s.Restart(); return nil }
func (p inProcess) Stop() error  { p.s.Kill(); return nil }

// NewIntegrationTestServer has one caller, whose configuration is that of a single server.
func NewIntegrationTestServer(t *testing.T, _ string, _, _ io.Writer) (member, error) {
	return inProcess{zktest.Start(t)}, nil
}

func StartTestCluster(t *testing.T, size int, _, _ io.Writer) (*TestCluster, error) {
	t.Parallel()
	super := zktest.WithSetting("DigestAuthenticationProvider.superDigest", "super:D/InIHSb7yEEbrWz8b9l71RjZJU=")
	var servers []*zktest.Server
	cluster := new(TestCluster)
	if size == 1 {
		servers = append(servers, zktest.Start(t, super))
	} else {
		e := zktest.Ensemble(t, size, super, zktest.WithSetting("reconfigEnabled", "true"))
		servers, cluster.Config.Servers = e.Servers(), membership(t, e)
	}
	for _, s := range servers {
		port := int(netip.MustParseAddrPort(s.Addr()).Port())
		cluster.Servers = append(cluster.Servers, TestServer{Port: port, Srv: inProcess{s}})
		cluster.Config.ClientPort = port
	}
	return cluster, nil
}

func membership(t *testing.T, e *zktest.Cluster) (list []ServerConfigServer) {
	c := e.Connect()
	defer c.Close()
	config, _, err := c.GetConfig(t.Context())
	requireNoErrorf(t, err)
	for line := range strings.Lines(string(config)) {
		s := ServerConfigServer{Host: "127.0.0.1"}
		if _, err := fmt.Sscanf(line, "server.%d=127.0.0.1:%d:%d", &s.ID, &s.PeerPort, &s.LeaderElectionPort); err == nil {
			list = append(list, s)
		}
	}
	return list
}
